// The process that runs scripts, with QuickJS. It is a daemon's own program, started with ENGINE_ARGUMENT alone.
//
// A script can run for any time and recurses deeper than a fiber's stack allows. A separate process can be killed at any
// point, and its crash does not affect the daemon.
//
// Standard input is a socket. The process first confines itself, and sends the result of sandbox_enter() as an int.
// It then receives two documents for each call,
//   {fresh: forget what earlier calls left, scope and stored: global variables}
//   {code, use, subject, args}   (script.h)
// and replies with one: {value} or {code, errmsg}.
#ifndef SHARDLET_QUERY_SCRIPT_ENGINE_H
#define SHARDLET_QUERY_SCRIPT_ENGINE_H

#define ENGINE_NAME "shardlet-js"
#define ENGINE_ARGUMENT "--run-scripts"

// Serves until the socket is closed or the daemon ends.
void engine_main(void) __attribute__((noreturn));

#endif
