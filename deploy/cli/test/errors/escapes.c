#include "deploy/cli/test/errors/escapes.h"

#include <inttypes.h>
#include <string.h>

#include "common/base/fast_hash.h"
#include "common/workload/statements.h"
#include "common/workload/test_files.h"
#include "deploy/cli/test/errors/wording.h"

struct unhandled {
  const bson_t *description; // the fields of the finding that the first escape decides
  const char *file;
  int64_t line;                    // 0 if it is unknown
  struct map *operations, *tokens; // sets
  struct bson_array spares;
};

// Each sentence follows a position.
static const struct escape_kind {
  const char *name;
  const char *at_line;     // if the position is the responsible line
  const char *at_function; // if it is a function whose result a dependency or the runtime has ignored
  const char *unlocated;   // a whole sentence
  const char *remedy, *remedy_in_function;
} kinds[] = {
    {"rejection", "neither awaits nor catches this promise", "returns a promise that its caller does not catch",
     "A promise is neither awaited nor caught", "Await the promise, or add a catch handler.",
     "Catch the error inside this function."},
    {"exception", "throws the error where no caller can catch it", NULL, "A callback throws the error",
     "Handle the error in the callback, or pass it on to the caller."},
    {"event"},
    {"thread", "lets the error end its thread", "lets the error end its thread", "The error ends a thread",
     "Catch the error inside the thread.", "Catch the error inside this function."},
    {"task", "lets the error end a task that nothing awaits", "lets the error end a task that nothing awaits",
     "The error ends a task that nothing awaits", "Catch the error inside the task, or await the task.",
     "Catch the error inside this function."},
    {0},
};

struct escapes escapes_new(struct arena *a, const bson_t *test_files) {
  return (struct escapes){.arena = a,
                          .test_files = test_files,
                          .lines = map_in_arena(a),
                          .noted = map_in_arena(a),
                          .ignored = map_in_arena(a)};
}

static bool has_passed_test_file(const struct escapes *all, const bson_t *escape) {
  struct array_reader files = array_at(escape, "through");
  for (const char *file; array_next_str(&files, &file);)
    if (is_test_file(file, all->test_files)) return true;
  return false;
}

static bool is_owned_by_tests(const struct escapes *all, const bson_t *escape) {
  struct array_reader owners = array_at(escape, "owners");
  bool has_owner = false;
  for (const char *file; array_next_str(&owners, &file); has_owner = true)
    if (!*file || !is_test_file(file, all->test_files)) return false;
  return has_owner;
}

// If a hook knows no line at all, a test on the operation's stack may have dropped the error itself.
static bool has_reached_test(const struct escapes *all, const bson_t *escape, const bson_t *failure) {
  if (has_passed_test_file(all, escape) || is_owned_by_tests(all, escape)) return true;
  bool is_located = doc_has(escape, "site") || doc_has(escape, "dependency") || doc_has(escape, "emitter");
  return !is_located && doc_bool(failure, "inTest", false);
}

// The users of a library are expected to listen, whereas its own tests often do not.
static void note_own_event(struct escapes *all, const bson_t *site, const bson_t *failure) {
  const char *place = position_text(all->arena, site);
  if (map_puts(all->noted, place, all)) return;
  sentences_add(
      all->arena, &all->notes,
      arena_printf(all->arena,
                   "%s emitted \"error\" without a listener after a failed %s on %s. Check that its users add one.",
                   place, doc_str(failure, "method", ""), doc_str(failure, "ns", "")));
}

// Returns a file that has had the error or the emitter, preferably a test file, or NULL.
static const char *holder_of(const struct escapes *all, const bson_t *escape) {
  struct array_reader files = array_at(escape, is_owned_by_tests(all, escape) ? "owners" : "through");
  const char *first = NULL;
  for (const char *file; array_next_str(&files, &file); first = first ? first : file)
    if (is_test_file(file, all->test_files)) return file;
  return first;
}

