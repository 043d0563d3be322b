// The newer syntax that people write and Duktape lacks, rewritten as ECMAScript 5: let and const, for...of, template
// strings, arrow functions. What would not mean the same afterwards is refused. Lines keep their numbers.
#ifndef SHARDLET_QUERY_SCRIPT_REWRITE_H
#define SHARDLET_QUERY_SCRIPT_REWRITE_H

#include "common/base/buf.h"
#include "common/base/error.h"

// source: an expression or statements, with a NUL behind its `len` bytes. One that has none of this syntax before its
// first fault comes out as it is. err FailedToParse: the text of a SyntaxError. Not for a fiber's stack.
bool script_rewrite(const char *source, size_t len, struct buf *out, struct error *err);

#endif
