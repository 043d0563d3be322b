#include "deploy/cli/cluster/fault_commands.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/tools/control/command_note.h"
#include "common/tools/control/duration.h"
#include "common/tools/control/fault_options.h"
#include "common/service/faults/holds.h"
#include "common/tools/control/user_commands.h"
#include "deploy/cli/cluster/ask.h"
#include "deploy/cli/cluster/direct_shards.h"
#include "deploy/cli/cluster/shards.h"
#include "deploy/cli/direct.h"
#include "deploy/cli/help.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/test/router_requests.h"
#include "deploy/cli/text.h"

static void append_peers(const struct command_line *line, bson_t *request) {
  struct bson_array peers = {.bson = arena_bson(line->arena)};
  for (const struct setting *s = NULL; (s = command_line_next(line, "from", s));) bson_array_add_str(&peers, s->text);
  if (peers.n) BSON_APPEND_ARRAY(request, "from", peers.bson);
}

// Returns the command as it was typed, without the options that select the cluster or the format. A URI can have a password.
static const char *typed_words(const char *name, const struct command_line *line) {
  const struct option_group *const omitted[] = {&selection_group, &router_group, nullptr};
  const char *words = name;
  for (char **word = line->arguments + 1; *word; word++) {
    const char *key = *word + strspn(*word, "-");
    const struct option *x =
        key > *word ? option_find(omitted, arena_strndup(line->arena, key, strcspn(key, "="))) : nullptr;
    // Only the value of an option can need quotes.
    int plain = key > *word ? (int)(strcspn(*word, "=") + (strchr(key, '=') != nullptr)) : 0;
    const char *rest = plain && !(*word)[plain] ? "" : user_shell_word(line->arena, *word + plain);
    if (!x) words = arena_printf(line->arena, "%s %.*s%s", words, plain, *word, rest);
    if (x && x->type != OPTION_FLAG && !strchr(key, '=') && word[1]) word++;
  }
  return words;
}

static bson_t *request_for(const char *name, const struct command_line *line) {
  static const char *const texts[] = {"for", "jitter"};
  bson_t *request = doc_of_str(line->arena, "do", name);
  if (line->n_words) BSON_APPEND_UTF8(request, "what", line->words[0]);
  for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
    if (options_has(line->options, texts[i]))
      BSON_APPEND_UTF8(request, texts[i], options_string(line->options, texts[i], ""));
  if (options_has(line->options, "close")) BSON_APPEND_BOOL(request, "close", true);
  if (options_has(line->options, "clean")) BSON_APPEND_BOOL(request, "clean", true);
  append_peers(line, request);
  command_words_append(request, typed_words(name, line));
  return request;
}

// Sends the request to the cluster's controller (common/tools/control/controller.h), and returns the exit code.
static int send_and_print(const struct command_line *line, const bson_t *request) {
  struct arena *a = line->arena;
  struct error err;
  struct uri uri;
  bson_t *fields = DOC_WITHOUT(a, request, "do");
  if (!fault_options_read(a, doc_str(request, "do", ""), fields, &err)) return print_error(&err);
  if (!locate_bypasses_launcher(line)) return launcher_request_print(line, request);
  bson_t *command = arena_bson(a), *result = arena_bson(a);
  if (!locate_controllers(line, &uri, &err)) return print_error(&err);
  BSON_APPEND_UTF8(command, "shardletFault", doc_str(request, "do", ""));
  (void)bson_concat(command, fields);
  const bson_t *reply = direct_command(a, &uri, true, command, &err);
  if (!reply) {
    (void)print_error(&err);
    return 1; // as for a request that a launcher rejects
  }
  BSON_APPEND_BOOL(result, "ok", true);
  (void)bson_concat(result, router_result(a, reply));
  reply_print(line, result);
  return 0;
}

// Ignores errors, because the restart reports them.
static void warn_before_restart(const struct command_line *line) {
  struct error ignored;
  const bson_t *reply;
  const char *folder = running_cluster(&ignored), *text;
  if (!folder || !launcher_request(line->arena, folder, request_for("check-restart", line), &reply, &ignored)) return;
  for (struct array_reader warnings = array_at(reply, "warnings"); array_next_str(&warnings, &text);)
    (void)fprintf(stderr, "Warning: %s\n", text);
}

int command_on_target(const char *name, struct command_line *line) {
  if (!strcmp(name, "restart") && !locate_bypasses_launcher(line)) warn_before_restart(line);
  bson_t *request = request_for(name, line);
  // After a fault, the user wants to know the new primary. After a restart, there is no reason to wait.
  BSON_APPEND_BOOL(request, "wait", strcmp(name, "revive") != 0);
  return send_and_print(line, request);
}