// Notes an escape that is no finding, if it has ended a process or if a test has not listened to its own object.
static void note_excused(struct escapes *all, const bson_t *escape, const bson_t *failure) {
  struct arena *a = all->arena;
  bool is_event = is_owned_by_tests(all, escape);
  if (!is_event && !doc_bool(escape, "fatal", false)) return;
  const char *file = holder_of(all, escape), *emitter = doc_str(escape, "emitter", "");
  if (map_puts(all->noted, arena_printf(a, "%s %s", emitter, file ? file : ""), all)) return;
  const char *operation = arena_printf(a, "%s on %s", doc_str(failure, "method", ""), doc_str(failure, "ns", ""));
  sentences_add(a, &all->notes,
                is_event ? arena_printf(a,
                                        "An object of the class %s had no listener for \"error\" after a failed %s. "
                                        "This is no finding, because only the test %s uses the object.",
                                        emitter, operation, file)
                         : arena_printf(a,
                                        "A failed %s ended a process. This is no finding, because the error had "
                                        "reached %s, which did not handle it.",
                                        operation, file ? file : "a test"));
}

// Returns the name and the version of the dependency that is involved, or NULL.
static const char *package_of(struct arena *a, const bson_t *escape) {
  return doc_str(escape, "package", doc_str(part_at(a, escape, "dependency"), "package", NULL));
}

void escapes_ignore_exception(struct escapes *all, const bson_t *uncaught) {
  (void)map_puts(all->ignored, doc_str(uncaught, "uncaught", ""), all);
}

void escapes_note_exception(struct escapes *all, const bson_t *uncaught) {
  struct arena *a = all->arena;
  bool is_own = doc_has(uncaught, "site");
  const char *package = is_own ? NULL : package_of(a, uncaught);
  const char *place = position_text(a, part_at(a, uncaught, is_own ? "site" : "dependency"));
  if (!*place || map_gets(all->ignored, doc_str(uncaught, "uncaught", "")) || has_passed_test_file(all, uncaught) ||
      map_puts(all->noted, place, all))
    return;
  sentences_add(a, &all->notes,
                arena_printf(a,
                             "An uncaught %s occurred at %s%s%s, but only after an injected error. Check the error "
                             "handling that leads there.",
                             doc_str(uncaught, "error", ""), place, package ? " in the package " : "",
                             package ? package : ""));
}

// Returns the line by which a baseline recognizes the finding, or an empty document.
static const bson_t *identifying_line(struct arena *a, const bson_t *escape, const bson_t *failure) {
  if (doc_has(escape, "site")) return part_at(a, escape, "site");
  const bson_t *of_operation = part_at(a, failure, "frames.0");
  return bson_empty(of_operation) ? part_at(a, escape, "dependency") : of_operation;
}

// Returns the line at which the user can act, or an empty document.
static const bson_t *responsible_line(struct arena *a, const bson_t *escape, const bson_t *failure) {
  if (doc_i64(part_at(a, escape, "creator"), "line", 0)) return part_at(a, escape, "creator");
  size_t n;
  const bson_t **frames = array_docs(a, failure, "frames", &n);
  return n && doc_has(escape, "script") ? frames[n - 1] : identifying_line(a, escape, failure);
}

static bool is_of_change_stream(const bson_t *escape) {
  return !strcmp(doc_str(escape, "emitter", ""), "ChangeStream");
}

// Returns a key that is equal for all escapes that one change would remove, whichever operations have caused them.
// Returns "" if nothing is known about the place.
static const char *mistake_of(struct arena *a, const bson_t *escape, const bson_t *line) {
  const char *package = package_of(a, escape);
  if (doc_has(escape, "script")) return doc_str(escape, "script", "");
  if (!package || doc_has(escape, "site") || doc_has(escape, "creator") || is_of_change_stream(escape))
    return position_text(a, line);
  return arena_printf(a, "%s %s", package,
                      doc_str(escape, "emitter", position_text(a, part_at(a, escape, "dependency"))));
}

