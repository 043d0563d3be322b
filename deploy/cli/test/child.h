// Runs the user's command so that its processes do not outlive this program, even if that is killed.
#ifndef SHARDLET_LAUNCHER_CHILD_H
#define SHARDLET_LAUNCHER_CHILD_H

#include <sys/types.h>

#include "common/base/error.h"

enum { EXIT_CANNOT_EXECUTE = 126, EXIT_NOT_FOUND = 127, EXIT_SIGNAL_BASE = 128 }; // as in a shell

// Returns 0 if the program can be executed, as found through PATH. Otherwise sets *err and returns the exit code.
[[nodiscard]] int child_check_program(struct arena *a, const char *program, struct error *err);

// Returns true for SIGHUP if the program was started with nohup, so that it must not catch the signal.
bool signal_is_ignored_by_nohup(int number);
// Catches SIGINT, SIGTERM, SIGHUP and SIGQUIT. While the command runs, they are forwarded to it. At other times they
// interrupt the current system call.
void child_catch_signals(void);
int child_caught_signal(void); // returns the last signal that was caught, or 0

// A command that runs beside the caller. Other threads of the calling process must hold no locks but those of malloc().
struct child {
  pid_t supervisor; // 0 after the command and all its descendants have ended
  int exit_code;    // is then the command's exit code, or 128 plus the number of the signal that killed it
};

struct child_options {
  const char *output;  // if it is not NULL, this file receives the output, and the command has no input
  bool is_secondary;   // signals are not forwarded to the command; only one command at a time may lack this flag
  bool spares_output;  // the command prints on standard error instead of standard output
  bool spares_daemons; // the daemons that the command has started keep running after it, as leftovers.h defines them
};

// Starts a command. If that fails or if a signal was caught before, the command has ended at once.
struct child child_start(const char *const *argv, struct child_options options);
// Returns true if the command has ended, and the processes that it has left behind are terminated. Does not wait.
bool child_poll(struct child *c);
// Sends a signal to the command, and kills it ten seconds later. Does not wait, and does nothing if the command has ended.
void child_forward(const struct child *c, int number);
// Kills the command without waiting. The processes that it leaves behind get SIGTERM, and SIGKILL two seconds later.
void child_kill(const struct child *c);
// Sends SIGTERM unless the command has had a caught signal, and waits. Kills the command after ten seconds. Does
// nothing if the command has ended.
void child_stop(struct child *c);

// Runs the command, waits for it, and terminates the processes that it leaves behind. Returns its exit code, or 128
// plus the number of the signal that killed it. The calling process must have no other threads.
int child_run(const char *const *argv);

#endif
