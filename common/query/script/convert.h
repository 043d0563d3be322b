// BSON values into Duktape and back, by MongoDB's rules: numbers come back as doubles, but a document that a script
// was given keeps the order of its fields, and ints where it had them.
//
// Types that JSON has not go through the library's hooks `revive` and `describe`, as Extended JSON. Every function here
// may throw, and holds no memory but the heap's when it does.
#ifndef SHARDLET_QUERY_SCRIPT_CONVERT_H
#define SHARDLET_QUERY_SCRIPT_CONVERT_H

#include <bson/bson.h>
#include <duktape.h>

void convert_begin(duk_context *js); // takes the object of hooks from the top
void convert_push_hook(duk_context *js, const char *name);

void convert_push(duk_context *js, const bson_value_t *v);
// An object that only stands for this document in a result.
void convert_push_finished(duk_context *js, const bson_value_t *doc);
// The value borrows from a buffer, which is pushed.
bson_value_t convert_value(duk_context *js, duk_idx_t at);

#endif
