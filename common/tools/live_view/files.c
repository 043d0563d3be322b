#include "common/tools/live_view/files.h"

#include <stdint.h>
#include <string.h>

// The Makefile defines PAGE_FILES as one EMBED("NAME") for each file. An entry consists of the path, a zero byte, the
// length and the data. An empty path ends the list.
#define EMBED(name) ".asciz \"/" name "\"\n.long 2f - 1f\n1: .incbin \"common/tools/live_view/page/" name "\"\n2:\n"
__asm__(".section .rodata\nembedded_page:\n" PAGE_FILES ".byte 0\n.text\n");
extern const char embedded_page[] __attribute__((visibility("hidden")));

static const char *type_of(const char *path) {
  const char *extension = strrchr(path, '.');
  if (!strcmp(extension, ".html")) return "text/html; charset=utf-8";
  return !strcmp(extension, ".css") ? "text/css; charset=utf-8" : "text/javascript; charset=utf-8";
}

bool page_file_find(const char *path, struct page_file *file) {
  for (const char *entry = embedded_page; *entry;) {
    uint32_t len;
    const char *data = entry + strlen(entry) + 1 + sizeof len;
    memcpy(&len, data - sizeof len, sizeof len);
    if (!strcmp(entry, path)) {
      *file = (struct page_file){.type = type_of(path), .data = data, .len = len};
      return true;
    }
    entry = data + len;
  }
  return false;
}
