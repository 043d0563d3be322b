#include "common/net/profile.h"

#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"

enum {
  COMMAND_BYTES = 10 * 1024, // of a command in the log: fields that do not fit are left out
  MESSAGE_BYTES = 21,        // of a reply's message, besides its document
};

void profile_init(struct profile *p) {
  *p = (struct profile){.slow_ms = 100, .sample_rate = 1, .since_us = clock_mono_us()};
}

static enum command_family family_of(const struct command *c) {
  static const char *const reads[] = {"find", "getMore", "aggregate", "count", "distinct"};
  static const char *const writes[] = {"insert", "update", "delete", "findAndModify", "bulkWrite"};
  for (size_t i = 0; i < sizeof reads / sizeof *reads; i++) {
    if (!strcmp(c->name, reads[i])) return FAMILY_READ;
    if (!strcmp(c->name, writes[i])) return FAMILY_WRITE;
  }
  return FAMILY_COMMAND;
}

void profile_begin(struct profile *p, const struct command *c) {
  p->families[family_of(c)].running++;
}

void profile_end(struct profile *p, const struct request *r, int64_t micros, bool ok) {
  enum command_family f = family_of(r->command);
  p->families[f].running--;
  p->families[f].ops++;
  p->families[f].micros += micros;
  p->failed += !ok;
  if (p->top) top_count(p->top, r, micros);
}

// --- the log ---

void request_note_plan(struct request *r, const char *plan) {
  size_t len = strlen(r->plans);
  if (strstr(r->plans, plan)) return;
  int n = snprintf(r->plans + len, sizeof r->plans - len, "%s%s", len ? ", " : "", plan);
  if (len + (size_t)n >= sizeof r->plans) memcpy(r->plans + sizeof r->plans - 4, "...", 4);
}

void request_note_shard(struct request *r, const void *shard) {
  size_t i = 0;
  while (i < r->n_shards && i < REQUEST_SHARDS && r->shards[i] != shard) i++;
  if (i < r->n_shards) return;
  if (i < REQUEST_SHARDS) r->shards[i] = shard;
  r->n_shards = i + 1;
}

static void append_sequence(const struct sequence *s, bson_t *out) {
  bson_t array, doc;
  size_t at = 0;
  bson_append_array_begin(out, s->name, -1, &array);
  for (uint32_t i = 0; sequence_next(s, &at, &doc); i++) {
    char text[16];
    const char *key;
    size_t len = bson_uint32_to_string(i, &key, text, sizeof text);
    bson_append_document(&array, key, (int)len, &doc);
  }
  bson_append_array_end(out, &array);
}

static void append_left_out(bson_t *truncated, const char *name, const char *type, size_t size) {
  bson_t doc;
  bson_append_document_begin(truncated, name, -1, &doc);
  BSON_APPEND_UTF8(&doc, "type", type);
  BSON_APPEND_INT64(&doc, "size", (int64_t)size);
  bson_append_document_end(truncated, &doc);
}

static size_t field_size(const bson_iter_t *it) {
  return it->next_off - it->off;
}

// The request without what has no room, which is named in *truncated.
static void append_command(const struct request *r, bson_t *attr, bson_t *truncated) {
  bson_t command;
  bson_iter_t it;
  size_t size = 0;
  BSON_APPEND_DOCUMENT_BEGIN(attr, "command", &command);
  // A client that tries to log in sends its password.
  bool secret = !strcmp(r->command->name, "saslStart") || !strcmp(r->command->name, "authenticate");
  for (bool more = bson_iter_init(&it, r->body); more && bson_iter_next(&it) && !(secret && size);) {
    if (!strcmp(bson_iter_key(&it), "speculativeAuthenticate")) continue;
    if (size + field_size(&it) <= COMMAND_BYTES) {
      size += field_size(&it);
      doc_append_iter(&command, NULL, &it);
    } else {
      append_left_out(truncated, bson_iter_key(&it), BSON_ITER_HOLDS_ARRAY(&it) ? "array" : "object", field_size(&it));
    }
  }
  for (size_t i = 0; r->message && i < r->message->n_sequences; i++) {
    const struct sequence *s = &r->message->sequences[i];
    if (size + s->len <= COMMAND_BYTES) {
      size += s->len;
      append_sequence(s, &command);
    } else {
      append_left_out(truncated, s->name, "array", s->len);
    }
  }
  bson_append_document_end(attr, &command);
}

static void append_outcome(const bson_t *reply, const struct error *err, bson_t *attr) {
  bson_t cursor, batch;
  if (err) {
    char name[24];
    BSON_APPEND_INT32(attr, "ok", 0);
    BSON_APPEND_UTF8(attr, "errMsg", err->message);
    BSON_APPEND_UTF8(attr, "errName", error_code_name(err->code, name));
    BSON_APPEND_INT32(attr, "errCode", err->code);
  } else if (doc_doc(reply, "cursor", &cursor) &&
             (doc_doc(&cursor, "firstBatch", &batch) || doc_doc(&cursor, "nextBatch", &batch))) {
    int64_t id = doc_i64(&cursor, "id", 0);
    if (id) BSON_APPEND_INT64(attr, "cursorid", id);
    doc_append_num(attr, "nreturned", bson_count_keys(&batch));
  }
  BSON_APPEND_INT64(attr, "reslen", (int64_t)reply->len + MESSAGE_BYTES);
}