static bool is_driver(const char *package) {
  return !strncmp(package, "mongodb ", strlen("mongodb ")) || !strncmp(package, "mongoose ", strlen("mongoose "));
}

struct diagnosis {
  const char *problem; // a sentence without its period
  const char *remedy;
};

static struct diagnosis diagnose_event(struct arena *a, const bson_t *escape) {
  const char *package = package_of(a, escape), *creator = position_text(a, part_at(a, escape, "creator"));
  const char *object = is_of_change_stream(escape)
                           ? "A change stream"
                           : arena_printf(a, "An object of the class %s", doc_str(escape, "emitter", ""));
  bool names_package = package && !(is_of_change_stream(escape) && is_driver(package));
  struct diagnosis d = {.remedy = "Add a listener for \"error\"."};
  if (names_package) {
    object = arena_printf(a, "%s from the package %s", object, package);
    d.remedy = arena_printf(a,
                            "Add a listener for \"error\" where your code gets the object. If %s does not expose it, "
                            "upgrade that package or report the problem to its maintainers.",
                            package);
  }
  if (is_of_change_stream(escape))
    d.remedy = arena_printf(a,
                            "%s The error closes the stream, so the listener must reopen it with its last resume "
                            "token, or end the process. A listener that only logs makes the failure silent.",
                            d.remedy);
  d.problem = arena_printf(a, "%s has no listener for \"error\"%s%s", object,
                           *creator ? ". It is created by the call at " : "", creator);
  return d;
}

static struct diagnosis diagnose(struct arena *a, const struct escape_kind *kind, const bson_t *escape) {
  if (!kind->at_line) return diagnose_event(a, escape);
  if (doc_has(escape, "script"))
    return (struct diagnosis){
        arena_printf(a, "The error ends the program %s at a top-level await", doc_str(escape, "script", "")),
        "Catch the error there, and retry or exit. If the program may end in this way, accept the finding with "
        "--saveBaseline."};
  const char *site = position_text(a, part_at(a, escape, "site")), *package = package_of(a, escape);
  if (!*site && !package) return (struct diagnosis){kind->unlocated, kind->remedy};
  bool is_passed_on = kind->at_function && (doc_bool(escape, "returned", false) || (*site && package));
  const char *mistake = is_passed_on ? kind->at_function : kind->at_line;
  if (!*site)
    return (struct diagnosis){
        arena_printf(a, "The package %s %s (%s)", package, mistake, position_text(a, part_at(a, escape, "dependency"))),
        arena_printf(a,
                     "Upgrade %s, or report the problem to its maintainers. If the error comes from a function that "
                     "you pass to the package, catch it there. "
                     "--saveBaseline accepts the finding meanwhile.",
                     package)};
  const char *remedy = is_passed_on ? kind->remedy_in_function : kind->remedy;
  return (struct diagnosis){arena_printf(a, "%s %s", site, mistake),
                            package ? arena_printf(a, "%s Its caller is the package %s.", remedy, package) : remedy};
}

static const bson_t *describe(struct arena *a, const struct escape_kind *kind, const bson_t *escape,
                              const bson_t *failure) {
  const bson_t *line = identifying_line(a, escape, failure);
  const bson_t *shown = part_at(a, escape, doc_has(escape, "site") ? "site" : "dependency");
  const struct diagnosis diagnosis = diagnose(a, kind, escape);
  const char *problem = diagnosis.problem, *function = doc_str(line, "function", "");
  bson_t *doc = arena_bson(a), *operation = arena_bson(a);
  BCON_APPEND(doc, "kind", UNHANDLED_ERROR, "ns", BCON_UTF8(doc_str(failure, "ns", "")), "command",
              BCON_UTF8(doc_str(failure, "command", "")), "method", BCON_UTF8(doc_str(failure, "method", "")), "cause",
              BCON_UTF8(kind->name), "problem", BCON_UTF8(problem));
  if (!bson_empty(line))
    BSON_APPEND_UTF8(doc, "scope",
                     arena_printf(a, "%s%s%s", doc_str(line, "file", ""), *function ? " " : "", function));
  if (kind->at_line && *doc_str(shown, "code", "")) BSON_APPEND_UTF8(doc, "code", doc_str(shown, "code", ""));
  append_failed_operation(a, failure, operation);
  BCON_APPEND(
      doc, "operation", BCON_DOCUMENT(operation), "explanation",
      BCON_UTF8(arena_printf(a, "%s. The failed operation was %s.", problem, failed_operation_text(a, operation))),
      "remedy", BCON_UTF8(diagnosis.remedy), "appNames", "[", "]", "labels", "[", "]");
  return doc;
}

