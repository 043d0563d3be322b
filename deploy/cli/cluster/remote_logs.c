#include "deploy/cli/cluster/remote_logs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/fast_hash.h"
#include "common/bson/doc_array.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/discovery.h"
#include "common/tools/control/target.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/log_lines.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/connections.h"
#include "deploy/cli/watch/feed.h"
#include "deploy/cli/watch/no_router.h"
#include "deploy/cli/watch/output.h"

enum { REPLY_MS = 2500, POLL_MS = 1000 };

struct source {
  const char *name, *host;
  int64_t written;    // its number of lines at the last reply
  uint64_t last_hash; // of the last of those lines; a restarted daemon has another line there
  struct error err;   // of the last request
  bool has_answered, is_silent, was_silent;
};

struct remote_logs {
  const struct command_line *line;
  struct feed feed;
  struct connections connections;
  struct source *sources;
  size_t n;
  struct log_lines lines;
  struct error err;
  bool ok;
};

// --- the daemons ---

static struct roster *observed_roster(struct arena *a, const struct feed *f) {
  struct roster *r = evidence_roster(a, f->evidence, NULL);
  for (size_t i = 0; i < r->all.n; i++) {
    struct roster_daemon *d = r->all.items[i];
    const struct daemon_state *state = d->source;
    d->alias = state == f->evidence->observer ? f->host
               : f->plain                     ? plain_set_address(f->plain, d->id)
               : is_loopback_host(f->host)    ? state->host
                                              : d->id;
    if (d->is_config) d->set = state->replica_set; // A target can use either name.
  }
  return r;
}

// Returns {NAME: connection string}. Under access control, discovery cannot read this list, because it does not log in.
static const bson_t *listed_shards(struct operation *op, struct remote_logs *l, const struct uri *config) {
  bson_t *body = arena_bson(op->arena), *shards = arena_bson(op->arena), row;
  BCON_APPEND(body, "find", "shards", "singleBatch", BCON_BOOL(true), "$readPreference", "{", "mode", "nearest", "}");
  struct remote_command command = {.db = "config", .body = body, .timeout_ms = REPLY_MS};
  const bson_t *reply;
  struct error ignored;
  for (size_t i = 0; l->feed.uri.user && i < config->n_hosts && bson_empty(shards); i++) {
    if (!connections_call(op, &l->connections, config->hosts[i], &command, &reply, &ignored)) continue;
    for (struct array_reader r = array_at(reply, "cursor.firstBatch"); array_next_doc(&r, &row);)
      BSON_APPEND_UTF8(shards, doc_str(&row, "_id", ""), doc_str(&row, "host", ""));
  }
  return shards;
}

// The logs matter most when no router runs. The compose file and the Helm chart also name the config servers, which know
// the other daemons.
static struct roster *discovered_roster(struct operation *op, struct remote_logs *l) {
  struct uri config;
  struct error ignored;
  const char *hosts = "";
  if (!locate_config_servers(l->line, &config)) return NULL;
  for (size_t i = 0; i < config.n_hosts; i++)
    hosts = arena_printf(op->arena, "%s%s%s", hosts, i ? "," : "", config.hosts[i]);
  struct discovery_seeds seeds = {.config = arena_printf(op->arena, "cfg/%s", hosts),
                                  .shards = listed_shards(op, l, &config),
                                  .with_routers = true};
  return discover_cluster(op, &seeds, &ignored);
}

static bool find_sources(struct operation *op, struct remote_logs *l) {
  struct arena *a = l->line->arena;
  struct daemon_list selected;
  struct roster *r = feed_open(op, &l->feed, &l->err) ? observed_roster(op->arena, &l->feed) : NULL;
  if (!r) r = discovered_roster(op, l);
  if (!r || !target_select(r, l->line->words[0], &selected, &l->err)) return false;
  l->n = selected.n;
  l->sources = arena_zalloc(a, l->n * sizeof *l->sources);
  for (size_t i = 0; i < l->n; i++) {
    const struct roster_daemon *d = selected.items[i];
    l->sources[i].name = arena_strdup(a, d->name);
    l->sources[i].host = arena_strdup(a, d->alias ? d->alias : d->id);
    l->lines.name_width = BSON_MAX(l->lines.name_width, (int)strlen(d->name));
  }
  return true;
}

