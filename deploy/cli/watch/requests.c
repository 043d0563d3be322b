// `shardlet requests`, and the event `requests` of `shardlet watch`. Both print one example of each story.
#include "deploy/cli/watch/requests.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/base/arena_map.h"
#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/user_commands.h"
#include "common/tools/observer/request_text.h"
#include "deploy/cli/option_rows.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/commands.h"
#include "deploy/cli/watch/no_router.h"

enum {
  STORY_GAP_MS = 10000, // a story that returns after a longer time is another incident
  HANG_MS = 1000,
  POLL_MS = 400,
  MAX_LINES = 5, // within QUIET_MS
  QUIET_MS = 2000,
  MAX_BURSTS = 4096,
  MAX_NAMED_APPLICATIONS = 5,
};

static const struct option requests_options[] = {
    STRING("app", "NAME", "List only the requests of the application with this appName."),
    FLAG("failed", "List only the requests that got an error, or whose client left before the reply."),
    STRING("since", "TIME", "Omit the requests that ended before this time, such as 5m (ago) or 14:30."),
    {},
};
const struct option_group requests_group = {NULL, requests_options, false};

// --- fetching ---

// The observing router passes the command on, because the address of another router may be valid only inside the
// cluster's network.
[[nodiscard]] static bool call_router(struct operation *op, void *fetcher, const char *id, bool is_router,
                                      const struct remote_command *command, const bson_t **reply, struct error *err) {
  struct request_fetcher *x = fetcher;
  const struct feed *f = x->feed;
  if (!strcmp(id, f->router)) return connections_call(op, &x->connections, f->host, command, reply, err);
  bson_t *body = ARENA_BCON(op->arena, "_shardletRequestsOf", BCON_UTF8(id), "request", BCON_DOCUMENT(command->body));
  struct remote_command relayed = {.db = "admin", .body = body, .timeout_ms = command->timeout_ms};
  return connections_call(op, &x->connections, f->host, &relayed, reply, err);
}

struct request_reader request_reader_of(struct request_fetcher *x, struct feed *f) {
  *x = (struct request_fetcher){f, {.arena = f->arena, .uri = &f->uri}};
  const struct observer *o = f->plain ? plain_set_observer(f->plain) : NULL;
  return (struct request_reader){f->evidence, o ? o->call : call_router, o ? o->ctx : x};
}

// --- stories ---

struct story {
  const bson_t *example; // the longest of its listed requests
  int64_t count, first_ms, last_ms, longest_ms;
  size_t position;
};

struct stories {
  struct arena *arena;
  struct map *open; // by the field `story`
  struct story **all;
  size_t n, capacity;
};

static bool is_running(const bson_t *request) {
  return doc_bool(request, "running", false);
}

static void add_to_story(struct stories *list, const bson_t *request, int64_t count) {
  const char *key = doc_str(request, "story", "");
  int64_t start_ms = doc_i64(request, "start", 0), ms = doc_i64(request, "ms", 0);
  struct story *s = map_gets(list->open, key);
  // The newest record of a burst stands for the requests since the preceding record.
  if (!s || (start_ms > s->last_ms + STORY_GAP_MS && !doc_has(request, "omitted"))) {
    map_puts(list->open, key, s = arena_alloc(list->arena, sizeof *s));
    *s = (struct story){request, .first_ms = start_ms, .position = list->n};
    list->all = arena_grow(list->arena, list->all, list->n, &list->capacity, sizeof *list->all);
    list->all[list->n++] = s;
  }
  if (ms > doc_i64(s->example, "ms", 0)) s->example = request;
  s->count += count;
  s->last_ms = BSON_MAX(s->last_ms, start_ms + ms);
  s->longest_ms = BSON_MAX(s->longest_ms, BSON_MAX(ms, doc_i64(request, "longestMs", 0)));
}

static const char *optional(struct arena *a, const bson_t *doc, const char *field, const char *before,
                            const char *after) {
  return doc_has(doc, field) ? arena_printf(a, "%s%s%s", before, doc_str(doc, field, ""), after) : "";
}

const char *request_subject_text(struct arena *a, const bson_t *r) {
  return arena_printf(a, "%s%s%s", doc_str(r, "command", ""), optional(a, r, "ns", " on ", ""),
                      optional(a, r, "app", " by ", ""));
}

static const char *others_text(struct arena *a, const struct story *s) {
  if (s->count < 2) return "";
  return arena_printf(a, ", and %s of up to %s", text_count(a, s->count - 1, "similar request"),
                      duration_text(a, BSON_MAX(s->longest_ms, 1)));
}

// --- filters ---

