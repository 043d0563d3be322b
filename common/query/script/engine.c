// The process that runs scripts: its limits, its heap, and the functions that JavaScript cannot provide itself.
#include "common/query/script/engine.h"

#include <malloc.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/hex.h"
#include "common/bson/compare.h"
#include "common/query/dates.h"
#include "common/query/script/convert.h"
#include "common/query/script/sandbox.h"
#include "common/query/values.h"

// The stack must hold 10,000 calls. A call takes up to 2 KB, depending on the compiler.
enum { HEAP_MB = 256, STACK_MB = 32 };

// The library is a single JavaScript program. It finds the native functions in the global `internal`, and it evaluates
// to the object of hooks (convert.h).
static const unsigned char engine_library[] = {
#embed "library/standard.js" suffix(, )
#embed "library/helpers.js" suffix(, )
#embed "library/types.js" suffix(, )
#embed "library/calls.js" suffix(, 0)
};

struct engine {
  JSContext *js;
  JSValue hooks;
  size_t stack_bytes; // the part of the stack that scripts may use
  size_t heap_bytes;
  struct buf compiled; // the library
  bson_t setup, call;
};

// --- answers ---

static void send_answer(const uint8_t *data, size_t len) {
  while (len) {
    ssize_t n = write(STDIN_FILENO, data, len);
    if (n <= 0) _exit(0);
    data += n;
    len -= (size_t)n;
  }
}

static void answer_failure(const char *why, bool last) {
  bson_t *failure = BCON_NEW("errmsg", BCON_UTF8(why), "last", BCON_BOOL(last));
  send_answer(bson_get_data(failure), failure->len);
  bson_destroy(failure);
}

// --- memory ---

// QuickJS ignores many failed allocations, and then computes wrong results or corrupts its heap. It therefore never
// sees one.
static __attribute__((noreturn)) void end_without_memory(void) {
  char why[64];
  (void)snprintf(why, sizeof why, "Out of memory: scripts have %d MB", HEAP_MB);
  answer_failure(why, true);
  _exit(0);
}

static size_t usable_size(const void *p) {
  return malloc_usable_size((void *)p);
}

static void release(void *engine, void *p) {
  ((struct engine *)engine)->heap_bytes -= usable_size(p);
  free(p);
}

static void *resize(void *engine, void *p, size_t size) {
  const size_t limit = (size_t)HEAP_MB << 20;
  struct engine *e = engine;
  size_t others = e->heap_bytes - usable_size(p);
  void *moved = size <= limit && others + size <= limit ? realloc(p, size ?: 1) : NULL;
  if (!moved) end_without_memory();
  e->heap_bytes = others + usable_size(moved);
  return moved;
}

static void *allocate(void *engine, size_t size) {
  return resize(engine, NULL, size);
}

// QuickJS has checked that the product does not overflow.
static void *allocate_zeroed(void *engine, size_t count, size_t size) {
  return memset(allocate(engine, count * size), 0, count * size);
}

// --- natives ---

#define CONVERTED(name) struct converted name __attribute__((cleanup(converted_cleanup))) = {0}

static JSValue native_size(JSContext *js, JSValue self, int argc, JSValue *argv) {
  CONVERTED(c);
  if (!convert_to_bson(js, argv[0], &c)) return JS_EXCEPTION;
  return JS_NewUint32(js, value_is_doc(&c.value) || value_is_array(&c.value) ? c.value.value.v_doc.data_len : 0);
}

static JSValue native_copy(JSContext *js, JSValue self, int argc, JSValue *argv) {
  CONVERTED(c);
  return convert_to_bson(js, argv[0], &c) ? convert_to_sealed(js, &c.value) : JS_EXCEPTION;
}

static JSValue native_compare(JSContext *js, JSValue self, int argc, JSValue *argv) {
  CONVERTED(a);
  CONVERTED(b);
  if (!convert_to_bson(js, argv[0], &a) || !convert_to_bson(js, argv[1], &b)) return JS_EXCEPTION;
  int order = value_compare(&a.value, &b.value);
  return JS_NewInt32(js, (order > 0) - (order < 0));
}

static bool string_argument(JSContext *js, JSValue argument, struct converted *out) {
  if (JS_IsString(argument)) return convert_to_bson(js, argument, out);
  JS_ThrowTypeError(js, "the argument must be a string");
  return false;
}

