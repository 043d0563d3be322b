// The commands that describe a daemon's process. See process_commands.h.
#include "common/service/process_commands.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <uv.h>

#include "common/base/clock.h"
#include "common/base/compute.h"
#include "common/base/log.h"
#include "common/base/log_recent.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/realistic.h"
#include "common/net/server/connection.h"
#include "common/service/daemon.h"
#include "common/net/security/security.h"
#include "common/service/faults/faults.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/request_log.h"
#include "common/service/quiesce_mode.h"

// --- the log ---

struct lines {
  bson_t *array;
  uint32_t n;
};

static void append_line(void *ctx, const char *line, size_t len) {
  struct lines *l = ctx;
  char text[16];
  const char *key;
  size_t key_len = bson_uint32_to_string(l->n++, &key, text, sizeof text);
  if (bson_utf8_validate(line, len, false)) bson_append_utf8(l->array, key, (int)key_len, line, (int)len);
}

static void append_names(bson_t *reply) {
  BCON_APPEND(reply, "names", "[", "global", "startupWarnings", "]");
}

[[nodiscard]] static bool get_log_run(struct request *r, bson_t *reply, struct error *err) {
  const char *name;
  if (!request_required_str(r, r->name, &name, err)) return false;
  if (!strcmp(name, "*")) {
    append_names(reply);
    return true;
  }
  bool global = !strcmp(name, "global");
  if (!global && strcmp(name, "startupWarnings") != 0)
    return error_set(err, ERR_OperationFailed, "no RamLog named: %s", name);
  bson_t array = BSON_INITIALIZER;
  struct lines l = {.array = &array};
  int64_t written = global ? log_recent(append_line, &l) : log_startup_warnings(append_line, &l);
  BSON_APPEND_INT32(reply, "totalLinesWritten", (int32_t)(written < INT32_MAX ? written : INT32_MAX));
  BSON_APPEND_ARRAY(reply, "log", &array);
  bson_destroy(&array);
  return true;
}

void process_status_append(const char *host, const char *program, int64_t up_ms, bson_t *reply) {
  long size = 0, resident = 0, pages_per_mb = (1 << 20) / sysconf(_SC_PAGESIZE);
  FILE *f = fopen("/proc/self/statm", "re");
  if (f) {
    if (fscanf(f, "%ld %ld", &size, &resident) != 2) size = resident = 0;
    fclose(f);
  }
  BSON_APPEND_UTF8(reply, "host", host);
  BSON_APPEND_UTF8(reply, "version", shardlet_version);
  BSON_APPEND_UTF8(reply, "process", program);
  BSON_APPEND_INT64(reply, "pid", getpid());
  BSON_APPEND_DOUBLE(reply, "uptime", (double)(up_ms / 1000));
  BSON_APPEND_INT64(reply, "uptimeMillis", up_ms);
  BSON_APPEND_INT64(reply, "uptimeEstimate", up_ms / 1000);
  BSON_APPEND_DATE_TIME(reply, "localTime", clock_wall_ms());
  BCON_APPEND(reply, "mem", "{", "bits", BCON_INT32(64), "resident", BCON_INT32((int32_t)(resident / pages_per_mb)),
              "virtual", BCON_INT32((int32_t)(size / pages_per_mb)), "supported", BCON_BOOL(true), "}");
}

void network_status_append(const struct server *s, bson_t *reply) {
  struct server_traffic t = server_traffic(s);
  bson_t *doc = DOC_BEGIN(reply, "network");
  BSON_APPEND_INT64(doc, "bytesIn", t.bytes_in);
  BSON_APPEND_INT64(doc, "bytesOut", t.bytes_out);
  BSON_APPEND_INT64(doc, "physicalBytesIn", t.bytes_in);
  BSON_APPEND_INT64(doc, "physicalBytesOut", t.bytes_out);
  BSON_APPEND_INT64(doc, "numSlowDNSOperations", 0);
  BSON_APPEND_INT64(doc, "numSlowSSLOperations", 0);
  BSON_APPEND_INT64(doc, "numRequests", t.requests);
  buffers_status(&s->buffers, doc);
  bson_append_document_end(reply, doc);
}

// --- the process ---

[[nodiscard]] static bool ping_run(struct request *r, bson_t *reply, struct error *err) {
  return true;
}