// --- their lines ---

static uint64_t hash_of(const char *line) {
  return fnv1a_64(FNV1A_64_BASIS, line, strlen(line));
}

// Returns the index of the first of the `n` lines that has not been printed.
static size_t first_new(struct arena *a, const struct source *s, const char *const *lines, size_t n, int64_t written) {
  if (!s->has_answered) {
    for (size_t bytes = 0; n > 0 && (bytes += strlen(lines[n - 1])) <= LOG_TAIL_BYTES;) n--;
    return n;
  }
  int64_t index = s->written - (written - (int64_t)n);
  if (index < 0)
    (void)fprintf(stderr, "%s has logged more lines than it keeps, so some are missing.\n", text_plain(a, s->name));
  return index > 0 && index <= (int64_t)n && hash_of(lines[index - 1]) == s->last_hash ? (size_t)index : 0;
}

static void take_lines(struct arena *a, struct source *s, const bson_t *reply, struct log_lines *to) {
  const char **lines = NULL, *line;
  size_t n = 0, capacity = 0;
  for (struct array_reader r = array_at(reply, "log"); array_next_str(&r, &line);) {
    ARENA_PUSH(a, lines, n, capacity, line);
  }
  int64_t written = doc_i64(reply, "totalLinesWritten", 0);
  for (size_t i = first_new(a, s, lines, n, written); i < n; i++)
    log_lines_add(to, s->name, arena_strdup(a, lines[i]), strlen(lines[i]));
  s->written = written;
  s->last_hash = n ? hash_of(lines[n - 1]) : 0;
  s->has_answered = true;
}

static void ask(struct operation *op, size_t i, void *ctx) {
  struct remote_logs *l = ctx;
  struct source *s = &l->sources[i];
  const bson_t *reply;
  bson_t *body = doc_of_str(op->arena, "getLog", "global");
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
  s->is_silent = !connections_call(op, &l->connections, s->host, &command, &reply, &s->err);
  if (!s->is_silent) take_lines(op->arena, s, reply, &l->lines);
}

static void name_silent(struct arena *a, const struct source *s) {
  const char *program = runs_in_pod() ? kubectl_command(a) : "docker";
  const char *advice = runs_in_container() && user_is_plain_word(s->name)
                           ? arena_printf(a, " '%s logs %s' shows them.", program, s->name)
                           : "";
  const char *text = error_is_network(s->err.code)
                         ? arena_printf(a, "%s does not answer, so its lines are missing.%s", s->name, advice)
                         : arena_printf(a, "%s does not give its lines (%s).%s", s->name, s->err.message, advice);
  (void)fprintf(stderr, "%s\n", text_plain(a, text));
}

static void print_round(struct operation *op, struct remote_logs *l) {
  op_parallel(op, l->n, ask, l);
  log_lines_print(&l->lines);
  for (struct source *s = l->sources; s < l->sources + l->n; s++) {
    if (s->is_silent && !s->was_silent) name_silent(op->arena, s);
    s->was_silent = s->is_silent;
    l->ok |= s->has_answered;
  }
}

static void run(struct operation *op, void *ctx) {
  struct remote_logs *l = ctx;
  if (!find_sources(op, l)) {
    if (l->err.code != ERR_BadValue) explain_no_router(op, l->line, &l->err);
    (void)print_error(&l->err);
    connections_close(&l->connections);
    return;
  }
  do {
    arena_reset(op->arena);
    print_round(op, l);
  } while (options_has(l->line->options, "follow") && !output_is_closed() && op_sleep(op, POLL_MS, NULL));
  connections_close(&l->connections);
}

int remote_logs_print(const struct command_line *line) {
  struct remote_logs l = {.line = line, .feed = {.arena = line->arena, .ctx = &l}};
  l.connections = (struct connections){.arena = line->arena, .uri = &l.feed.uri};
  if (!feed_locate(&l.feed, line, &l.err)) return print_error(&l.err);
  feed_run(&l.feed, run);
  free(l.lines.all);
  return l.ok ? 0 : 1;
}