struct filter {
  const char *app; // or NULL
  bool failed;
  int64_t since_ms; // a wall time, or 0
};

// Reads a duration before the present, or the latest time at which the local clock showed HH:MM[:SS].
[[nodiscard]] static bool parse_since(const char *text, int64_t *since_ms, struct error *err) {
  static const struct {
    const char *name;
    double ms;
  } units[] = {{"ms", 1}, {"s", 1e3}, {"m", 60e3}, {"h", 3600e3}};
  int64_t now_ms = clock_wall_ms();
  char *unit;
  double number = strtod(text, &unit);
  for (size_t i = 0; unit != text && number >= 0 && i < sizeof units / sizeof *units; i++) {
    if (strcmp(unit, units[i].name) != 0) continue;
    *since_ms = now_ms - (int64_t)BSON_MIN(number * units[i].ms, (double)now_ms);
    return true;
  }
  struct tm parts;
  (void)localtime_r(&(time_t){now_ms / 1000}, &parts);
  parts.tm_sec = 0;
  const char *rest = strptime(text, "%H:%M", &parts);
  if (rest && *rest) rest = strptime(rest, ":%S", &parts);
  if (!rest || *rest)
    return error_set(err, ERR_BadValue, "--since takes a duration such as 30s, 5m or 2h, or a time such as 14:30:05.");
  do {
    parts.tm_isdst = -1;
    *since_ms = mktime(&parts) * 1000;
    parts.tm_mday--;
  } while (*since_ms > now_ms);
  return true;
}

static bool passes(const struct filter *f, const bson_t *r) {
  if (f->app ? strcmp(doc_str(r, "app", ""), f->app) != 0 : doc_has(r, "own")) return false;
  if (f->failed && !doc_has(r, "error") && !doc_has(r, "clientLeft")) return false;
  return is_running(r) || doc_i64(r, "start", 0) + doc_i64(r, "ms", 0) >= f->since_ms;
}

// Returns the list with the requests that pass the filter. Adds the applications of the other requests to `others`.
static const bson_t *filtered(struct arena *a, const bson_t *list, const struct filter *f, struct bson_array *others) {
  bson_t *result = arena_bson(a);
  struct map *seen = map_in_arena(a);
  bson_copy_to_excluding_noinit(list, result, "requests", "ownRequests", NULL);
  struct bson_array requests = BSON_ARRAY_BEGIN(result, "requests");
  for (const char *const *field = (const char *const[]){"requests", "ownRequests", NULL}; *field; field++) {
    for (const bson_t **r = array_docs(a, list, *field, NULL); *r; r++) {
      const char *app = doc_str(*r, "app", NULL);
      if (passes(f, *r))
        bson_array_add(&requests, *r);
      else if (app && passes(&(struct filter){app, f->failed, f->since_ms}, *r) && !map_puts(seen, app, seen) &&
               others->n < MAX_NAMED_APPLICATIONS)
        bson_array_add_str(others, arena_printf(a, "--app %s", user_shell_word(a, app)));
    }
  }
  bson_array_end(result, &requests);
  return result;
}

// --- shardlet requests ---

static void print_stories(struct arena *a, const struct stories *list, bool running, const char *heading) {
  for (size_t i = 0; i < list->n; i++) {
    const struct story *s = list->all[i];
    const bson_t *r = s->example;
    if (is_running(r) != running) continue;
    if (heading) (void)printf("%s\n\n", heading);
    heading = NULL;
    // The time and the details are those of the request whose text follows, because the others can have other filters.
    int64_t ms = doc_i64(r, "ms", 0);
    const char *details =
        arena_printf(a, "%s on %s%s%s", duration_text(a, BSON_MAX(ms, 1)), doc_str(r, "server", ""),
                     optional(a, r, "shape", ", filter ", ""), optional(a, r, "comment", ", comment \"", "\""));
    const char *time = clock_text(a, doc_i64(r, "start", 0)), *first = clock_text(a, s->first_ms);
    output_paragraph(time, arena_printf(a, "%s (%s)%s%s", request_subject_text(a, r), details, others_text(a, s),
                                        strcmp(time, first) ? arena_printf(a, " since %s", first) : ""));
    output_paragraph("", doc_str(r, "text", ""));
    (void)puts("");
  }
}

