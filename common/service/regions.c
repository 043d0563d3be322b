#include "common/service/regions.h"

#include <string.h>

#include "common/bson/doc_array.h"

enum { MAX_NAME_BYTES = 32 };

const char *regions_option;
static char *own;

bool region_check_name(const char *name, struct error *err) {
  static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-";
  size_t len = strlen(name);
  return (len && len <= MAX_NAME_BYTES && strspn(name, allowed) == len && *name != '-') ||
         error_set(
             err, ERR_BadValue,
             "'%s' cannot name a region. A name has 1 to %d letters, digits, '_' or '-', and does not start with '-'.",
             name, MAX_NAME_BYTES);
}

bool regions_check_names(struct arena *a, const char *list, struct error *err) {
  for (char *rest = arena_strdup(a, list); rest;) {
    const char *name = strsep(&rest, ",");
    if (!region_check_name(name, err)) return false;
    if (rest && strstr(arena_printf(a, ",%s,", rest), arena_printf(a, ",%s,", name)))
      return error_set(err, ERR_BadValue, "The region %s is listed twice. List each region once.", name);
  }
  return true;
}

static size_t count_regions(const char *list) {
  size_t n = 1;
  while (*list) n += *list++ == ',';
  return n;
}

bool regions_check_size(const char *list, size_t members, struct error *err) {
  return count_regions(list) <= members ||
         error_set(err, ERR_BadValue,
                   "There are %zu regions, but a replica set has only %zu %s. Each region needs one.",
                   count_regions(list), members, members == 1 ? "member" : "members");
}

const char *regions_deal(struct arena *a, const char *list, size_t position) {
  if (!list) return nullptr;
  for (size_t skipped = position % count_regions(list); skipped; skipped--) list += strcspn(list, ",") + 1;
  return arena_strndup(a, list, strcspn(list, ","));
}

static bool is_same(const char *a, const char *b) {
  return a && b ? !strcmp(a, b) : a == b;
}

const char *regions_deal_again(struct arena *a, const char *former, const char *list, size_t position,
                               const char *current) {
  const char *dealt = regions_deal(a, list, position);
  return is_same(current, regions_deal(a, former, position)) && !is_same(current, dealt) ? dealt : nullptr;
}

const char *region_of_member(const bson_t *member) {
  bson_t tags;
  return doc_doc(member, "tags", &tags) ? doc_str(&tags, REGION_FIELD, nullptr) : nullptr;
}

const char *region_in_config(const bson_t *config, const char *host) {
  bson_t member;
  return config && array_find_doc(config, "members", "host", host, &member) ? region_of_member(&member) : nullptr;
}

void own_region_set(const char *region) {
  bson_free(own);
  own = bson_strdup(region);
}

const char *own_region(void) {
  return own;
}