void profile_log(const struct profile *p, const struct request *r, int64_t micros, const bson_t *reply,
                 const struct error *err) {
  if (micros / 1000 < p->slow_ms) return;
  if (p->sample_rate < 1 && (double)(random_u64() >> 11) * 0x1p-53 >= p->sample_rate) return;
  bson_t attr = BSON_INITIALIZER, truncated = BSON_INITIALIZER;
  char ns[512];
  (void)snprintf(ns, sizeof ns, "%s.$cmd", r->db);
  BSON_APPEND_UTF8(&attr, "type", "command");
  BSON_APPEND_UTF8(&attr, "ns", r->ns ? r->ns : ns);
  if (r->conn && *connection_application(r->conn)) BSON_APPEND_UTF8(&attr, "appName", connection_application(r->conn));
  append_command(r, &attr, &truncated);
  if (!bson_empty(&truncated)) BSON_APPEND_DOCUMENT(&attr, "truncated", &truncated);
  if (*r->plans) BSON_APPEND_UTF8(&attr, "planSummary", r->plans);
  if (r->n_shards && r->n_shards <= REQUEST_SHARDS) doc_append_num(&attr, "nShards", (int64_t)r->n_shards);
  append_outcome(reply, err, &attr);
  if (r->conn) BSON_APPEND_UTF8(&attr, "remote", connection_remote(r->conn));
  BSON_APPEND_INT64(&attr, "durationMillis", micros / 1000);
  log_document("COMMAND", "Slow query", &attr);
  bson_destroy(&attr);
  bson_destroy(&truncated);
}

// --- the command ---

static bool number_field(const bson_t *body, const char *name, double *out, struct error *err) {
  bson_iter_t it;
  if (!doc_get(body, name, &it)) return true;
  if (!iter_is_number(&it))
    return error_set(err, ERR_TypeMismatch,
                     "BSON field 'profile.%s' is the wrong type, expected types '[long, decimal, double, int]'", name);
  *out = doc_double(body, name, 0);
  return true;
}

static bool check_level(double level, bool routes, struct error *err) {
  if (routes && level != 0 && level != -1)
    return error_set(err, ERR_BadValue,
                     "Profiling is not permitted on mongoS: the 'profile' field should be 0 to change 'slowms', "
                     "'sampleRate', or 'filter' settings for logging, or -1 to view current values");
  return (level != 1 && level != 2) ||
         error_set(err, ERR_CommandNotSupported,
                   "The profiling levels 1 and 2 are not supported: there is no system.profile. Slow commands are in "
                   "the log, from slowms on");
}

bool profile_set(struct profile *p, bool routes, const struct request *r, bson_t *reply, struct error *err) {
  double level = 0, slow_ms = (double)p->slow_ms, rate = p->sample_rate;
  if (!number_field(r->body, "profile", &level, err) || !number_field(r->body, "slowms", &slow_ms, err) ||
      !number_field(r->body, "sampleRate", &rate, err) || !check_level(level, routes, err))
    return false;
  const char *unset = doc_str(r->body, "filter", "");
  if (doc_has(r->body, "filter") && strcmp(unset, "unset") != 0)
    return error_set(err, ERR_CommandNotSupported, "'filter' of profile is not supported: slowms and sampleRate are");
  if (!(rate >= 0 && rate <= 1))
    return error_set(err, ERR_BadValue, "'sampleRate' must be between 0.0 and 1.0 inclusive");
  if (!(slow_ms >= INT32_MIN && slow_ms <= INT32_MAX))
    return error_set(err, ERR_BadValue, "'slowms' must be a 32-bit number");
  BSON_APPEND_INT32(reply, "was", 0);
  BSON_APPEND_INT32(reply, "slowms", (int32_t)p->slow_ms);
  BSON_APPEND_DOUBLE(reply, "sampleRate", p->sample_rate);
  if (level != 0) return true; // asks only
  p->slow_ms = (int64_t)slow_ms;
  p->sample_rate = rate;
  return true;
}

// --- serverStatus ---

static void append_clients(const char *name, int64_t readers, int64_t writers, bson_t *lock) {
  bson_t doc;
  bson_append_document_begin(lock, name, -1, &doc);
  doc_append_num(&doc, "total", readers + writers);
  doc_append_num(&doc, "readers", readers);
  doc_append_num(&doc, "writers", writers);
  bson_append_document_end(lock, &doc);
}

void profile_append_status(const struct profile *p, bson_t *reply) {
  static const char *const names[COMMAND_FAMILIES] = {"reads", "writes", "commands"};
  static const char *const never[] = {"regular", "warning", "msg", "tripwire", "rollovers"};
  bson_t doc, one;
  BSON_APPEND_DOCUMENT_BEGIN(reply, "asserts", &doc);
  for (size_t i = 0; i < sizeof never / sizeof *never; i++) BSON_APPEND_INT32(&doc, never[i], 0);
  doc_append_num(&doc, "user", p->failed);
  bson_append_document_end(reply, &doc);
  // There is no lock that all commands take, so nobody waits for it.
  BSON_APPEND_DOCUMENT_BEGIN(reply, "globalLock", &doc);
  BSON_APPEND_INT64(&doc, "totalTime", clock_mono_us() - p->since_us);
  append_clients("currentQueue", 0, 0, &doc);
  append_clients("activeClients", p->families[FAMILY_READ].running, p->families[FAMILY_WRITE].running, &doc);
  bson_append_document_end(reply, &doc);
  BSON_APPEND_DOCUMENT_BEGIN(reply, "opLatencies", &doc);
  for (int i = 0; i < COMMAND_FAMILIES; i++) {
    bson_append_document_begin(&doc, names[i], -1, &one);
    BSON_APPEND_INT64(&one, "latency", p->families[i].micros);
    BSON_APPEND_INT64(&one, "ops", p->families[i].ops);
    bson_append_document_end(&doc, &one);
  }
  bson_append_document_end(reply, &doc);
}