static JSValue native_md5(JSContext *js, JSValue self, int argc, JSValue *argv) {
  enum { MD5_BYTES = 16 };
  CONVERTED(text);
  uint8_t digest[MD5_BYTES];
  char hex[2 * MD5_BYTES + 1];
  if (!string_argument(js, argv[0], &text)) return JS_EXCEPTION;
  if (!EVP_Digest(text.value.value.v_utf8.str, text.value.value.v_utf8.len, digest, NULL, EVP_md5(), NULL))
    return JS_ThrowInternalError(js, "MD5 is not available");
  return JS_NewString(js, hex_encode(hex, digest, MD5_BYTES, HEX_LOWER));
}

static JSValue native_new_id(JSContext *js, JSValue self, int argc, JSValue *argv) {
  bson_oid_t id;
  char hex[2 * sizeof id + 1];
  bson_oid_init(&id, NULL);
  bson_oid_to_string(&id, hex);
  return JS_NewString(js, hex);
}

// Parses a date as $toDate does. Returns {ms, zoned}, or undefined.
static JSValue native_date(JSContext *js, JSValue self, int argc, JSValue *argv) {
  CONVERTED(text);
  int64_t ms;
  bool zoned;
  if (!string_argument(js, argv[0], &text)) return JS_EXCEPTION;
  if (!date_parse(text.value.value.v_utf8.str, &ms, &zoned)) return JS_UNDEFINED;
  LOCAL_VALUE(date, JS_NewObjectProto(js, JS_NULL));
  if (JS_IsException(date) || JS_SetPropertyStr(js, date, "ms", JS_NewInt64(js, ms)) < 0 ||
      JS_SetPropertyStr(js, date, "zoned", JS_NewBool(js, zoned)) < 0)
    return JS_EXCEPTION;
  return JS_DupValue(js, date);
}

static JSValue native_sleep(JSContext *js, JSValue self, int argc, JSValue *argv) {
  int64_t ms;
  if (!JS_IsNumber(argv[0]) || JS_ToInt64(js, &ms, argv[0]) < 0)
    return JS_ThrowTypeError(js, "the argument must be a number");
  if (ms > 0) (void)nanosleep(&(struct timespec){ms / 1000, ms % 1000 * 1000000}, NULL);
  return JS_UNDEFINED;
}

// QuickJS fills `argv` with undefined up to the declared number of arguments.
static const JSCFunctionListEntry NATIVES[] = {
    JS_CFUNC_DEF("size", 1, native_size),       JS_CFUNC_DEF("copy", 1, native_copy),
    JS_CFUNC_DEF("compare", 2, native_compare), JS_CFUNC_DEF("md5", 1, native_md5),
    JS_CFUNC_DEF("date", 1, native_date),       JS_CFUNC_DEF("newId", 0, native_new_id),
    JS_CFUNC_DEF("sleep", 1, native_sleep),
};

// --- the heap ---

// Compiles the library once. Every heap then loads the bytecode.
static void compile_library(struct engine *e) {
  JSContext *js = e->js;
  size_t len;
  LOCAL_VALUE(program, JS_Eval(js, (const char *)engine_library, sizeof engine_library - 1, "library",
                               JS_EVAL_FLAG_COMPILE_ONLY));
  int flags = JS_WRITE_OBJ_BYTECODE | JS_WRITE_OBJ_STRIP_SOURCE | JS_WRITE_OBJ_STRIP_DEBUG;
  uint8_t *bytes = JS_IsException(program) ? NULL : JS_WriteObject(js, &len, program, flags);
  if (!bytes) _exit(1);
  buf_add(&e->compiled, bytes, len);
  js_free(js, bytes);
}

static void free_heap(struct engine *e) {
  JSRuntime *runtime = JS_GetRuntime(e->js);
  JS_FreeValue(e->js, e->hooks);
  JS_FreeContext(e->js);
  JS_FreeRuntime(runtime);
}

static void new_heap(struct engine *e) {
  static const JSMallocFunctions allocator = {allocate_zeroed, allocate, release, resize, usable_size};
  if (e->js) free_heap(e);
  e->heap_bytes = 0;
  JSRuntime *runtime = JS_NewRuntime2(&allocator, e);
  JSContext *js = e->js = runtime ? JS_NewContext(runtime) : NULL;
  if (!js) _exit(1);
  JS_SetMaxStackSize(runtime, e->stack_bytes);
  convert_begin(js, &e->hooks);
  if (!e->compiled.len) compile_library(e);
  LOCAL_VALUE(global, JS_GetGlobalObject(js));
  JSValue internal = JS_NewObject(js);
  JS_SetPropertyFunctionList(js, internal, NATIVES, sizeof NATIVES / sizeof *NATIVES);
  JS_SetPropertyStr(js, global, "internal", internal);
  e->hooks = JS_EvalFunction(js, JS_ReadObject(js, e->compiled.data, e->compiled.len, JS_READ_OBJ_BYTECODE));
  if (JS_IsException(e->hooks)) _exit(1);
}

