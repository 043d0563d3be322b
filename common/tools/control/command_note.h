// Describes a fault command for the observers, so that a game day can give it a row without guessing.
//
// The launcher keeps the notes of its commands. Any other controller sends them to all daemons, because the command may kill
// the controller. A note is kept before the fault begins, and again when the command has ended. It has these fields:
//
//   id, words          identify the command, and repeat what the user has typed
//   do                 the name of the command, such as "kill"
//   for, clean         as in the request
//   targets, peers     [{id, name}]: the daemons that it acts on, and the other ends of the links that it cuts
//   clients            the elements of `from` that name clients
//   links              {what, from, duration} as in the request, if it delays the links between daemons
//   ms, ok, names      only in the second note: the command's duration, its success, and the `names` of its reply
//
// An observer publishes each note as the event `command`, with its `time`.
#ifndef SHARDLET_CONTROL_COMMAND_NOTE_H
#define SHARDLET_CONTROL_COMMAND_NOTE_H

#include "common/tools/control/roster.h"

// The functions without an operation do not yield. Those that take a note do nothing if it has no fields.
struct command_note {
  bson_t *fields; // in the arena; NULL if the command begins no fault, as a repair does
  int64_t begun_us;
};

// Adds the user's words to a request. They travel in the field `comment`, which a daemon of any version accepts.
void command_words_append(bson_t *request, const char *words);
// Copies those words from one request to another, if there are any.
void command_words_copy(const bson_t *from, bson_t *to);

// Begins the note of a request from fault_options_read(). A request without words gets those of the equivalent shell
// command. If `targets` is NULL, they are selected from the roster, which is otherwise needed only for `from`.
struct command_note command_note_begin(struct arena *a, const char *name, const bson_t *request, const struct roster *r,
                                       const struct daemon_list *targets);
// Adds the outcome. `reply` is NULL if the command has failed.
void command_note_end(struct command_note *note, const bson_t *reply);
// Returns the complete note of a `kill` or a `pause` that a page is about to send to a daemon. `for_ms` applies to a pause.
struct command_note command_note_of_halt(struct arena *a, bool kills, const char *id, const char *name, int64_t for_ms);
// Returns the command with which a daemon keeps the note.
const bson_t *command_note_request(struct arena *a, const struct command_note *note);
// Sends the note to the daemons that respond. Ignores failures, because one copy suffices.
void command_note_send(struct operation *op, const struct command_note *note, const struct roster *r);

#endif
