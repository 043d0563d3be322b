#include "common/tools/live_view/files.h"

#include <string.h>

struct embedded_file {
  const char *path; // NULL ends the table
  const unsigned char *data;
  size_t len;
};

// The Makefile writes the table into the file that PAGE_TABLE names. Editors and linters parse this file without it.
#ifdef PAGE_TABLE
#include PAGE_TABLE
#else
extern const struct embedded_file embedded_page[];
#endif

static const char *type_of(const char *path) {
  const char *extension = strrchr(path, '.');
  if (!strcmp(extension, ".html")) return "text/html; charset=utf-8";
  return !strcmp(extension, ".css") ? "text/css; charset=utf-8" : "text/javascript; charset=utf-8";
}

bool page_file_find(const char *path, struct page_file *file) {
  for (const struct embedded_file *entry = embedded_page; entry->path; entry++) {
    if (strcmp(entry->path, path) != 0) continue;
    *file = (struct page_file){.type = type_of(path), .data = (const char *)entry->data, .len = entry->len};
    return true;
  }
  return false;
}
