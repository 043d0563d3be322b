// The process that runs scripts, with Duktape. It is a daemon's own program, started with ENGINE_ARGUMENT alone.
//
// Duktape can be stopped neither in a loop nor in a regular expression, and recurses deeper than a fiber may. A
// process can be killed, and ends alone.
//
// Standard input is a socket. Over it come two documents for each call,
//   {fresh: forget what earlier calls left, scope: global variables} {code, use, subject, args}   (script.h)
// and one goes back: {value} or {code, errmsg}.
#ifndef SHARDLET_QUERY_SCRIPT_ENGINE_H
#define SHARDLET_QUERY_SCRIPT_ENGINE_H

#define ENGINE_NAME "shardlet-js"
#define ENGINE_ARGUMENT "--run-scripts"

// Serves until the socket is closed or the daemon ends.
void engine_main(void) __attribute__((noreturn));

#endif
