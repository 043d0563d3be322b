// The process of scripts: its limits, its heap, and the functions that JavaScript cannot provide itself.
#include "common/query/script/engine.h"

#include <malloc.h>
#include <openssl/evp.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/bson/compare.h"
#include "common/query/dates.h"
#include "common/query/script/convert.h"
#include "common/query/script/syntax/rewrite.h"
#include "common/query/values.h"

enum { HEAP_MB = 256 };

// One program, which finds the natives in the global `internal` and whose value is the hooks (convert.h).
__asm__(".pushsection .rodata\nengine_library:\n"
        ".incbin \"common/query/script/library/standard.js\"\n"
        ".incbin \"common/query/script/library/helpers.js\"\n"
        ".incbin \"common/query/script/library/types.js\"\n"
        ".incbin \"common/query/script/library/calls.js\"\n"
        ".byte 0\n.popsection\n");
extern const char engine_library[] __attribute__((visibility("hidden")));

struct engine {
  duk_context *js;
  size_t bytes;        // of the heap
  bool exhausted;      // memory was refused during this call
  struct buf compiled; // the library
  bson_t setup, call;
};

// --- memory ---

static void release(void *ctx, void *p) {
  ((struct engine *)ctx)->bytes -= malloc_usable_size(p);
  free(p);
}

static void *resize(void *ctx, void *p, size_t size) {
  struct engine *e = ctx;
  if (!size) {
    release(e, p);
    return NULL;
  }
  size_t others = e->bytes - malloc_usable_size(p);
  void *moved = others + size <= (size_t)HEAP_MB << 20 ? realloc(p, size) : NULL;
  if (moved) e->bytes = others + malloc_usable_size(moved);
  e->exhausted |= !moved;
  return moved;
}

static void *allocate(void *ctx, size_t size) {
  return resize(ctx, NULL, size);
}

// --- natives ---

static duk_ret_t native_size(duk_context *js) {
  bson_value_t v = convert_value(js, 0);
  duk_push_uint(js, value_is_doc(&v) || value_is_array(&v) ? v.value.v_doc.data_len : 0);
  return 1;
}

static duk_ret_t native_copy(duk_context *js) {
  bson_value_t v = convert_value(js, 0);
  convert_push_finished(js, &v);
  return 1;
}

static duk_ret_t native_compare(duk_context *js) {
  bson_value_t a = convert_value(js, 0), b = convert_value(js, 1);
  int order = value_compare(&a, &b);
  duk_push_int(js, (order > 0) - (order < 0));
  return 1;
}

static duk_ret_t native_md5(duk_context *js) {
  enum { MD5_BYTES = 16 };
  duk_require_string(js, 0);
  bson_value_t v = convert_value(js, 0);
  if (!value_is_string(&v) ||
      !EVP_Digest(v.value.v_utf8.str, v.value.v_utf8.len, duk_push_fixed_buffer(js, MD5_BYTES), NULL, EVP_md5(), NULL))
    return DUK_RET_ERROR;
  duk_hex_encode(js, -1);
  return 1;
}

static duk_ret_t native_new_id(duk_context *js) {
  bson_oid_init(duk_push_fixed_buffer(js, sizeof(bson_oid_t)), NULL);
  duk_hex_encode(js, -1);
  return 1;
}

// {ms, zoned}, or nothing.
static duk_ret_t native_date(duk_context *js) {
  int64_t ms;
  bool zoned;
  if (!date_parse(duk_require_string(js, 0), &ms, &zoned)) return 0;
  duk_push_object(js);
  duk_push_number(js, (double)ms);
  duk_put_prop_literal(js, -2, "ms");
  duk_push_boolean(js, zoned);
  duk_put_prop_literal(js, -2, "zoned");
  return 1;
}

static duk_ret_t native_sleep(duk_context *js) {
  long ms = duk_require_uint(js, 0);
  (void)nanosleep(&(struct timespec){ms / 1000, ms % 1000 * 1000000}, NULL);
  return 0;
}

static duk_ret_t native_rewrite(duk_context *js) {
  size_t len;
  const char *source = duk_require_lstring(js, 0, &len);
  struct buf plain = {0};
  struct error err;
  if (!script_rewrite(source, len, &plain, &err)) return duk_syntax_error(js, "%s", err.message);
  duk_push_lstring(js, (const char *)plain.data, plain.len);
  buf_free(&plain);
  return 1;
}