// Appends the version as an array, such as [8, 0, 32, 0] for "8.0.32".
static void append_version_array(bson_t *reply) {
  int parts[3] = {0};
  (void)sscanf(shardlet_version, "%d.%d.%d", &parts[0], &parts[1], &parts[2]);
  BCON_APPEND(reply, "versionArray", "[", BCON_INT32(parts[0]), BCON_INT32(parts[1]), BCON_INT32(parts[2]),
              BCON_INT32(0), "]");
}

[[nodiscard]] static bool build_info_run(struct request *r, bson_t *reply, struct error *err) {
  bson_t *modules = arena_bson(r->op->arena);
  BSON_APPEND_UTF8(reply, "version", shardlet_version);
  BSON_APPEND_UTF8(reply, "gitVersion", shardlet_own_version);
  BSON_APPEND_ARRAY(reply, "modules", modules);
  BSON_APPEND_UTF8(reply, "allocator", "system");
  BSON_APPEND_UTF8(reply, "javascriptEngine", "quickjs");
  BSON_APPEND_UTF8(reply, "sysInfo", "deprecated");
  append_version_array(reply);
  BCON_APPEND(reply, "buildEnvironment", "{", "cc", BCON_UTF8(shardlet_compiler), "}");
  BSON_APPEND_INT32(reply, "bits", 64);
  BSON_APPEND_BOOL(reply, "debug", false);
  BSON_APPEND_INT32(reply, "maxBsonObjectSize", DOC_MAX_BYTES);
  BCON_APPEND(reply, "storageEngines", "[", "sqlite", "]");
  BCON_APPEND(reply, "shardlet", "{", "name", "shardlet", "version", BCON_UTF8(shardlet_own_version), "}");
  return true;
}

// Finds the first line of a system file that begins with `key`, and returns its value without separators or quotes.
// Returns "" if there is no such line.
static const char *system_fact(struct arena *a, const char *path, const char *key) {
  FILE *f = fopen(path, "re");
  char line[256];
  bool found = false;
  while (f && !found && fgets(line, sizeof line, f)) found = !strncmp(line, key, strlen(key));
  if (f) (void)fclose(f);
  if (!found) return "";
  char *value = line + strlen(key);
  value += strspn(value, " \t:\"");
  value[strcspn(value, "\"\n")] = 0;
  return bson_utf8_validate(value, strlen(value), false) ? arena_strdup(a, value) : "";
}

static void append_system(const struct utsname *u, bson_t *reply) {
  uint64_t memory = uv_get_total_memory(), limit = memory_of_process();
  bson_t *child = DOC_BEGIN(reply, "system");
  BSON_APPEND_DATE_TIME(child, "currentTime", clock_wall_ms());
  BSON_APPEND_UTF8(child, "hostname", u->nodename);
  BSON_APPEND_INT32(child, "cpuAddrSize", 64);
  BSON_APPEND_INT64(child, "memSizeMB", (int64_t)(memory >> 20));
  BSON_APPEND_INT64(child, "memLimitMB", (int64_t)(limit >> 20));
  BSON_APPEND_INT32(child, "numCores", (int32_t)sysconf(_SC_NPROCESSORS_ONLN));
  BSON_APPEND_INT32(child, "numCoresAvailableToProcess", (int32_t)compute_allowed_processors());
  BSON_APPEND_UTF8(child, "cpuArch", u->machine);
  BSON_APPEND_BOOL(child, "numaEnabled", false);
  bson_append_document_end(reply, child);
}

[[nodiscard]] static bool host_info_run(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct utsname u = {0};
  (void)uname(&u);
  append_system(&u, reply);
  bson_t child;
  BCON_APPEND(reply, "os", "{", "type", BCON_UTF8(u.sysname), "name",
              BCON_UTF8(system_fact(a, "/etc/os-release", "NAME=")), "version",
              BCON_UTF8(system_fact(a, "/etc/os-release", "VERSION_ID=")), "}");
  BSON_APPEND_DOCUMENT_BEGIN(reply, "extra", &child);
  BSON_APPEND_UTF8(&child, "versionString", arena_printf(a, "%s version %s %s", u.sysname, u.release, u.version));
  BSON_APPEND_UTF8(&child, "kernelVersion", u.release);
  BSON_APPEND_UTF8(&child, "cpuString", system_fact(a, "/proc/cpuinfo", "model name"));
  BSON_APPEND_UTF8(&child, "cpuFrequencyMHz", system_fact(a, "/proc/cpuinfo", "cpu MHz"));
  BSON_APPEND_INT64(&child, "pageSize", sysconf(_SC_PAGESIZE));
  doc_append_num(&child, "numPages", sysconf(_SC_PHYS_PAGES));
  doc_append_num(&child, "maxOpenFiles", sysconf(_SC_OPEN_MAX));
  bson_append_document_end(reply, &child);
  return true;
}

