#include "common/tools/control/command_note.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/faults/client_cut_state.h"
#include "common/service/requests/known_fields.h"
#include "common/tools/control/election.h"
#include "common/tools/control/link_delay_request.h"
#include "common/tools/control/requests.h"
#include "common/tools/control/target.h"
#include "common/tools/control/user_commands.h"

#define WORDS_FIELD "shardletWords"

enum { MAX_WORDS_BYTES = 2048, SEND_MS = 1000 };

// --- words ---

void command_words_append(bson_t *request, const char *words) {
  size_t len = strlen(words);
  if (len && len <= MAX_WORDS_BYTES && bson_utf8_validate(words, len, false))
    BCON_APPEND(request, "comment", "{", WORDS_FIELD, BCON_UTF8(words), "}");
}

static const char *given_words(const bson_t *request) {
  bson_t comment;
  return doc_doc(request, "comment", &comment) ? doc_str(&comment, WORDS_FIELD, "") : "";
}

void command_words_copy(const bson_t *from, bson_t *to) {
  command_words_append(to, given_words(from));
}

static const char *time_word(struct arena *a, long long ms) {
  return ms % 1000 ? arena_printf(a, "%lldms", ms) : arena_printf(a, "%llds", ms / 1000);
}

static const char *words_of(struct arena *a, const char *name, const bson_t *request) {
  __attribute__((cleanup(buf_cleanup))) struct buf words = {};
  const char *peer;
  if (*given_words(request)) return given_words(request);
  buf_printf(&words, "%s", name);
  if (doc_has(request, "what")) buf_printf(&words, " %s", user_shell_word(a, doc_str(request, "what", "")));
  if (*doc_str(request, "step", "")) buf_printf(&words, " %s", user_shell_word(a, doc_str(request, "step", "")));
  if (doc_has(request, "duration")) buf_printf(&words, " %s", time_word(a, doc_i64(request, "duration", 0)));
  if (doc_i64(request, "jitter", 0)) buf_printf(&words, " --jitter %s", time_word(a, doc_i64(request, "jitter", 0)));
  for (struct array_reader from = array_at(request, "from"); array_next_str(&from, &peer);)
    buf_printf(&words, " --from %s", user_shell_word(a, peer));
  if (doc_bool(request, "close", false)) buf_printf(&words, " --close");
  if (doc_bool(request, "clean", false)) buf_printf(&words, " --clean");
  if (doc_has(request, "for")) buf_printf(&words, " --for %s", time_word(a, doc_i64(request, "for", 0)));
  return arena_strdup(a, buf_str(&words));
}

// --- notes ---

static bool begins_fault(const char *name, const bson_t *request) {
  if (known_fields_contain("delay lag", name)) return doc_i64(request, "duration", 0) != 0;
  if (known_fields_contain("restart add-shard", name)) return true;
  return known_fields_contain("kill pause stall cut hold step-down remove-shard", name) && doc_has(request, "what");
}

static void add_daemons(struct bson_array *to, const struct daemon_list *daemons) {
  for (size_t i = 0; i < daemons->n; i++) {
    const struct roster_daemon *d = daemons->items[i];
    if (!d->retired || daemons->n == 1)
      BCON_APPEND(to->bson, BCON_UTF8(bson_array_next_key(to)), "{", "id", BCON_UTF8(d->id), "name", BCON_UTF8(d->name),
                  "}");
  }
}

static void add_outside(struct bson_array *to, const struct roster *r, const char *region) {
  struct daemon_list outside = {};
  for (size_t i = 0; i < r->all.n; i++)
    if (!r->all.items[i]->external && !daemon_is_in_region(r->all.items[i], region))
      daemon_list_add(r->arena, &outside, r->all.items[i]);
  add_daemons(to, &outside);
}

