// Stores and loads the configuration document of a set. config_document.c interprets it, and config_given.c validates a
// user's input.
//
// It is a replicated document in local.system.replset. That collection has the same UUID in every set, so a new
// configuration in an applied entry is recognized without comparing names.
#include "common/repl/members/config.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/repl/members/addresses.h"
#include "common/repl/members/delay.h"
#include "common/repl/members/region_tags.h"
#include "common/repl/members/standalone.h"
#include "common/repl/repl_internal.h"
#include "common/repl/writes/write.h"
#include "common/store/change_reader.h"
#include "common/store/reads/scan.h"

static const uint8_t config_uuid[16] = {0x72, 0x65, 0x70, 0x6c, 0x73, 0x65, 0x40, 0x74,
                                        0x80, 0x63, 0x6f, 0x6e, 0x66, 0x69, 0x67, 0x31};
static const char config_ns[] = "local.system.replset";

// --- the stored document ---

const bson_t *config_load(struct repl *r, struct arena *a) {
  struct collection *c = store_collection_by_uuid(r->store, config_uuid);
  bson_value_t id = value_str(r->set_name);
  uint32_t file;
  int64_t rid;
  const bson_t *doc = NULL;
  return c && store_find_id(c, a, &id, &file, &rid, &doc) ? doc : NULL;
}

static void take_over(struct repl *r, const bson_t *config, bool unwritten) {
  r->members.unwritten = unwritten;
  bson_destroy(r->config);
  r->config = bson_copy(config);
  r->election.timeout_ms = (uint64_t)config_election_timeout(config);
  if (!r->consensus) return;
  addresses_follow(r);
  delay_follow_config(r);
  region_tags_follow_config(r);
  consensus_set_election_timeout(r->consensus, (uint32_t)r->election.timeout_ms / 2);
  standing_update(r);
}

bool config_is_newer(const bson_t *config, const bson_t *than) {
  int64_t term = doc_i64(config, "term", 0), old_term = doc_i64(than, "term", 0);
  return term != old_term ? term > old_term : doc_i64(config, "version", 0) > doc_i64(than, "version", 0);
}

bool config_is_unwritten(const struct repl *r, const bson_t *applied) {
  return r->config && (!applied || config_is_newer(r->config, applied));
}

void config_replace(struct repl *r, const bson_t *config) {
  raft_log_note(r->log, CONFIG_NOTE, config, NULL, NULL);
  take_over(r, config, true);
}

static bool puts_own_config(const struct repl *r, const struct change *c) {
  if (memcmp(c->uuid, config_uuid, sizeof config_uuid) != 0 || c->kind != CHANGE_PUT) return false;
  // A former standalone server also has the configuration of its hidden set.
  return !strcmp(doc_str(&c->doc, "_id", ""), r->set_name);
}

// Adopts an applied configuration unless a newer one is in force. A new member already knows the configuration that
// added it, and then applies the log, whose earlier configurations do not name it.
static bool look_at_change(void *ctx, const struct change *c) {
  struct repl *r = ctx;
  if (!puts_own_config(r, c)) return true;
  r->members.config_index = r->apply.index + 1;
  r->members.config_ms = loop_now_ms(r->loop);
  if (!r->config || !config_is_newer(r->config, &c->doc)) take_over(r, &c->doc, false);
  return true;
}

static bool check_first_change(void *is_config, const struct change *c) {
  *(bool *)is_config = !memcmp(c->uuid, config_uuid, sizeof config_uuid);
  return false;
}

void config_applied(struct repl *r, const bson_t *entry) {
  // Few entries contain a configuration, and it is always the first change, so only that change is checked.
  bool is_config = false;
  changes_each(entry, check_first_change, &is_config);
  if (!is_config) return;
  changes_each(entry, look_at_change, r);
  // After a crash, a member replays its log only when the set has a primary. It must know this configuration before
  // that, because the election and any forced reconfiguration depend on it.
  store_commit_internal(r->store);
}

// The configuration is the first change of its entry.
static bool adopt_first_change(void *ctx, const struct change *c) {
  struct repl *r = ctx;
  if (puts_own_config(r, c) && config_is_newer(&c->doc, r->config)) config_replace(r, &c->doc);
  return false;
}

void config_adopt_early(struct repl *r, const bson_t *entry) {
  changes_each(entry, adopt_first_change, r);
}

void config_reload(struct repl *r, struct arena *a) {
  const bson_t *config = config_load(r, a);
  if (config && !(addresses_have_moved(r->config) && config_is_unwritten(r, config))) take_over(r, config, false);
}

bool config_learn_removal(struct repl *r, const bson_t *told) {
  const char *set = doc_str(told, "_id", "");
  if (!r->config || strcmp(set, r->set_name) != 0 || !config_is_newer(told, r->config)) return false;
  struct config_member m;
  if (config_find_member(told, r->self, &m)) return false;
  take_over(r, told, false);
  return true;
}

[[nodiscard]] static bool create_collection(struct operation *op, struct repl *r, struct error *err) {
  bson_t empty = BSON_INITIALIZER;
  struct write *w = write_begin(op, r);
  change_create(write_changes(w), config_uuid, config_ns, &empty, store_next_file_id(r->store), &empty, &empty);
  return write_commit(op, w, err);
}

bool config_write(struct operation *op, struct repl *r, const bson_t *config, struct error *err) {
  if (!store_collection_by_uuid(r->store, config_uuid) && !create_collection(op, r, err)) return false;
  struct collection *c = store_collection_by_uuid(r->store, config_uuid);
  if (!c) return error_set(err, ERR_InternalError, "%s is not there", config_ns);
  bson_value_t id;
  uint32_t file = c->files[0]->id;
  int64_t rid;
  const bson_t *old;
  if (!doc_value(config, "_id", &id) || !store_find_id(c, op->arena, &id, &file, &rid, &old))
    rid = collection_next_rid(c);
  struct write *w = write_begin(op, r);
  write_atomic(w);
  change_put(write_changes(w), c, file, rid, config);
  id = value_str(STANDALONE_SET);
  if (strcmp(r->set_name, STANDALONE_SET) != 0 && store_find_id(c, op->arena, &id, &file, &rid, &old))
    change_delete(write_changes(w), c, file, rid, &id);
  return write_commit(op, w, err);
}
