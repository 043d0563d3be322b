#include "common/repl/members/region_tags.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/memory.h"
#include "common/bson/doc_array.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/repl_internal.h"
#include "common/service/regions.h"

enum {
  DEFERRAL_MS = 8000, // covers the election of a caretaker, and the time between the starts of a set's containers
  LOOK_MS = 100,
};

static void note_in_force(struct repl *r) {
  bson_t *note = BCON_NEW("list", BCON_UTF8(regions_option));
  raft_log_note(r->log, REGIONS_NOTE, note, nullptr, nullptr);
  bson_destroy(note);
  free(r->regions.former);
  r->regions.former = string_new("%s", regions_option);
}

static bool awaits_list(const struct repl *r) {
  return regions_option && (!r->regions.former || strcmp(r->regions.former, regions_option) != 0);
}

void region_tags_open(struct repl *r, const bson_t *note) {
  if (!regions_option) return;
  if (note) r->regions.former = string_new("%s", doc_str(note, "list", ""));
  // A new member has no earlier list to apply, because its tag comes with the configuration that first includes it.
  if (!r->id) note_in_force(r);
}

// Returns the region to which the option moves a member, or NULL. --initiate numbers the members by their positions.
static const char *new_region(struct arena *a, const struct repl *r, const bson_t *member) {
  if (doc_bool(member, "arbiterOnly", false)) return nullptr; // An arbiter cannot have tags.
  return regions_deal_again(a, r->regions.former, regions_option, (size_t)doc_i64(member, "_id", 0),
                            region_of_member(member));
}

// --- the tags ---

static const bson_t *with_region(struct arena *a, const bson_t *member, const char *region) {
  bson_t *moved = DOC_WITHOUT(a, member, "tags"), old;
  bson_t *tags = doc_doc(member, "tags", &old) ? DOC_WITHOUT(a, &old, REGION_FIELD) : arena_bson(a);
  BSON_APPEND_UTF8(tags, REGION_FIELD, region);
  BSON_APPEND_DOCUMENT(moved, "tags", tags);
  return moved;
}

// Returns the configuration with the new tags, or NULL if no member moves.
static const bson_t *next_config(struct arena *a, const struct repl *r) {
  struct bson_array members = {.bson = arena_bson(a)};
  bool changes = false;
  bson_t member;
  for (struct array_reader rows = array_at(r->config, "members"); array_next_doc(&rows, &member);) {
    const char *region = new_region(a, r, &member);
    bson_array_add(&members, region ? with_region(a, &member, region) : &member);
    changes |= region != nullptr;
  }
  if (!changes) return nullptr;
  bson_t *config = DOC_WITHOUT(a, config_as_shown(a, r->config), "members", "version", "term");
  BCON_APPEND(config, "version", BCON_INT64(doc_i64(r->config, "version", 0) + 1), "members", BCON_ARRAY(members.bson));
  return config;
}

static void apply_list(struct operation *op, void *repl) {
  struct repl *r = repl;
  for (const bson_t *config; awaits_list(r) && (config = next_config(op->arena, r)); arena_reset(op->arena)) {
    struct error err = {};
    if (repl_is_primary(r) && !repl_reconfig(op, r, config, false, &err) && !error_is_retriable(err.code) &&
        err.code != ERR_ConfigurationInProgress) {
      log_warn("REPL", "Failed to apply --regions to the replica set", "error:e", &err);
      return;
    }
    if (!op_sleep(op, LOOK_MS, nullptr)) return;
  }
}

// Every configuration is examined, because the next one can already move a member back to its former region.
void region_tags_follow_config(struct repl *r) {
  own_region_set(region_in_config(r->config, r->self));
  if (!r->config || !awaits_list(r)) return;
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  if (!next_config(a, r)) note_in_force(r);
}

// --- the first election ---

// Returns true if another member can become primary in the first region, and this one is elsewhere.
static bool has_preferred_peer(const struct repl *r) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *first = regions_deal(a, regions_option, 0);
  bool found = false;
  bson_t member;
  for (struct array_reader rows = array_at(r->config, "members"); array_next_doc(&rows, &member);) {
    const char *region = new_region(a, r, &member);
    if (!region) region = region_of_member(&member);
    if (!region || strcmp(region, first) != 0) continue;
    if (!strcmp(doc_str(&member, "host", ""), r->self)) return false;
    found |= doc_double(&member, "priority", 1) > 0;
  }
  return found;
}

bool region_tags_defer_election(struct repl *r) {
  uint64_t leader = consensus_leader(r->consensus);
  // A caretaker does not count, because it is about to hand over to the first region.
  const struct report *told = leader && leader != r->id ? transport_report(r->transport, leader) : NULL;
  if (told && told->state == MEMBER_PRIMARY) r->regions.defers_until_ms = 0;
  return loop_now_ms(r->loop) < r->regions.defers_until_ms;
}

void region_tags_start(struct repl *r) {
  region_tags_follow_config(r);
  if (!regions_option || !r->config) return;
  if (has_preferred_peer(r)) r->regions.defers_until_ms = loop_now_ms(r->loop) + DEFERRAL_MS;
  if (awaits_list(r)) (void)repl_job(r, "replRegions", apply_list, r);
}
