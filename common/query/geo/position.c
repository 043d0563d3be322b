// Reads pairs of coordinates. See geometry.h.
#include <math.h>

#include "common/query/geo/geometry.h"
#include "common/query/values.h"

bool position_on_earth(struct lnglat p) {
  return fabs(p.lng) <= 180 && fabs(p.lat) <= 90;
}

bool position_of(const bson_value_t *v, struct lnglat *out) {
  bson_iter_t it;
  if ((!value_is_doc(v) && !value_is_array(v)) || !value_iter(v, &it) || !bson_iter_next(&it) || !iter_is_number(&it))
    return false;
  out->lng = value_double(bson_iter_value(&it));
  if (!bson_iter_next(&it) || !iter_is_number(&it)) return false;
  out->lat = value_double(bson_iter_value(&it));
  return isfinite(out->lng) && isfinite(out->lat);
}
