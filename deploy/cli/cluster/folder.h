// The data folder of a cluster: who runs on it, and what its files say. Files: cluster.pid (the launcher's pid; locked
// while that lives), cluster.shape, control.sock, and NAME/, NAME.log, NAME.out, NAME.pid, NAME.command of each daemon.
#ifndef SHARDLET_LAUNCHER_FOLDER_H
#define SHARDLET_LAUNCHER_FOLDER_H

#include <stdio.h>
#include <sys/types.h>

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/base/error.h"

bool folder_make(const char *path); // with those above it
// Replaces a file by renaming, so that a full disk or a crash leaves its old or its new content. Only the owner can read
// it. If `durable` is false, a power cut can still leave it empty. Returns false and sets errno if that fails.
[[nodiscard]] bool file_replace(const char *path, const void *data, size_t len, bool durable);
// Gives a file of settings this content, or deletes it if the text is empty. Writes nothing if the file is unchanged,
// because a cluster must start on a full disk too.
[[nodiscard]] bool settings_file_update(struct arena *a, const char *path, const struct buf *text, struct error *err);
// Appends a line of YAML that consists of `prefix` and the quoted value.
void yaml_line_append(struct buf *text, const char *prefix, const char *value);
void folder_remove(const char *path);
// A new one below TMPDIR. Removes those that killed launchers have left there. NULL: err.
[[nodiscard]] const char *folder_temporary(struct arena *a, struct error *err);

// Takes the folder and writes our pid into it; -1: another launcher has it. Held while the descriptor is open.
[[nodiscard]] int folder_lock(const char *path);
bool folder_in_use(const char *path);                    // by a launcher that lives
long folder_launcher(struct arena *a, const char *path); // its pid; 0 = none is written there
// The folder in which a process works that is a launcher; NULL: it is none, or not ours to see.
const char *folder_of_launcher(struct arena *a, long pid);

// Text of a small file, without its last line's end; NULL: not there.
const char *file_text(struct arena *a, const char *path);
// Finds `prefix` in NAME.command, whose words are in single quotes, and returns the text from there to the next quote.
// Returns NULL if the file or the prefix is missing.
const char *command_text_after(struct arena *a, const char *folder, const char *name, const char *prefix);
// Returns the letter of a process's state, such as T for stopped and Z for a zombie, or 0 if it cannot be read.
char process_state(pid_t pid);
// Whether the process in NAME.pid is really one of a cluster's daemons: pids are used again.
pid_t daemon_pid(struct arena *a, const char *folder, const char *name); // 0 = it does not run
// Ends the daemons that pid files in there name: started by hand, or by a launcher that is gone.
// Waits. Returns how many there were.
int daemons_end(struct arena *a, const char *folder);

#endif
