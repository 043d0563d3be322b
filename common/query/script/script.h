// JavaScript in the query language, where a script is the text of a function that is called with values.
//
// No script runs inside a daemon. A call goes to the owner of the evaluation's budget, which passes it to a worker
// process (common/net/scripts/workers.h and engine.h). A call may therefore yield or pause wherever spending from the
// budget may.
#ifndef SHARDLET_QUERY_SCRIPT_H
#define SHARDLET_QUERY_SCRIPT_H

#include "common/base/budget.h"

// --noscripting sets this environment variable, because the parsers have no access to the daemon's options.
#define SCRIPT_SWITCH "SHARDLET_NOSCRIPTING"

struct script {
  bson_value_t code;   // a string with a function, or with the body of one
  const bson_t *scope; // the global variables, or NULL; only those of an operation's first script apply
};

enum script_use {
  SCRIPT_CALL, // f(...args)
  SCRIPT_TEST, // whether f.call(subject) is true; the subject is also the global `obj`
  SCRIPT_MAP,  // what f.call(subject) emits: [{k, v}]
  SCRIPT_FOLD, // subject = f(subject, ...each) for each of args
  SCRIPT_EACH, // [a number, or {value}]: f(...each) for each of args, or for the first ones if they are slow or large
};

bool script_enabled(void);

// Copies a script from a string, code, or code with a scope. Returns false for any other type.
bool script_of(struct arena *a, const bson_value_t *v, struct script *out);

// Runs a script. `subject` and `args`, which is an array, are NULL if the use does not need them. *out is allocated
// from `a`, and undefined becomes null. Fails with JSInterpreterFailure if the script throws, and with
// CommandNotSupported if the budget has no owner.
[[nodiscard]] bool script_run(const struct script *s, enum script_use use, const bson_value_t *subject,
                              const bson_value_t *args, struct budget *b, struct arena *a, bson_value_t *out,
                              struct error *err);

// If the expression is a $function, makes it evaluate to its arguments, and returns the script, which the caller then
// has to run. Otherwise returns NULL.
struct expression;
const struct script *expression_defer_script(struct expression *e);

#endif