int command_slow_down(const char *name, struct command_line *line) {
  struct error err;
  int64_t ms = 0;
  bool ends_all = !strcmp(name, "delay") && line->n_words == 1 && !strcmp(line->words[0], "0");
  if (line->n_words < 2 && !ends_all) {
    (void)error_set(&err, ERR_BadValue, "shardlet %s needs a target and a duration, as in 'shardlet %s TARGET 200ms'.",
                    name, name);
    return print_error(&err);
  }
  if (!ends_all && !duration_parse(line->words[1], &ms, &err)) return print_error(&err);
  bson_t *request = request_for(name, line);
  if (ends_all) request = DOC_WITHOUT(line->arena, request, "what");
  BSON_APPEND_INT64(request, "duration", ms);
  return send_and_print(line, request);
}

static void print_steps(void) {
  __attribute__((cleanup(buf_cleanup))) struct buf steps = {0};
  help_add_hold_steps(&steps);
  (void)fputs(buf_str(&steps), stdout);
}

int command_hold(const char *name, struct command_line *line) {
  struct error err;
  bson_t *request = request_for(name, line);
  bool wait = options_has(line->options, "wait");
  BSON_APPEND_BOOL(request, "wait", wait);
  if (line->n_words) {
    const struct hold_step *step = hold_step_find(line->arena, line->words[0], line->words[1], &err);
    if (!step) return print_error(&err);
    BSON_APPEND_UTF8(request, "step", step->name);
  }
  int code = send_and_print(line, request);
  // The list is also useful without a cluster, but not after a cluster has rejected the command.
  bool rejected = code && (locate_bypasses_launcher(line) || running_cluster(&err));
  if (!rejected && !line->n_words && !wait && !options_has(line->options, "json")) print_steps();
  return code;
}

int command_release(const char *name, struct command_line *line) {
  bson_t *request = request_for(name, line);
  BSON_APPEND_BOOL(request, "next", options_has(line->options, "next"));
  return send_and_print(line, request);
}

static const bson_t *resize(const struct command_line *line, const bson_t *request, const char *progress) {
  struct error err;
  const bson_t *reply = NULL;
  const char *folder;
  if (locate_bypasses_launcher(line))
    reply = direct_shards_run(line, request, progress, &err);
  else if ((folder = running_cluster(&err)) && !launcher_request(line->arena, folder, request, &reply, &err))
    reply = NULL;
  if (!reply) (void)print_error(&err);
  return reply;
}

// Without a launcher, this process is the controller of add-shard and remove-shard, so a router keeps the note.
static void send_note(const struct command_line *line, const struct command_note *note) {
  struct error ignored; // The command itself reports a router that it cannot use.
  struct uri uri;
  if (locate_bypasses_launcher(line) && locate_routers(line, &uri, &ignored))
    (void)direct_command(line->arena, &uri, true, command_note_request(line->arena, note), &ignored);
}

// `run` returns the last reply, or NULL after printing an error. Returns the exit code.
static int resize_with_note(const char *name, const struct command_line *line,
                            const bson_t *(*run)(const struct command_line *line, const bson_t *request)) {
  const bson_t *request = request_for(name, line);
  struct command_note note = command_note_begin(line->arena, name, request, nullptr, &(struct daemon_list){});
  if (note.fields) send_note(line, &note);
  const bson_t *reply = run(line, request);
  command_note_end(&note, reply);
  if (note.fields) send_note(line, &note);
  return !reply;
}

static const bson_t *add_shard(const struct command_line *line, const bson_t *request) {
  const bson_t *reply = resize(line, request, "");
  if (reply) reply_print(line, reply);
  return reply;
}

int command_add_shard(const char *name, struct command_line *line) {
  return resize_with_note(name, line, add_shard);
}

// Polls, so that the progress can be printed and Ctrl-C stops the waiting. With --json, prints only the final reply.
static const bson_t *remove_shard(const struct command_line *line, const bson_t *request) {
  enum { HINT_AFTER_MS = 15000 };
  int64_t hint_at_ms = INT64_MAX;
  bool json = options_has(line->options, "json");
  const char *progress = "";
  for (const bson_t *reply; (reply = resize(line, request, progress));
       uv_sleep((unsigned)shard_drain_pause_ms(reply))) {
    bool completed = !strcmp(doc_str(reply, "state", ""), "completed");
    if (strcmp(doc_str(reply, "text", ""), progress) != 0) {
      if (completed || !json) reply_print(line, reply);
      progress = doc_str(reply, "text", "");
      hint_at_ms = clock_mono_ms() + HINT_AFTER_MS;
    } else if (!json && clock_mono_ms() >= hint_at_ms) {
      (void)printf("If something blocks the drain, '%s' names it.\n", user_command(line->arena, "status"));
      hint_at_ms = INT64_MAX;
    }
    (void)fflush(stdout);
    if (completed) return reply;
  }
  return nullptr;
}

int command_remove_shard(const char *name, struct command_line *line) {
  if (!line->n_words && locate_bypasses_launcher(line))
    return print_error(&(struct error){.code = ERR_BadValue, .message = "The shard to remove is missing."});
  return resize_with_note(name, line, remove_shard);
}
