// The process that runs scripts, with QuickJS. It is a daemon's own program, started with ENGINE_ARGUMENT alone.
//
// A script can run for any time and recurses deeper than a fiber's stack allows. A separate process can be killed at any
// point, and its crash does not affect the daemon.
//
// The process first confines itself. If it cannot, every call fails, unless the variable ENGINE_UNCONFINED is 1.
// Standard input is a socket, from which it receives two documents for each call,
//   {fresh: forget what earlier calls left, scope and stored: global variables}
//   {code, use, subject, args}   (script.h)
// and replies with one: {value} or {code, errmsg}. When memory runs out, it replies {errmsg, last: true} and exits.
#ifndef SHARDLET_QUERY_SCRIPT_ENGINE_H
#define SHARDLET_QUERY_SCRIPT_ENGINE_H

#define ENGINE_NAME "shardlet-js"
#define ENGINE_ARGUMENT "--run-scripts"
#define ENGINE_UNCONFINED "SHARDLET_UNCONFINED_SCRIPTS"

// Serves until the socket is closed or the daemon ends.
void engine_main(void) __attribute__((noreturn));

#endif
