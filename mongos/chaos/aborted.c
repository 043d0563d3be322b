#include "mongos/chaos/aborted.h"

#include <string.h>

#include "common/bson/doc.h"
#include "mongos/testing/testing.h"

enum { RETRY_MS = 5000 }; // withTransaction may back off before a retry

struct aborted {
  struct aborted *next;
  struct arena *arena; // holds this struct too
  uint8_t lsid[16];
  int64_t at_ms; // loop time
  const struct command *command;
  const char *db, *detail;
  const bson_t *body;
};

static struct aborted **find(struct aborted_transactions *all, const uint8_t lsid[16]) {
  struct aborted **link = &all->first;
  while (*link && memcmp((*link)->lsid, lsid, 16) != 0) link = &(*link)->next;
  return link;
}

static void unlink_and_free(struct aborted **link) {
  struct aborted *x = *link;
  *link = x->next;
  arena_free(x->arena);
}

void aborted_free(struct aborted_transactions *all) {
  while (all->first) unlink_and_free(&all->first);
}

void aborted_forget(struct aborted_transactions *all, const uint8_t lsid[16]) {
  struct aborted **link = find(all, lsid);
  if (*link) unlink_and_free(link);
}

static bool is_transient(const bson_t *reply) {
  bson_t labels;
  return doc_doc(reply, "errorLabels", &labels) && !strcmp(doc_str(&labels, "0", ""), "TransientTransactionError");
}

// Copies the command with its document sequences as arrays, because the message does not outlive the request.
static const bson_t *copy_command(struct arena *a, const struct request *r) {
  bson_t *body = arena_bson(a), array, one;
  bson_concat(body, r->body);
  for (size_t i = 0; i < r->message->n_sequences; i++) {
    const struct sequence *s = &r->message->sequences[i];
    size_t at = 0;
    BSON_APPEND_ARRAY_BEGIN(body, s->name, &array);
    if (sequence_next(s, &at, &one)) BSON_APPEND_DOCUMENT(&array, "0", &one); // the first one gives the shape
    bson_append_array_end(body, &array);
  }
  return body;
}

void aborted_add(struct aborted_transactions *all, const struct request *r, const bson_t *reply, const char *fault) {
  struct aborted **link = find(all, r->lsid);
  if (*link || !is_transient(reply) || !strcmp(r->command->name, "abortTransaction")) return;
  struct arena *a = arena_new();
  struct aborted *x = *link = arena_zalloc(a, sizeof *x);
  *x = (struct aborted){.arena = a,
                        .at_ms = loop_now_ms(r->op->loop),
                        .command = r->command,
                        .db = arena_strdup(a, r->db),
                        .body = copy_command(a, r)};
  x->detail = arena_printf(
      a, "Its transaction was aborted during %s, and the application did not run it again. Use withTransaction.",
      fault);
  memcpy(x->lsid, r->lsid, sizeof x->lsid);
}

static void record(struct aborted **link, struct operation *op, struct router *rt) {
  struct request failed;
  request_detached(&failed, op, rt, (*link)->command, (*link)->db, (*link)->body);
  testing_record_finding(&failed, FINDING_NOT_RETRIED, (*link)->detail);
  unlink_and_free(link);
}

int aborted_see_request(struct aborted_transactions *all, const struct request *r) {
  struct aborted **link = r->has_lsid ? find(all, r->lsid) : NULL;
  if (!link || !*link || (r->autocommit_given && !r->starts_transaction)) return 0;
  if (r->starts_transaction) {
    unlink_and_free(link);
    return 0;
  }
  record(link, r->op, router_of(r));
  return 1;
}

int aborted_settle(struct aborted_transactions *all, struct operation *op, struct router *rt, bool final) {
  int n = 0;
  for (; all->first && (final || loop_now_ms(op->loop) > all->first->at_ms + RETRY_MS); n++)
    record(&all->first, op, rt);
  return n;
}
