#include "deploy/cli/watch/claim_lines.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/tools/observer/claims_regions.h"
#include "deploy/cli/text.h"

static void print_overview(struct arena *a, const struct claim_lines *l) {
  const struct evidence *e = l->evidence;
  struct bson_array primaries = {.bson = arena_bson(a)};
  int64_t shards = 0, routers = 0;
  for (size_t i = 0; i < e->n; i++) {
    const struct daemon_state *d = e->daemons[i],
                              *primary = evidence_starts_set(e, i) ? evidence_primary(e, d->set) : NULL;
    routers += d->is_router;
    shards += e->observer && evidence_starts_set(e, i) && strcmp(d->set, CONFIG_SET) != 0;
    if (primary) bson_array_add_str(&primaries, primary->name);
  }
  const char *names = primaries.n ? list_text(a, primaries.bson) : "none", *set = e->daemons[0]->set;
  const char *mode = roster_mode(evidence_roster(a, e, NULL));
  bson_t *fields = ARENA_BCON(a, "shards", BCON_INT64(shards), "routers", BCON_INT64(routers), "primaries",
                              BCON_ARRAY(primaries.bson), "mode", BCON_UTF8(mode));
  if (e->observer) {
    output_event(l->out, "cluster", fields, "%s and %s, in %s mode. Primaries: %s.", text_count(a, shards, "shard"),
                 text_count(a, routers, "router"), mode, names);
    return;
  }
  BSON_APPEND_UTF8(fields, "set", set);
  output_event(l->out, "cluster", fields, "The replica set %s has %s, in %s mode. Primary: %s.", set,
               text_count(a, evidence_health(a, e, set).members, "member"), mode, names);
}

static void print_claim(struct arena *a, const struct claim_lines *l, const struct claim *c) {
  const struct claim_rules *rules = &claim_rules[c->kind];
  const char *text = (c->kind == CLAIM_ELECTED ? claim_text : claim_full_text)(a, c), *event = rules->event;
  int64_t at_ms = c->when.latest_ms + l->evidence->clock_offset_ms;
  if (!text || !event || c->is_update || (rules->ending == ENDS_NEVER && at_ms < l->began_ms)) return;
  if (claim_is_folded(c) && !l->out->json) return;
  const char *repair = claim_repair_command(a, c);
  if (repair) text = join_sentences(a, text, claim_phrase(a, "terminal", "repair", doc_of_str(a, "command", repair)));
  if (!strcmp(event, "member") && c->witness->is_router) event = "router";
  if (c->is_old && rules->ending == ENDS_WITH_STATE)
    text = join_sentences(a, text, "It was already in this state when watch began.");
  struct output out = output_dated(l->out, at_ms);
  output_event(&out, event, claim_fields(a, c), "%s", text);
  if (c->state == CLAIM_HOLDS && !out.json) output_commands(c->values);
  if (c->kind != CLAIM_ELECTED) return;
  if (doc_has(c->values, "_cause")) output_detail(&out, doc_str(c->values, "_cause", ""));
  if (doc_has(c->values, "_votes")) output_detail(&out, doc_str(c->values, "_votes", ""));
}

void claim_lines_print(struct claim_lines *l, int64_t now_ms) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  if (!claim_log_current(l->log)) return;
  if (!l->has_overview && evidence_is_complete(l->evidence) && !evidence_is_blind(l->evidence)) {
    print_overview(a, l);
    l->has_overview = true;
  }
  struct claims due = claim_log_take(l->log, a, now_ms);
  for (size_t i = 0; i < due.n; i++) print_claim(a, l, due.items[i]);
  for (size_t i = 0; l->record && i < due.n; i++)
    if (due.items[i]->kind != CLAIM_REGION) run_record_claim(l->record, due.items[i], l->evidence->clock_offset_ms);
  if (l->record) run_record_evidence(l->record, l->evidence, clock_wall_ms());
}