[[nodiscard]] static bool whats_my_uri_run(struct request *r, bson_t *reply, struct error *err) {
  BSON_APPEND_UTF8(reply, "you", r->conn ? connection_remote(r->conn) : "");
  return true;
}

// Reads argv from /proc/self/cmdline, in which each argument ends with a zero byte.
void command_line_append(const struct options *o, const char *role, bson_t *reply) {
  FILE *f = fopen("/proc/self/cmdline", "re");
  char *word = NULL;
  size_t cap = 0;
  struct bson_array argv = BSON_ARRAY_BEGIN(reply, "argv");
  while (f && getdelim(&word, &cap, 0, f) > 0) {
    const char *key = bson_array_next_key(&argv);
    if (bson_utf8_validate(word, strlen(word), false)) bson_append_utf8(argv.bson, key, -1, word, -1);
  }
  bson_array_end(reply, &argv);
  bson_t *parsed = DOC_BEGIN(reply, "parsed");
  options_describe(o, parsed);
  if (role && !doc_has(parsed, "sharding")) BCON_APPEND(parsed, "sharding", "{", "clusterRole", BCON_UTF8(role), "}");
  bson_append_document_end(reply, parsed);
  free(word);
  if (f) (void)fclose(f);
}

// A client on Docker's host arrives from the gateway, so it may stop a daemon as it may inject any other fault.
[[nodiscard]] static bool shutdown_run(struct request *r, bson_t *reply, struct error *err) {
  if (!loop_security(r->op->loop)->access_control && !faults_are_allowed() &&
      !client_is_local(r, &(struct sockaddr_storage){0}))
    return error_set(err, ERR_Unauthorized,
                     "shutdown must come from localhost, because access control and faults are turned off");
  if (realistic_failures) return quiesce_mode_shutdown_command(r, err);
  daemon_shutdown(r->op->loop);
  return true;
}

[[nodiscard]] static bool log_rotate_run(struct request *r, bson_t *reply, struct error *err) {
  log_reopen();
  return true;
}

struct rotation {
  struct tls *tls;
  struct error *err;
  bool ok;
};

static void rotate(void *arg) {
  struct rotation *x = arg;
  x->ok = tls_rotate(x->tls, x->err);
  OPENSSL_thread_stop(); // Free OpenSSL's state for this thread now, because the pool's threads outlive the library.
}

[[nodiscard]] static bool rotate_certificates_run(struct request *r, bson_t *reply, struct error *err) {
  struct rotation x = {loop_security(r->op->loop)->tls, err};
  if (!x.tls) return true; // MongoDB also succeeds if TLS is off
  op_run_in_pool(r->op, rotate, &x);
  if (x.ok)
    log_info("NETWORK", "Certificate rotation completed successfully", "message:s", doc_str(r->body, "message", NULL));
  return x.ok || error_prefix(err, "The certificates stay as they were");
}

[[nodiscard]] static bool requests_run(struct request *r, bson_t *reply, struct error *err) {
  request_log_reply(r->op->loop, r->body, reply);
  return true;
}

const struct command process_commands[] = {
    {"ping", NULL, CMD_ANY_STATE | CMD_READ, ping_run, "Tests whether the server responds."},
    {"buildInfo", "buildinfo", CMD_ANY_STATE | CMD_READ | CMD_OP_QUERY, build_info_run,
     "Returns the version and build information."},
    {"hostInfo", NULL, CMD_ANY_STATE | CMD_READ, host_info_run, "Returns information about the host."},
    {"getLog", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, get_log_run, "Returns recent lines of the server log."},
    {"shardletRequests", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_READ, requests_run,
     "Returns the records of the requests that have waited or failed."},
    {"logRotate", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, log_rotate_run, "Reopens the file of the server log."},
    {"rotateCertificates", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, rotate_certificates_run,
     "Reloads the TLS certificates."},
    {"whatsmyuri", NULL, CMD_ANY_STATE | CMD_READ, whats_my_uri_run,
     "Returns the client's address as the server sees it."},
    {"shutdown", NULL, CMD_ADMIN_ONLY | CMD_ANY_STATE, shutdown_run, "Shuts down this process."},
    {0},
};