// The command itself reports an unknown target.
static struct daemon_list select_targets(const struct roster *r, const char *name, const char *what) {
  struct daemon_list found = {}, primary = {};
  if (!strcmp(name, "hold") || !target_select(r, what, &found, &(struct error){})) return (struct daemon_list){};
  if (strcmp(name, "step-down") != 0) return found;
  if (target_region(what)) return step_down_targets(r, &found);
  struct roster_daemon *d = election_primary(r, found.items[0]->set);
  if (d) daemon_list_add(r->arena, &primary, d);
  return primary;
}

static void append_links(const bson_t *request, bson_t *note) {
  static const char *const names[] = {"what", "from", "duration"};
  bson_t *links = DOC_BEGIN(note, "links");
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) doc_append_field(links, nullptr, request, names[i]);
  bson_append_document_end(note, links);
}

struct command_note command_note_begin(struct arena *a, const char *name, const bson_t *request, const struct roster *r,
                                       const struct daemon_list *targets) {
  if (!begins_fault(name, request)) return (struct command_note){};
  struct bson_array near = {.bson = arena_bson(a)}, far = {.bson = arena_bson(a)}, clients = {.bson = arena_bson(a)};
  struct daemon_list found = targets ? *targets : select_targets(r, name, doc_str(request, "what", nullptr));
  const char *peer;
  add_daemons(&near, &found);
  for (struct array_reader from = array_at(request, "from"); array_next_str(&from, &peer);) {
    if (client_cut_application(peer))
      bson_array_add_str(&clients, peer);
    else if (target_select(r, peer, &found, &(struct error){}))
      add_daemons(&far, &found);
  }
  const char *region = target_region(doc_str(request, "what", nullptr));
  if (region && !strcmp(name, "cut") && !doc_has(request, "from")) add_outside(&far, r, region);
  bson_t *fields =
      ARENA_BCON(a, "id", BCON_UTF8(arena_printf(a, "%016" PRIx64, random_u64())), "words",
                 BCON_UTF8(words_of(a, name, request)), "do", BCON_UTF8(name), "targets", BCON_ARRAY(near.bson));
  if (far.n) BSON_APPEND_ARRAY(fields, "peers", far.bson);
  if (clients.n) BSON_APPEND_ARRAY(fields, "clients", clients.bson);
  if (!strcmp(name, "delay") && delay_names_links(request)) append_links(request, fields);
  doc_append_field(fields, nullptr, request, "for");
  doc_append_field(fields, nullptr, request, "clean");
  return (struct command_note){fields, clock_mono_us()};
}

void command_note_end(struct command_note *note, const bson_t *reply) {
  if (!note->fields) return;
  BCON_APPEND(note->fields, "ms", BCON_INT64((clock_mono_us() - note->begun_us) / 1000), "ok",
              BCON_BOOL(reply != nullptr));
  if (reply) doc_append_field(note->fields, nullptr, reply, "names");
}

struct command_note command_note_of_halt(struct arena *a, bool kills, const char *id, const char *name,
                                         int64_t for_ms) {
  struct roster_daemon *d = &(struct roster_daemon){.name = name, .id = id};
  bson_t *request = doc_of_str(a, "what", name);
  if (!kills) BSON_APPEND_INT64(request, "for", for_ms);
  struct command_note note =
      command_note_begin(a, kills ? "kill" : "pause", request, nullptr, &(struct daemon_list){&d, 1});
  command_note_end(&note, arena_bson(a));
  return note;
}

const bson_t *command_note_request(struct arena *a, const struct command_note *note) {
  return ARENA_BCON(a, "_shardletNote", BCON_DOCUMENT(note->fields));
}

struct delivery {
  const struct daemon_list *daemons;
  const bson_t *command;
};

static void deliver(struct operation *op, size_t i, void *delivery) {
  const struct delivery *x = delivery;
  if (x->daemons->items[i]->responds)
    (void)daemon_call(op, x->daemons->items[i], x->command, SEND_MS, nullptr, &(struct error){});
}

void command_note_send(struct operation *op, const struct command_note *note, const struct roster *r) {
  if (note->fields && r->all.n)
    op_parallel(op, r->all.n, deliver, &(struct delivery){&r->all, command_note_request(op->arena, note)});
}
