// Computes the keys that a document has in an index. A struct index_form is the index's specification in parsed form.
//
// All code that needs index keys uses these functions: range files, snapshots, unique checks and index builds. Each
// type of index is a `struct index_type` in the table of index_form.c. match/bounds.h determines how an index answers a
// filter.
#ifndef SHARDLET_QUERY_INDEX_FORM_H
#define SHARDLET_QUERY_INDEX_FORM_H

#include "common/bson/index_keys.h"
#include "common/query/match/match.h"

struct index_form {
  const bson_t *pattern;
  const struct index_type *type;
  const struct collation *collation;       // NULL = simple
  const struct match *partial;             // the partial filter, or NULL if the index covers every document
  const struct regex_filter *regex_filter; // NULL unless `partial` can take long (regex_filter.h)
  bool sparse;
  bool plain;          // index_form_is_of_values(), and no path names a position in an array
  size_t n_fields;     // the number of fields in `pattern`
  const char *summary; // index_summary()
  const void *state;   // private data of the index type
};

struct index_type {
  const char *name; // as in a key pattern such as {a: "hashed"}; "" for an ordinary index
  // The options that this type accepts besides the common ones. The list ends with NULL, and it may be NULL itself.
  const char *const *options;
  // Returns the key pattern in its stored form. If this hook is NULL, the client's pattern is stored unchanged.
  const bson_t *(*stored_key)(struct arena *a, const bson_t *key, struct error *err);
  // Validates the client's specification, and appends the type's options to `made`, including their defaults. NULL if
  // the type has no options.
  bool (*complete)(struct arena *a, const bson_t *spec, bson_t *made, struct error *err);
  // Reads the options on which the keys depend into form->state. NULL if the keys depend only on the pattern.
  bool (*open)(struct arena *a, const bson_t *spec, struct index_form *form, struct error *err);
  // Computes the document's keys, sorted and without duplicates (index_keys_sort()). Sets out->all_missing if a sparse
  // index omits the document.
  // This function and takes() also run on compute threads, so they must not modify the form or any static data.
  bool (*keys)(struct arena *a, const struct index_form *form, const bson_t *doc, struct index_keys *out,
               struct error *err);
  // Validates a new version of a document (index_takes()). keys() must still handle documents that were stored before
  // this check existed. If the hook is NULL, every document that has keys is accepted.
  bool (*takes)(const bson_t *pattern, const bson_t *doc, struct error *err);
  bool takes_long; // takes() is slow for a large document
  // Returns true if two versions of a document are certain to have the same keys. NULL if the type cannot tell.
  bool (*untouched)(const struct index_form *form, const bson_t *before, const bson_t *after);
  // Returns a text that changes whenever a library makes other keys. NULL if the keys depend on no library.
  const char *(*key_version)(void);
};

// Returns the type of a key pattern, and sets *word to the type's name. Returns NULL if the type is unknown.
const struct index_type *index_type_of(const bson_t *pattern, const char **word);
const struct index_type *index_type_named(const char *word);
// Returns the plan summary of a scan of the index, such as "IXSCAN { a: 1 }".
const char *index_summary(struct arena *a, const bson_t *pattern);

// Fails if a part of the specification cannot be read, such as a locale that this version of ICU lacks. The form is
// usable even then, and it lacks only that part. Callers therefore discard the result for a stored index: its
// specification was checked when the index was created, and a member must keep applying its log. The result depends
// only on the specification, and not on an interruption or a memory limit.
[[nodiscard]] bool index_form_read(struct arena *a, const bson_t *spec, struct index_form *out, struct error *err);

// Computes the keys of a document. There are none if a partial or sparse index omits it. Fails with one of the codes of
// index_form_refuses_with(). If the form has a `regex_filter`, the caller should have decided the document ahead.
[[nodiscard]] bool index_form_keys(struct arena *a, const struct index_form *f, const bson_t *doc,
                                   struct index_keys *out, struct error *err);
// Works like index_form_keys() with the lower limit *allowance, and subtracts the size of the keys from it. A single key
// of an ordinary index does not count. out->bytes has no meaning afterwards.
[[nodiscard]] bool index_form_keys_within(struct arena *a, const struct index_form *f, const bson_t *doc,
                                          size_t *allowance, struct index_keys *out, struct error *err);
// Works like index_form_keys(), but ignores the partial filter and reports no error. `most_bytes` limits the keys like
// the allowance of index_form_keys_within(). If they exceed it, out->bytes is above INDEX_KEYS_MAX_BYTES.
bool index_form_unfiltered_keys(struct arena *a, const struct index_form *f, const bson_t *doc, size_t most_bytes,
                                struct index_keys *out);
// Returns true if several threads may compute keys and call index_form_takes() with this form at the same time.
bool index_form_is_thread_safe(const struct index_form *f);
// Makes the keys of a document that a ready index already has. INDEX_KEYS_MAX_BYTES does not apply, because the
// document was either checked when it was written, or stored by a version without that limit.
[[nodiscard]] bool index_form_stored_keys(struct arena *a, const struct index_form *f, const bson_t *doc,
                                          struct index_keys *out, struct error *err);
// Reports cheaply whether the keys of a document can exceed INDEX_KEYS_MAX_BYTES.
bool index_form_may_exceed_limit(const struct index_form *f, const bson_t *doc);
// Returns false if the keys of the document can certainly be computed, and index_form_takes() accepts it. This is cheaper
// than computing them.
bool index_form_may_refuse(const struct index_form *f, const bson_t *doc);
// Returns the versions of the libraries that make the keys, or "". An index is rebuilt if this text changes.
const char *index_form_key_version(struct arena *a, const struct index_form *f);
// Returns true if two versions of a document are certain to have the same keys, as they are after most updates. This is
// cheaper than computing the keys.
bool index_form_untouched(const struct index_form *f, const bson_t *before, const bson_t *after);
// Returns true if the keys are the values of the pattern's fields, in the pattern's order. That is false for geo and
// wildcard indexes.
bool index_form_is_of_values(const struct index_form *f);
// Returns true if the error code is one with which index_form_keys() or index_form_takes() rejects a document. Errors
// with other causes have other codes.
bool index_form_refuses_with(int32_t code);
[[nodiscard]] bool index_form_takes(const struct index_form *f, const bson_t *doc, struct error *err);

#endif
