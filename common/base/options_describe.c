// Describes the options for getCmdLineOpts, with the keys and types of MongoDB's configuration file.
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/options_internal.h"

enum { MAX_KEY_PARTS = 12 };

// MongoDB reports these options of the command line under a key that is not their own in the table of options.
static const struct {
  const char *option, *key;
  const char *if_true, *if_false; // the values that a flag stands for; NULL keeps the given text
} equivalents[] = {
    {"auth", "security.authorization", "enabled", "disabled"},
    {"noauth", "security.authorization", "disabled", "enabled"},
    {"noscripting", "security.javascriptEnabled", "false", "true"},
    {"nounixsocket", "net.unixDomainSocket.enabled", "false", "true"},
    {"noobjcheck", "net.wireObjectCheck", "false", "true"},
    {"bind_ip_all", "net.bindIp", "*"},
    {"shardsvr", "sharding.clusterRole", "shardsvr"},
    {"configsvr", "sharding.clusterRole", "configsvr"},
    {"replSet", "replication.replSet"},
    {"profile", "operationProfiling.mode"},
    {"notablescan", "notablescan"},
    {"cpu", "cpu"},
    {"zstdDefaultCompressionLevel", "storage.wiredTiger.engineConfig.zstdCompressionLevel"},
    {"wiredTigerJournalCompressor", "storage.wiredTiger.engineConfig.journalCompressor"},
    {"wiredTigerDirectoryForIndexes", "storage.wiredTiger.engineConfig.directoryForIndexes"},
    {"wiredTigerStatisticsLogDelaySecs", "storage.wiredTiger.engineConfig.statisticsLogDelaySecs"},
    {"wiredTigerEngineConfigString", "storage.wiredTiger.engineConfig.configString"},
    {"wiredTigerCollectionBlockCompressor", "storage.wiredTiger.collectionConfig.blockCompressor"},
    {"wiredTigerCollectionConfigString", "storage.wiredTiger.collectionConfig.configString"},
    {"wiredTigerIndexPrefixCompression", "storage.wiredTiger.indexConfig.prefixCompression"},
    {"wiredTigerIndexConfigString", "storage.wiredTiger.indexConfig.configString"},
};

// The types of the settings that the table of options keeps as strings. The first matching pattern applies.
static const struct {
  const char *keys;
  bson_type_t type;
} types[] = {
    {"setParameter.*", BSON_TYPE_UTF8},
    {"*.@(javascriptEnabled|enableLocalhostAuthBypass|enabled|enableMajorityReadConcern)", BSON_TYPE_BOOL},
    {"*.@(wireObjectCheck|directoryForIndexes|prefixCompression)", BSON_TYPE_BOOL},
    {"*.@(cacheSizeGB|cacheSizePct|slowOpSampleRate|oplogMinRetentionHours|syncPeriodSecs)", BSON_TYPE_DOUBLE},
    {"*.maxCacheOverflowFileSizeGB", BSON_TYPE_DOUBLE},
    {"*.@(verbosity|listenBacklog|filePermissions|reservedAdminThreads|localPingThresholdMs)", BSON_TYPE_INT32},
    {"*.@(commitIntervalMs|zstdCompressionLevel|statisticsLogDelaySecs)", BSON_TYPE_INT32},
    {"net.maxIncomingConnectionsOverride", BSON_TYPE_ARRAY},
};

struct described {
  const char *key, *text;
  bson_type_t type;
};

struct description {
  struct arena *arena;
  struct described *all; // in the order in which they were given
  size_t n, cap;
};

static bool is_utf8(const char *text) {
  return bson_utf8_validate(text, strlen(text), false);
}

static void add_setting(struct description *d, const char *key, const char *text, bson_type_t type) {
  if (strcasestr(key, "password") || !is_utf8(key) || !is_utf8(text)) return;
  for (size_t i = sizeof types / sizeof *types; i--;)
    if (!fnmatch(types[i].keys, key, FNM_EXTMATCH)) type = types[i].type;
  ARENA_PUSH(d->arena, d->all, d->n, d->cap, (struct described){key, text, type});
}

static void add_equivalent(struct description *d, const struct option *opt, const char *text) {
  static const char *const profiling_modes[] = {"off", "slowOp", "all"};
  for (size_t i = 0; i < sizeof equivalents / sizeof *equivalents; i++) {
    if (strcmp(equivalents[i].option, opt->name) != 0) continue;
    bool translates = equivalents[i].if_true != NULL;
    if (translates) text = !strcmp(text, "true") ? equivalents[i].if_true : equivalents[i].if_false;
    if (!strcmp(opt->name, "profile")) text = profiling_modes[strtoul(text, NULL, 0) % 3];
    if (text)
      add_setting(d, equivalents[i].key, text,
                  opt->type == OPTION_FLAG && !translates ? BSON_TYPE_BOOL : BSON_TYPE_UTF8);
  }
}

