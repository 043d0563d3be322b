// shardlet: a sharded cluster on this machine, with one command.
#include <stdio.h>
#include <string.h>

#include "common/service/daemon.h"
#include "deploy/launcher/ask.h"
#include "deploy/launcher/launcher.h"

static const char usage[] =
    "shardlet: a MongoDB-compatible sharded cluster on this machine\n"
    "\n"
    "  shardlet up            start one, and stay until Ctrl-C; its options: shardlet up --help\n"
    "  shardlet status        who runs, who leads, where\n"
    "  shardlet kill WHAT     end a daemon at once, as a crash does\n"
    "  shardlet pause WHAT    stop it in silence;  continue [WHAT]\n"
    "  shardlet cut WHAT      take it off the network;  join [WHAT]\n"
    "  shardlet revive [WHAT] start again what has ended\n"
    "  shardlet logs [WHAT]   what the daemons say, in order; -f goes on\n"
    "  shardlet down          end the cluster\n"
    "  shardlet demo          see a primary killed under writes, and nothing lost\n"
    "\n"
    "WHAT: sh1-primary, sh1-secondary, a daemon (sh1-2, mongos) or a whole set (sh1, cfg). Where several clusters "
    "run,\n"
    "--data DIR or --port N says which one is meant; --json answers with a JSON object.\n";

static bool is_action(const char *command) {
  static const char *const actions[] = {"kill", "pause", "continue", "cut", "join", "revive"};
  for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
    if (!strcmp(command, actions[i])) return true;
  }
  return false;
}

// Takes the word that is no option, wherever it stands. argv[0] is the command.
static const char *take_word(int *argc, char **argv) {
  for (int i = 1; i < *argc; i++) {
    if (argv[i][0] != '-') {
      const char *word = argv[i];
      memmove(argv + i, argv + i + 1, (size_t)(*argc - i) * sizeof *argv); // with the NULL behind them
      --*argc;
      return word;
    }
    if (!strcmp(argv[i], "--data") || !strcmp(argv[i], "--port")) i++;
  }
  return NULL;
}

static int ask_command(const char *command, int argc, char **argv) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct error err;
  const char *what = take_word(&argc, argv);
  const struct options *o = options_parse(a, ask_options, argc, argv, &err);
  if (!o) {
    (void)fprintf(stderr, "shardlet %s: %s\n", command, err.message);
    return 2;
  }
  if (options_has(o, "help")) {
    (void)fputs(usage, stdout);
    return 0;
  }
  if (what && !strcmp(command, "down")) {
    (void)fprintf(
        stderr,
        "shardlet down ends a whole cluster, which --data DIR or --port N names; for a part of it: shardlet kill %s\n",
        what);
    return 2;
  }
  if (!strcmp(command, "status")) return ask_status(a, o, what);
  if (!strcmp(command, "down")) return ask_down(a, o);
  if (!strcmp(command, "logs")) return ask_logs(a, o, what);
  return ask_action(a, o, command, what);
}

int main(int argc, char **argv) {
  const char *command = argc > 1 ? argv[1] : "help";
  if (!strcmp(command, "up")) return launcher_run(argc - 1, argv + 1);
  if (!strcmp(command, "demo")) {
    char *words[] = {argv[0], "--temporary", "--port", "0", "--members", "3", "--demo", NULL};
    return launcher_run(sizeof words / sizeof *words - 1, words);
  }
  if (is_action(command) || !strcmp(command, "status") || !strcmp(command, "down") || !strcmp(command, "logs"))
    return ask_command(command, argc - 1, argv + 1);
  if (!strcmp(command, "--version")) {
    (void)printf("shardlet %s, compatible with MongoDB %s\n", shardlet_own_version, shardlet_version);
    return 0;
  }
  bool asked = !strcmp(command, "help") || !strcmp(command, "--help") || !strcmp(command, "-h");
  if (!asked) (void)fprintf(stderr, "shardlet: there is no command '%s'\n\n", command);
  (void)fputs(usage, asked ? stdout : stderr);
  return asked ? 0 : 2;
}