// --- calls ---

static JSValue field_to_js(JSContext *js, const bson_t *doc, const char *name) {
  bson_value_t v;
  return doc_value(doc, name, &v) ? convert_to_js(js, &v) : JS_UNDEFINED;
}

// Calls a hook and sends its result. Returns false if an exception is pending instead.
static bool answer_with(JSContext *js, const char *hook, int argc, JSValue *argv) {
  CONVERTED(answer);
  LOCAL_VALUE(result, convert_call_hook(js, hook, argc, argv));
  if (!convert_to_bson(js, result, &answer) || !value_is_doc(&answer.value)) return false;
  send_answer(answer.value.value.v_doc.data, answer.value.value.v_doc.data_len);
  return true;
}

static bool answer_call(struct engine *e) {
  JSContext *js = e->js;
  LOCAL_VALUE(code, field_to_js(js, &e->call, "code"));
  LOCAL_VALUE(use, field_to_js(js, &e->call, "use"));
  LOCAL_VALUE(subject, field_to_js(js, &e->call, "subject"));
  LOCAL_VALUE(args, field_to_js(js, &e->call, "args"));
  LOCAL_VALUE(scope, field_to_js(js, &e->setup, "scope"));
  LOCAL_VALUE(stored, field_to_js(js, &e->setup, "stored"));
  return answer_with(js, "run", 6, (JSValue[]){code, use, subject, args, scope, stored});
}

static void serve(struct engine *e) {
  if (!e->js || doc_bool(&e->setup, "fresh", false)) new_heap(e);
  JSContext *js = e->js;
  if (answer_call(e)) return;
  LOCAL_VALUE(thrown, JS_HasException(js) ? JS_GetException(js) : JS_UNDEFINED);
  if (answer_with(js, "explain", 1, (JSValue[]){thrown})) return;
  JS_FreeValue(js, JS_GetException(js));
  answer_failure("uncaught exception", false);
}

// --- the process ---

static void read_document(struct buf *into, bson_t *view) {
  uint32_t head;
  if (fread(&head, sizeof head, 1, stdin) != 1) _exit(0);
  size_t len = BSON_UINT32_FROM_LE(head);
  uint8_t *data = buf_reserve(into, len);
  memcpy(data, &head, sizeof head);
  if (fread(data + sizeof head, len - sizeof head, 1, stdin) != 1) _exit(0);
  doc_view(view, data, len);
}

// Returns whether scripts may run.
static bool confine(void) {
  struct ucred daemon;
  socklen_t len = sizeof daemon;
  (void)prctl(PR_SET_NAME, ENGINE_NAME);
  (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
  // Exit if the daemon died before PR_SET_PDEATHSIG took effect, because it may have left a script with an endless loop
  // in the socket.
  if (getsockopt(STDIN_FILENO, SOL_SOCKET, SO_PEERCRED, &daemon, &len) != 0 || daemon.pid != getppid()) _exit(1);
  (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
  // MD5 needs no configuration file. The generator of ObjectIds reads the host's name when it is created.
  (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
  (void)bson_context_get_default();
  return sandbox_enter() == 0 || !strcmp(getenv(ENGINE_UNCONFINED) ?: "", "1");
}

// Sets the size of the stack and returns the part that scripts may use. The rest is for the natives.
static size_t limit_stack(void) {
  struct rlimit limit;
  if (getrlimit(RLIMIT_STACK, &limit) != 0) _exit(1);
  limit.rlim_cur = BSON_MIN((rlim_t)STACK_MB << 20, limit.rlim_max);
  if (setrlimit(RLIMIT_STACK, &limit) != 0) _exit(1);
  return limit.rlim_cur / 4 * 3;
}

void engine_main(void) {
  struct engine e = {.stack_bytes = limit_stack()};
  struct buf setup = {0}, call = {0};
  bool may_run = confine();
  for (;;) {
    read_document(&setup, &e.setup);
    read_document(&call, &e.call);
    if (may_run)
      serve(&e);
    else
      answer_failure(
          "Scripts cannot be confined, because this kernel or emulator rejects seccomp filters. If you trust "
          "every client, start the daemons with the environment variable " ENGINE_UNCONFINED "=1.",
          false);
  }
}