static void print_list(struct arena *a, const bson_t *list, const struct bson_array *others) {
  struct stories stories = {a, map_in_arena(a)};
  struct bson_array starts = {.bson = arena_bson(a)};
  const struct output out = {0};
  bson_t source;
  for (const bson_t **r = array_docs(a, list, "requests", NULL); *r; r++)
    add_to_story(&stories, *r, 1 + doc_i64(*r, "omitted", 0));
  print_stories(a, &stories, true, "Waiting now:");
  print_stories(a, &stories, false, "Recent requests that failed, waited or were retried:");
  if (!stories.n) output_summary(&out, NULL, "No request is listed.");
  if (!stories.n && others->n)
    output_summary(&out, NULL, arena_printf(a, "Other requests appear with %s.", list_text(a, others->bson)));
  for (struct array_reader r = array_at(list, "sources"); array_next_doc(&r, &source);) {
    const char *name = doc_str(&source, "name", "");
    int64_t evicted = doc_i64(&source, "evicted", 0), unlisted = doc_i64(&source, "unlisted", 0);
    if (doc_has(&source, "text"))
      output_summary(&out, NULL, doc_str(&source, "text", ""));
    else
      bson_array_add_str(&starts, arena_printf(a, "%s at %s", name, clock_text(a, doc_i64(&source, "since", 0))));
    if (doc_has(&source, "note")) output_summary(&out, NULL, doc_str(&source, "note", ""));
    if (evicted)
      output_summary(
          &out, NULL,
          arena_printf(a, "%s has dropped the records of %s.", name, text_count(a, evicted, "older request")));
    if (unlisted)
      output_summary(&out, NULL, arena_printf(a, "%s has %s.", name, text_count(a, unlisted, "more waiting request")));
  }
  if (starts.n)
    output_summary(&out, NULL,
                   arena_printf(a, "The records begin at each daemon's last start: %s.", list_text(a, starts.bson)));
  output_summary(
      &out, NULL,
      "Each entry describes one command, but a driver can send several for one call, by splitting or retrying it. The "
      "list omits the time that a driver spends looking for a server. To see a fast and successful request, give "
      "it the option comment: \"shardlet\".");
}

struct command {
  const struct command_line *line;
  struct feed feed;
  const bson_t *list; // NULL after an error
  struct error err;
};

static void fetch_once(struct operation *op, void *ctx) {
  struct command *c = ctx;
  struct feed *f = &c->feed;
  f->hurries = f->uri.n_hosts > 1; // The requests that hang now may have ended after a long wait for a paused router.
  bool ok = feed_open(op, f, &c->err), was_hasty = f->hurries && !f->connected;
  f->hurries = false;
  if (!ok && was_hasty && error_is_network(c->err.code))
    ok = feed_connect(op, f, &c->err) && feed_complete(op, f, &c->err);
  if (ok && evidence_is_blind(f->evidence) && feed_improve(op, f)) ok = feed_complete(op, f, &c->err);
  if (!ok) {
    explain_no_router(op, c->line, &c->err);
    return;
  }
  struct request_fetcher fetcher;
  struct request_reader reader = request_reader_of(&fetcher, f);
  c->list = doc_copy(f->arena, request_list_fetch(op, &reader));
  connections_close(&fetcher.connections);
}

int command_requests(const char *name, struct command_line *line) {
  struct command c = {line, {.arena = line->arena, .ctx = &c}};
  struct filter filter = {options_string(line->options, "app", NULL), options_has(line->options, "failed")};
  const char *since = options_string(line->options, "since", NULL);
  if ((!since || parse_since(since, &filter.since_ms, &c.err)) && check_daemon_has_started(line, &c.err) &&
      feed_locate(&c.feed, line, &c.err))
    feed_run(&c.feed, fetch_once);
  if (!c.list) return print_error(&c.err);
  struct bson_array others = {.bson = arena_bson(line->arena)};
  const bson_t *list = filtered(line->arena, c.list, &filter, &others);
  if (options_has(line->options, "json"))
    output_json(list);
  else
    print_list(line->arena, list, &others);
  return 0;
}

// --- the event ---

// Returns true if a driver has aborted a transaction that its own error had already ended.
static bool request_is_cleanup(const bson_t *request) {
  return doc_i64(request, "code", 0) == ERR_NoSuchTransaction &&
         !strcmp(doc_str(request, "command", ""), "abortTransaction");
}

// Returns true if a cursor has only waited for new data. An idle shard is expected to hold back a change stream.
static bool request_only_awaits(const bson_t *request) {
  bson_t cause;
  return doc_bool(request, "awaits", false) &&
         (!doc_doc(request, "cause", &cause) || !strcmp(doc_str(&cause, "for", ""), "idleShard"));
}