static const duk_function_list_entry NATIVES[] = {
    {"size", native_size, 1},   {"copy", native_copy, 1},       {"compare", native_compare, 2},
    {"md5", native_md5, 1},     {"date", native_date, 1},       {"newId", native_new_id, 0},
    {"sleep", native_sleep, 1}, {"rewrite", native_rewrite, 1}, {NULL},
};

// --- calls ---

static void new_heap(struct engine *e) {
  if (e->js) duk_destroy_heap(e->js);
  duk_context *js = e->js = duk_create_heap(allocate, resize, release, e, NULL);
  if (!js) _exit(1);
  if (e->compiled.len) {
    memcpy(duk_push_fixed_buffer(js, e->compiled.len), e->compiled.data, e->compiled.len);
  } else {
    duk_compile_string(js, 0, engine_library);
    duk_dump_function(js);
    buf_add(&e->compiled, duk_get_buffer(js, -1, NULL), duk_get_length(js, -1));
  }
  duk_load_function(js);
  duk_push_object(js);
  duk_put_function_list(js, -1, NATIVES);
  duk_put_global_literal(js, "internal");
  duk_call(js, 0);
  convert_begin(js);
}

static void push_field(duk_context *js, const bson_t *doc, const char *name) {
  bson_value_t v = {.value_type = BSON_TYPE_UNDEFINED};
  (void)doc_value(doc, name, &v);
  convert_push(js, &v);
}

static void send_answer(const uint8_t *data, size_t len) {
  while (len) {
    ssize_t n = write(STDIN_FILENO, data, len);
    if (n <= 0) _exit(0);
    data += n;
    len -= (size_t)n;
  }
}

// Of the object at the top.
static duk_ret_t answer(duk_context *js) {
  bson_value_t v = convert_value(js, -1);
  if (!value_is_doc(&v)) return DUK_RET_TYPE_ERROR;
  send_answer(v.value.v_doc.data, v.value.v_doc.data_len);
  return 0;
}

static duk_ret_t answer_call(duk_context *js, void *ctx) {
  struct engine *e = ctx;
  convert_push_hook(js, "run");
  push_field(js, &e->call, "code");
  push_field(js, &e->call, "use");
  push_field(js, &e->call, "subject");
  push_field(js, &e->call, "args");
  push_field(js, &e->setup, "scope");
  duk_call(js, 5);
  return answer(js);
}

static duk_ret_t answer_thrown(duk_context *js, void *ctx) {
  convert_push_hook(js, "explain");
  duk_dup(js, -2);
  duk_call(js, 1);
  return answer(js);
}

static void serve(struct engine *e) {
  if (!e->js || doc_bool(&e->setup, "fresh", false)) new_heap(e);
  duk_set_top(e->js, 0);
  e->exhausted = false;
  if (duk_safe_call(e->js, answer_call, e, 0, 1) == DUK_EXEC_SUCCESS) return;
  if (!e->exhausted && duk_safe_call(e->js, answer_thrown, NULL, 1, 1) == DUK_EXEC_SUCCESS) return;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *failure = arena_bson(a);
  const char *why = e->exhausted ? arena_printf(a, "Out of memory: scripts have %d MB", HEAP_MB) : "uncaught exception";
  BSON_APPEND_UTF8(failure, "errmsg", why);
  send_answer(bson_get_data(failure), failure->len);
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

static void confine(void) {
  struct ucred daemon;
  socklen_t len = sizeof daemon;
  (void)prctl(PR_SET_NAME, ENGINE_NAME);
  (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
  // The daemon may have ended before that, and left an endless loop in the socket.
  if (getsockopt(STDIN_FILENO, SOL_SOCKET, SO_PEERCRED, &daemon, &len) != 0 || daemon.pid != getppid()) _exit(1);
  (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
}

void engine_main(void) {
  struct engine e = {0};
  struct buf setup = {0}, call = {0};
  confine();
  for (;;) {
    read_document(&setup, &e.setup);
    read_document(&call, &e.call);
    serve(&e);
  }
}