static const bson_t *finding_of(struct arena *a, const struct unhandled *u) {
  const char *identity = arena_printf(a, "%s %" PRId64, finding_group(a, u->description), u->line);
  int32_t count = (int32_t)map_count(u->operations);
  bson_t *doc = arena_bson(a), *site = arena_bson(a);
  BSON_APPEND_UTF8(doc, "id", arena_printf(a, "%016" PRIx64, fnv1a_64(FNV1A_64_BASIS, identity, strlen(identity))));
  (void)bson_concat(doc, u->description);
  BCON_APPEND(doc, "spares", BCON_ARRAY(u->spares.bson), "count", BCON_INT32(count));
  struct bson_array sites = BSON_ARRAY_BEGIN(doc, "sites");
  if (u->line) {
    BCON_APPEND(site, "file", BCON_UTF8(u->file), "line", BCON_INT32((int32_t)u->line), "count", BCON_INT32(count));
    bson_array_add(&sites, site);
  }
  bson_array_end(doc, &sites);
  return doc;
}

static const struct escape_kind *kind_of(const bson_t *escape) {
  const struct escape_kind *kind = kinds;
  while (kind->name && strcmp(kind->name, doc_str(escape, "kind", "")) != 0) kind++;
  return kind;
}

const char *escape_problem(struct arena *a, const bson_t *escape) {
  const struct escape_kind *kind = kind_of(escape);
  return kind->name ? diagnose(a, kind, escape).problem : NULL;
}

const bson_t *escapes_add(struct escapes *all, const bson_t *escape, const bson_t *failure) {
  struct arena *a = all->arena;
  const struct escape_kind *kind = kind_of(escape);
  if (!kind->name || has_reached_test(all, escape, failure)) {
    note_excused(all, escape, failure);
    return NULL;
  }
  if (!kind->at_line && doc_has(escape, "site")) {
    note_own_event(all, part_at(a, escape, "site"), failure);
    return NULL;
  }
  const bson_t *line = responsible_line(a, escape, failure), *description = describe(a, kind, escape, failure);
  const char *key = mistake_of(a, escape, line);
  if (!*key) key = finding_group(a, description);
  struct unhandled *u = map_gets(all->lines, key);
  bool is_new = !u;
  if (is_new) {
    u = arena_alloc(a, sizeof *u);
    *u = (struct unhandled){.description = description,
                            .file = arena_strdup(a, doc_str(line, "file", "")),
                            .line = doc_i64(line, "line", 0),
                            .operations = map_in_arena(a),
                            .tokens = map_in_arena(a),
                            .spares.bson = arena_bson(a)};
    (void)map_puts(all->lines, key, u);
  }
  const char *spare = doc_str(failure, "spare", "");
  (void)map_puts(u->operations, doc_str(failure, "failed", ""), u);
  if (!map_puts(u->tokens, spare, u)) bson_array_add_str(&u->spares, spare);
  return is_new ? finding_of(a, u) : NULL;
}

struct listing {
  struct arena *arena;
  struct bson_array *findings;
};

static bool list_finding(void *listing, const void *key, size_t len, void *value) {
  const struct listing *x = listing;
  bson_array_add(x->findings, finding_of(x->arena, value));
  return true;
}

void escapes_append_findings(const struct escapes *all, struct bson_array *findings) {
  map_each(all->lines, list_finding, &(struct listing){all->arena, findings});
}
