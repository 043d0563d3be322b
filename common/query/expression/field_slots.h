// Finds the fields of several expressions in one walk over a document, instead of one walk for each reference.
//
// Each field path has a slot. The walk advances only as far as the expressions need, and it fills the slots of the
// fields that it passes. A path that leads through an array is evaluated in the plain way. No function here yields.
#ifndef SHARDLET_QUERY_FIELD_SLOTS_H
#define SHARDLET_QUERY_FIELD_SLOTS_H

#include "common/query/expression/expression.h"

struct field_slots;

// Makes the expressions read their field paths from slots, which live in `a`. Returns NULL and changes nothing if the
// expressions have too few references to gain from that.
struct field_slots *field_slots_new(struct arena *a, struct expression *const *expressions, size_t n);
// Selects the document of the next evaluations. Call it again when that document is replaced, even at the same address.
// An evaluation on another document takes the plain way.
void field_slots_select(struct field_slots *s, const bson_t *doc);
// Returns the value of an expression that is a constant or a path with a slot, and NULL if it needs an evaluation. The
// value is valid until the next selection.
const bson_value_t *field_slots_value(const struct expression *e, const bson_t *doc);

#endif