// The event `stale` already reports a quick retry after a stale version.
static bool deserves_line(const bson_t *request) {
  bson_t step;
  if (error_is_of_cluster((int32_t)doc_i64(request, "code", 0)) && !request_is_cleanup(request)) return true;
  for (struct array_reader r = array_at(request, "steps"); !is_running(request) && array_next_doc(&r, &step);)
    if (error_is_retriable((int32_t)doc_i64(&step, "error", 0))) return true;
  if (request_only_awaits(request)) return false;
  return BSON_MAX(doc_i64(request, "ms", 0), doc_i64(request, "longestMs", 0)) >= HANG_MS;
}

// Returns the number of requests that the record adds to the earlier ones. The records of one burst repeat their
// predecessor's count, which the map keeps.
static int64_t request_count_new(struct arena *a, struct map *bursts, const bson_t *request) {
  int64_t total = 1 + doc_i64(request, "omitted", 0);
  if (!doc_has(request, "burst")) return total;
  const char *key = arena_printf(a, "%.8s %lld", doc_str(request, "id", ""), (long long)doc_i64(request, "burst", 0));
  return total - (intptr_t)map_puts(bursts, key, (void *)(intptr_t)total); // NOLINT(performance-no-int-to-ptr)
}

static int compare_urgency(const void *left, const void *right) {
  const struct story *a = *(struct story *const *)left, *b = *(struct story *const *)right;
  int order = doc_has(b->example, "error") - doc_has(a->example, "error");
  return order ? order : (int)a->position - (int)b->position;
}

static void print_events(struct arena *a, const struct output *out, struct stories *list) {
  size_t shown = list->n <= MAX_LINES ? list->n : MAX_LINES - 1;
  int64_t rest = 0;
  qsort(list->all, list->n, sizeof *list->all, compare_urgency);
  for (size_t i = 0; i < shown; i++) {
    const struct story *s = list->all[i];
    struct output dated = output_dated(out, s->last_ms);
    bson_t *fields = ARENA_BCON(a, "count", BCON_INT64(s->count), "request", BCON_DOCUMENT(s->example));
    output_event(&dated, "requests", fields, "%s%s: %s", request_subject_text(a, s->example), others_text(a, s),
                 doc_str(s->example, "text", ""));
  }
  for (size_t i = shown; i < list->n; i++) rest += list->all[i]->count;
  bson_t *fields = ARENA_BCON(a, "count", BCON_INT64(rest));
  if (rest)
    output_event(out, "requests", fields, "%s waited or failed. Run '%s' to see them.",
                 text_count(a, rest, "more request"), user_command(a, "requests"));
}

// Other events report a daemon that does not answer.
static void report_sources(const struct output *out, const bson_t *list, struct map *told) {
  bson_t source;
  for (struct array_reader r = array_at(list, "sources"); array_next_doc(&r, &source);) {
    const char *text = doc_str(&source, "text", NULL);
    if (text && strcmp(doc_str(&source, "reason", ""), "silent") != 0 && !map_puts(told, text, told))
      output_event(out, "watch", NULL, "%s", text);
  }
}

void requests_follow(struct operation *op, struct feed *f, const struct output *out) {
  struct request_fetcher fetcher;
  struct request_reader reader = request_reader_of(&fetcher, f);
  struct map *bursts = map_new(), *hanging = map_new(), *told_sources = evidence_new_map(f->evidence);
  int64_t since_ms = clock_wall_ms();
  reader.cursors = evidence_new_map(f->evidence);
  for (int64_t pause_ms = 0; op_sleep(op, pause_ms, NULL); arena_reset(op->arena)) {
    const bson_t *list = request_list_fetch(op, &reader);
    struct stories stories = {op->arena, map_in_arena(op->arena)};
    struct map *hung = hanging;
    hanging = map_new();
    if (map_count(bursts) > MAX_BURSTS) {
      map_free(bursts, NULL);
      bursts = map_new();
    }
    for (const bson_t **r = array_docs(op->arena, list, "requests", NULL); *r; r++) {
      const char *key = doc_str(*r, "story", "");
      int64_t count = request_count_new(op->arena, bursts, *r);
      if (!deserves_line(*r)) continue;
      if (is_running(*r)) map_puts(hanging, key, hanging);
      if (is_running(*r) ? !map_gets(hung, key) : doc_i64(*r, "start", 0) + doc_i64(*r, "ms", 0) >= since_ms)
        add_to_story(&stories, *r, count);
    }
    map_free(hung, NULL);
    if (op->killed) break;
    report_sources(out, list, told_sources);
    if (stories.n) print_events(op->arena, out, &stories);
    pause_ms = stories.n ? QUIET_MS : POLL_MS;
  }
  map_free(bursts, NULL);
  map_free(hanging, NULL);
  connections_close(&fetcher.connections);
}
