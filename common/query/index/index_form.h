// Which keys a document has in an index, by the index's spec, which is read once.
//
// Everybody who needs an index's keys (the files, snapshots, the checks of unique ones, builds) asks here. A type of
// index is a `struct index_type` in the table of index_form.c; how a filter is answered by one is for match/bounds.h.
#ifndef SHARDLET_QUERY_INDEX_FORM_H
#define SHARDLET_QUERY_INDEX_FORM_H

#include "common/bson/index_keys.h"
#include "common/query/match/match.h"

struct index_form {
  const bson_t *pattern;
  const struct index_type *type;
  const struct collation *collation;       // NULL = simple
  const struct match *partial;             // NULL = every document
  const struct regex_filter *regex_filter; // NULL unless `partial` can take long (regex_filter.h)
  bool sparse;
  bool plain;          // index_form_is_of_values(), and no path names a position in an array
  size_t n_fields;     // of `pattern`
  const char *summary; // index_summary()
  const void *state;   // the type's own
};

struct index_type {
  const char *name;           // as the key pattern says it: {a: "hashed"}; "": fields with directions alone
  const char *const *options; // of its specs, besides those that all may have; ends with NULL; NULL = none
  // The key pattern as it is kept. NULL: as the client wrote it.
  const bson_t *(*stored_key)(struct arena *a, const bson_t *key, struct error *err);
  // Checks what a client wrote, and appends the type's options to `made`, defaults too. NULL: there are none.
  bool (*complete)(struct arena *a, const bson_t *spec, bson_t *made, struct error *err);
  // Reads into form->state what the keys depend on besides the pattern. NULL: nothing.
  bool (*open)(struct arena *a, const bson_t *spec, struct index_form *form, struct error *err);
  // The document's keys, sorted and each once (index_keys_sort()). all_missing: a sparse index leaves it out.
  // This function and takes() also run on compute threads, so they must not modify the form or any static data.
  bool (*keys)(struct arena *a, const struct index_form *form, const bson_t *doc, struct index_keys *out,
               struct error *err);
  // Whether it takes a new version of a document (index_takes()); keys() has to do with what was stored before it was
  // asked. NULL: whatever has keys.
  bool (*takes)(const bson_t *pattern, const bson_t *doc, struct error *err);
  bool takes_long; // ... to say that of a large document
  // Returns true if two versions of a document are certain to have the same keys. NULL if the type cannot tell.
  bool (*untouched)(const struct index_form *form, const bson_t *before, const bson_t *after);
  // Returns a text that changes whenever a library makes other keys. NULL if the keys depend on no library.
  const char *(*key_version)(void);
};

// The type of a key pattern; NULL: there is no such, *word names it.
const struct index_type *index_type_of(const bson_t *pattern, const char **word);
const struct index_type *index_type_named(const char *word);
// "IXSCAN { a: 1 }", as logs name a scan of it.
const char *index_summary(struct arena *a, const bson_t *pattern);

// false: something in the spec cannot be read. The form does without it then and can be used: a member that applies
// what its primary has checked goes on.
bool index_form_read(struct arena *a, const bson_t *spec, struct index_form *out, struct error *err);

// Computes the keys of a document. There are none if a partial or sparse index omits it. Fails with one of the codes of
// index_form_refuses_with(). If the form has a `regex_filter`, the caller should have decided the document ahead.
bool index_form_keys(struct arena *a, const struct index_form *f, const bson_t *doc, struct index_keys *out,
                     struct error *err);
// Works like index_form_keys() with the lower limit *allowance, and subtracts the size of the keys from it. A single key
// of an ordinary index does not count. out->bytes has no meaning afterwards.
bool index_form_keys_within(struct arena *a, const struct index_form *f, const bson_t *doc, size_t *allowance,
                            struct index_keys *out, struct error *err);
// Works like index_form_keys(), but ignores the partial filter and reports no error. `most_bytes` limits the keys like
// the allowance of index_form_keys_within(). If they exceed it, out->bytes is above INDEX_KEYS_MAX_BYTES.
bool index_form_unfiltered_keys(struct arena *a, const struct index_form *f, const bson_t *doc, size_t most_bytes,
                                struct index_keys *out);
// Returns true if several threads may compute keys and call index_form_takes() with this form at the same time.
bool index_form_is_thread_safe(const struct index_form *f);
// Makes the keys of a document that a ready index already has. INDEX_KEYS_MAX_BYTES does not apply, because the
// document was either checked when it was written, or stored by a version without that limit.
bool index_form_stored_keys(struct arena *a, const struct index_form *f, const bson_t *doc, struct index_keys *out,
                            struct error *err);
// Reports cheaply whether the keys of a document can exceed INDEX_KEYS_MAX_BYTES.
bool index_form_may_exceed_limit(const struct index_form *f, const bson_t *doc);
// Returns false if the keys of the document can certainly be computed, and index_form_takes() accepts it. This is cheaper
// than computing them.
bool index_form_may_refuse(const struct index_form *f, const bson_t *doc);
// Returns the versions of the libraries that make the keys, or "". An index is rebuilt if this text changes.
const char *index_form_key_version(struct arena *a, const struct index_form *f);
// Whether two versions of a document are sure to have the same keys, as after most updates: cheaper than making them.
bool index_form_untouched(const struct index_form *f, const bson_t *before, const bson_t *after);
// Whether its keys are the values of the pattern's fields, in its order: those of geo and wildcard indexes are not.
bool index_form_is_of_values(const struct index_form *f);
// Whether a code is what the two functions around this say of a document, and nothing else's.
bool index_form_refuses_with(int32_t code);
bool index_form_takes(const struct index_form *f, const bson_t *doc, struct error *err);

#endif
