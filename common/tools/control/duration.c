#include "common/tools/control/duration.h"

#include <stdlib.h>
#include <string.h>

#include "common/service/faults/faults.h"

bool duration_parse(const char *text, int64_t *ms, struct error *err) {
  char *unit;
  double number = strtod(text, &unit);
  double scale = !strcmp(unit, "ms") ? 1 : !strcmp(unit, "s") ? 1000 : !strcmp(unit, "m") ? 60000 : 0;
  bool valid = unit != text && (scale > 0 || (!*unit && number == 0));
  if (!valid || !(number >= 0 && number * scale <= FAULT_MAX_MS))
    return error_set(err, ERR_BadValue, "'%s' is not a duration from 0 to 60m. Examples are 200ms, 5s and 0.", text);
  *ms = (int64_t)(number * scale + 0.5);
  return true;
}

const char *duration_text(struct arena *a, int64_t ms) {
  return ms < 1000 ? arena_printf(a, "%lld ms", (long long)ms) : arena_printf(a, "%.1f s", (double)ms / 1000);
}
