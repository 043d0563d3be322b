// Encodes calls of scripts as the documents that the engine reads, and decodes its replies (engine.h).
#include "common/query/script/script.h"

#include <stdlib.h>

#include "common/query/values.h"

bool script_enabled(void) {
  return getenv(SCRIPT_SWITCH) == NULL;
}

bool script_of(struct arena *a, const bson_value_t *v, struct script *out) {
  bson_value_t code = *v;
  out->scope = NULL;
  if (v->value_type == BSON_TYPE_CODE) code = value_strn(v->value.v_code.code, v->value.v_code.code_len);
  if (v->value_type == BSON_TYPE_CODEWSCOPE) {
    code = value_strn(v->value.v_codewscope.code, v->value.v_codewscope.code_len);
    out->scope = arena_bson_copy(a, v->value.v_codewscope.scope_data, v->value.v_codewscope.scope_len);
  }
  if (!value_is_string(&code)) return false;
  out->code = value_copy(a, &code);
  return true;
}

// Returns the code of a failed call. A script can change the code of an error that it catches, and routers act on codes
// such as NotWritablePrimary. Only the codes that the engine itself raises are therefore accepted.
static int32_t failure_code(const bson_t *answer) {
  static const int32_t raised[] = {
      ERR_BadValue, ERR_UnknownError, ERR_FailedToParse, ERR_BSONObjectTooLarge, 10270, 10430, 10448, 16985, 17279,
      31220};
  int64_t code = doc_i64(answer, "code", 0);
  for (size_t i = 0; i < sizeof raised / sizeof *raised; i++)
    if (code == raised[i]) return raised[i];
  return ERR_JSInterpreterFailure;
}

bool script_run(const struct script *s, enum script_use use, const bson_value_t *subject, const bson_value_t *args,
                struct budget *b, struct arena *a, bson_value_t *out, struct error *err) {
  if (!b || !b->run_script) return error_set(err, ERR_CommandNotSupported, "JavaScript is not supported in this place");
  bson_t call = BSON_INITIALIZER;
  doc_append_value(&call, "code", &s->code);
  BSON_APPEND_INT32(&call, "use", (int32_t)use);
  if (subject) doc_append_value(&call, "subject", subject);
  if (args) doc_append_value(&call, "args", args);
  const bson_t *answer = b->run_script(b, &call, s->scope, a, err);
  bson_destroy(&call);
  if (!answer) return false;
  if (!doc_value(answer, "value", out) || (use == SCRIPT_EACH && !value_is_array(out)))
    return error_set(err, failure_code(answer), "%s", doc_str(answer, "errmsg", ""));
  if (value_is_nullish(out)) *out = value_null();
  return true;
}
