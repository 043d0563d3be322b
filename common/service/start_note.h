// A file that says what a starting router waits for.
//
// The router does not listen yet, so `shardlet status` in the same container reads this file instead. Outside the
// container image, there is no file. No function yields.
#ifndef SHARDLET_SERVICE_START_NOTE_H
#define SHARDLET_SERVICE_START_NOTE_H

#include "common/base/arena.h"

// Stores a phrase such as "the config servers cfg/host:port", or removes the file if it is NULL. Ignores errors.
void start_note_write(struct arena *a, const char *awaited);
// Returns the phrase, or NULL if there is none or if its process has exited.
const char *start_note_read(struct arena *a);

// Creates or removes a second file. While it exists, the health check fails unless a daemon is ready. Ignores errors.
void start_note_expect_daemon(struct arena *a, bool is_expected);

// start_progress.h keeps files of the same form with these functions.
//
// Returns the path of a file beside the others, or NULL outside the container image.
const char *start_note_path(struct arena *a, const char *suffix);
// Replaces the file with this process's id and the phrase. Ignores errors.
void start_note_store(const char *path, const char *phrase);
// Returns the phrase if the process `pid` has stored it, and otherwise NULL. If `pid` is 0, any running process counts.
const char *start_note_load(struct arena *a, const char *path, long pid);

#endif
