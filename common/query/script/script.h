// JavaScript as the query language sees it: a function's text, called with values.
//
// No script runs in a daemon. A call goes to the owner of the evaluation's budget, who has a process run it
// (common/net/scripts/workers.h; engine.h is that process). So a call may yield or pause where spending may.
#ifndef SHARDLET_QUERY_SCRIPT_H
#define SHARDLET_QUERY_SCRIPT_H

#include "common/base/budget.h"

// Set in the environment, by --noscripting: parsers know no daemon whose options they could ask for.
#define SCRIPT_SWITCH "SHARDLET_NOSCRIPTING"

struct script {
  bson_value_t code;   // a string: a function, or the statements of one
  const bson_t *scope; // global variables, NULL = none; of an operation's scripts the first one's count
};

enum script_use {
  SCRIPT_CALL, // f(...args)
  SCRIPT_TEST, // whether f.call(subject) is true; the subject is also the global `obj`
  SCRIPT_MAP,  // what f.call(subject) emits: [{k, v}]
  SCRIPT_FOLD, // subject = f(subject, ...each) for each of args
  SCRIPT_EACH, // [a number, or {value}]: f(...each) for each of args, or for the first ones if they are slow or large
};

bool script_enabled(void);

// Of a string, code, or code with a scope; copied. false: it is none of them.
bool script_of(struct arena *a, const bson_value_t *v, struct script *out);

// subject and args (an array) are NULL where the use has none. *out lives in `a`; undefined is null. err:
// JSInterpreterFailure for what the script throws, CommandNotSupported where the budget has no owner.
bool script_run(const struct script *s, enum script_use use, const bson_value_t *subject, const bson_value_t *args,
                struct budget *b, struct arena *a, bson_value_t *out, struct error *err);

// If the expression is a $function, makes it evaluate to its arguments, and returns the script, which the caller then
// has to run. Otherwise returns NULL.
struct expression;
const struct script *expression_defer_script(struct expression *e);

#endif
