// Reads time zone files, and converts instants with every file that is accepted.
#include "common/base/buf.h"
#include "common/query/zones.h"
#include "tests/fuzz/input_file.h"

static void read_zone(const uint8_t *data, size_t size) {
  static const int64_t instants[] = {INT64_MIN, -1, 0, 1711846800000, 1730000000000, 253402300800000, INT64_MAX};
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct date_zone zone = {.rules = zone_rules_read(a, input_file(data, size))};
  for (size_t i = 0; zone.rules && i < sizeof instants / sizeof *instants; i++)
    (void)date_from_local(&zone, date_to_local(&zone, instants[i]));
}

// Appends a header that announces `changes` changes and one type of local time.
static void add_header(struct buf *file, uint8_t changes) {
  const uint8_t header[44] = {'T', 'Z', 'i', 'f', '2', [35] = changes, [39] = 1};
  buf_add(file, header, sizeof header);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  read_zone(data, size);
  if (!size) return 0;
  // The input follows valid headers, so that it reaches the changes and the rule at the end of the file.
  struct buf file __attribute__((cleanup(buf_cleanup))) = {0};
  add_header(&file, 0);
  buf_add(&file, (const uint8_t[6]){0}, 6);
  add_header(&file, data[0] % 4);
  buf_add(&file, data + 1, size - 1);
  buf_add_byte(&file, '\n');
  read_zone(file.data, file.len);
  return 0;
}