static void add_value(struct description *d, const struct options *o, const struct value *v) {
  const struct option *opt = option_lookup(o->table, v->name, strlen(v->name));
  if (!opt || strcasestr(opt->name, "password")) return;
  if (!v->key || (opt->yaml && strcmp(v->key, opt->yaml) != 0)) add_equivalent(d, opt, v->text);
  if (!opt->yaml) return;
  if (opt->type == OPTION_LIST) {
    const char *equals = strchr(v->text, '=');
    int section = (int)(strlen(opt->yaml) - (strchr(opt->yaml, '*') ? strlen(".*") : 0));
    if (equals && !v->is_derived)
      add_setting(d, arena_printf(d->arena, "%.*s.%.*s", section, opt->yaml, (int)(equals - v->text), v->text),
                  equals + 1, BSON_TYPE_UTF8);
  } else if (opt->type == OPTION_INT || opt->type == OPTION_LEVEL) {
    add_setting(d, opt->yaml, arena_printf(d->arena, "%ld", options_int(o, v->name, 0)), BSON_TYPE_INT32);
  } else {
    add_setting(d, opt->yaml, v->text, opt->type == OPTION_FLAG ? BSON_TYPE_BOOL : BSON_TYPE_UTF8);
  }
}

// An ignored option is not validated, so a value that does not have its type remains a string.
static void append_scalar(const struct described *x, const char *name, bson_t *out) {
  char *int_end, *double_end;
  long integer = strtol(x->text, &int_end, 0);
  double number = strtod(x->text, &double_end);
  const char *boolean = option_boolean_text(x->text);
  if (x->type == BSON_TYPE_BOOL && (!strcmp(boolean, "true") || !strcmp(boolean, "false")))
    BSON_APPEND_BOOL(out, name, *boolean == 't');
  else if (x->type == BSON_TYPE_INT32 && *x->text && !*int_end && integer == (int32_t)integer)
    BSON_APPEND_INT32(out, name, (int32_t)integer);
  else if (x->type == BSON_TYPE_DOUBLE && *x->text && !*double_end)
    BSON_APPEND_DOUBLE(out, name, number);
  else
    BSON_APPEND_UTF8(out, name, x->text);
}

// Appends the last value of the key, or all of them if it is an array.
static void append_setting(const struct description *d, const struct described *first, const char *name, bson_t *out) {
  const struct described *last = first;
  bson_t *elements = arena_bson(d->arena);
  size_t n = 0;
  for (const struct described *x = first; x < d->all + d->n; x++) {
    if (strcmp(x->key, first->key) != 0) continue;
    last = x;
    const char *index = arena_printf(d->arena, "%zu", n++);
    BSON_APPEND_UTF8(elements, index, x->text);
  }
  if (first->type == BSON_TYPE_ARRAY)
    BSON_APPEND_ARRAY(out, name, elements);
  else
    append_scalar(last, name, out);
}

// Appends the settings whose keys begin with the first `len` bytes of `section`.
static void append_section(const struct description *d, const char *section, size_t len, int depth, bson_t *out) {
  bool is_flat = depth == MAX_KEY_PARTS || (len && !strncmp(section, "setParameter.", len));
  for (const struct described *x = d->all; x < d->all + d->n; x++) {
    if (strncmp(x->key, section, len) != 0) continue;
    const char *name = x->key + len;
    int n = (int)strcspn(name, is_flat ? "" : ".");
    bson_iter_t it;
    bson_t part;
    if (bson_iter_init_find_w_len(&it, out, name, n)) continue;
    if (name[n]) {
      bson_append_document_begin(out, name, n, &part);
      append_section(d, x->key, len + (size_t)n + 1, depth + 1, &part);
      bson_append_document_end(out, &part);
    } else {
      append_setting(d, x, name, out);
    }
  }
}

void options_describe(const struct options *o, bson_t *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct description d = {.arena = a};
  const char *file = options_string(o, "config", NULL);
  if (file) add_setting(&d, "config", file, BSON_TYPE_UTF8);
  for (const struct value *v = o->first; v; v = v->next) add_value(&d, o, v);
  if (d.n) append_section(&d, "", 0, 0, out);
}
