// Writes the findings for code hosts, which show them next to their lines: SARIF 2.1.0 and GitHub's annotations.
//
// A finding is an error if it fails the run. Otherwise it is a notice if it is in the baseline or is a deleteMany({}),
// and a warning if it is neither. In SARIF, a finding without a line has the location ".". As in the other formats,
// control characters in names and labels are written as \uXXXX.
#include <ctype.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/version.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/test/reading.h"
#include "common/bson/doc.h"
#include "common/workload/statements.h"
#include "deploy/cli/text.h"

enum { ANNOTATIONS_OF_LEVEL = 10 }; // GitHub shows no more for one step

enum level { LEVEL_ERROR, LEVEL_WARNING, LEVEL_NOTE, LEVELS };

static enum level level_of(const struct issue *issue) {
  return issue->fails ? LEVEL_ERROR : issue_is_urgent(issue) ? LEVEL_WARNING : LEVEL_NOTE;
}

// The callers belong to the issue's first line, so they must not appear at another line of the issue.
static bool has_known_callers(const struct issue *issue, const struct site *site) {
  for (size_t i = 1; site && i < issue->sites.n; i++)
    if (issue->sites.all[i].line == site->line && !strcmp(issue->sites.all[i].file, site->file)) return false;
  return *issue->first->callers;
}

static const char *message_of(struct arena *a, const struct issue *issue, const struct site *site) {
  const struct finding *f = issue->first;
  const char *callers = has_known_callers(issue, site) ? arena_printf(a, ", %s", f->callers) : "";
  return text_plain(a, arena_printf(a, "%s%s: %s %s", issue_text(a, issue), callers, f->explanation, f->remedy));
}

// Returns the part of a path below a directory, or NULL.
static const char *path_below(const char *directory, const char *file) {
  size_t len = directory ? strlen(directory) : 0;
  return len && !strncmp(file, directory, len) && file[len] == '/' ? file + len + 1 : NULL;
}

// GitHub expects paths that are relative to the repository, but a suite may run in a folder of it.
static const char *path_in_repository(struct arena *a, const char *file) {
  const char *workspace = getenv("GITHUB_WORKSPACE");
  char here[PATH_MAX];
  size_t len = workspace ? strlen(workspace) : 0;
  if (path_below(workspace, file)) return path_below(workspace, file);
  if (!getcwd(here, sizeof here)) return file;
  if (path_below(here, file)) file = path_below(here, file);
  if (file[0] == '/' || !path_below(workspace, here)) return file;
  for (char *slash; !strncmp(file, "../", 3) && (slash = strrchr(here + len, '/')); file += 3) *slash = 0;
  return here[len] ? arena_printf(a, "%s/%s", here + len + 1, file) : file;
}

// Percent-encodes the characters in `special`, or all but those of a URI's path if it is NULL.
static const char *encoded(struct arena *a, const char *text, const char *special) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  for (const unsigned char *c = (const unsigned char *)text; *c; c++) {
    bool plain = special ? !strchr(special, *c) : isalnum(*c) || strchr("/-._~", *c);
    buf_printf(&out, plain ? "%c" : "%%%02X", *c);
  }
  return arena_strdup(a, buf_str(&out));
}

// --- annotations ---

static void add_annotation(struct arena *a, const struct issue *issue, const struct site *site, struct buf *out) {
  static const char *const commands[LEVELS] = {"error", "warning", "notice"};
  const struct kind_description *kind = issue->first->kind;
  buf_printf(out, "::%s ", commands[level_of(issue)]);
  if (site)
    buf_printf(out, "file=%s,line=%lld,", encoded(a, text_plain(a, path_in_repository(a, site->file)), "%:,"),
               (long long)site->line);
  buf_printf(out, "title=%s::%s\n",
             encoded(a, text_plain(a, arena_printf(a, "%s (%s)", kind->title, kind->name)), "%:,"),
             encoded(a, message_of(a, issue, site), "%"));
}

// Sets *site to one of the issue's lines. Its caller in another file follows them, because a change that adds a query
// through a wrapper does not touch the wrapper. Returns false if there are no more lines.
static bool annotated_site(struct arena *a, const struct issue *issue, size_t index, struct site *site) {
  if (index > issue->sites.n) return false;
  if (index < issue->sites.n) {
    *site = issue->sites.all[index];
    return true;
  }
  const bson_t *stack = main_stack(a, issue->first->source), *caller = part_at(a, stack, "frames.1");
  *site = (struct site){.file = doc_str(caller, "file", ""), .line = doc_i64(caller, "line", 0)};
  return site->line && strcmp(site->file, doc_str(part_at(a, stack, "frames.0"), "file", "")) != 0;
}

void format_annotations(const struct report *r, struct buf *out) {
  size_t counts[LEVELS] = {0};
  if (r->missing) {
    bool fails = report_fails_for_records(r);
    buf_printf(out, "::%s title=Incomplete report::%s\n", fails ? "error" : "warning",
               encoded(r->arena, text_plain(r->arena, r->missing), "%"));
    counts[fails ? LEVEL_ERROR : LEVEL_WARNING]++;
  }
  if (r->incomplete) {
    buf_printf(out, "::warning title=Incomplete search::%s\n", encoded(r->arena, r->incomplete, "%"));
    counts[LEVEL_WARNING]++;
  }
  // Each issue gets its first annotation before any gets a second.
  for (size_t round = 0; round < ANNOTATIONS_OF_LEVEL; round++) {
    for (const struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++) {
      struct site site;
      if (issue->known || counts[level_of(issue)] == ANNOTATIONS_OF_LEVEL) continue;
      bool has_site = annotated_site(r->arena, issue, round, &site);
      if (round && !has_site) continue;
      counts[level_of(issue)]++;
      add_annotation(r->arena, issue, has_site ? &site : NULL, out);
    }
  }
}

// --- SARIF ---

// In a message, square brackets can start a link, and a brace that is not doubled starts a placeholder.
static const char *escaped_message(struct arena *a, const char *text) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  bool may_link = strstr(text, "](") != NULL;
  for (; *text; text++) {
    if (strchr("{}", *text)) buf_add(&out, text, 1);
    if (may_link && strchr("[]\\", *text)) buf_add_byte(&out, '\\');
    buf_add(&out, text, 1);
  }
  return arena_strdup(a, buf_str(&out));
}

static const bson_t *location_at(struct arena *a, const char *file, int64_t line) {
  bson_t *location = arena_bson(a), *physical = arena_bson(a);
  BCON_APPEND(physical, "artifactLocation", "{", "uri", BCON_UTF8(encoded(a, path_in_repository(a, file), NULL)), "}");
  if (line) BCON_APPEND(physical, "region", "{", "startLine", BCON_INT64(line), "}");
  BSON_APPEND_DOCUMENT(location, "physicalLocation", physical);
  return location;
}

static void append_callers(struct arena *a, const struct finding *f, bson_t *result) {
  struct bson_array locations = {.bson = arena_bson(a)};
  size_t n;
  const bson_t **frames = array_docs(a, main_stack(a, f->source), "frames", &n);
  for (size_t i = 1; i < n; i++)
    bson_array_add(&locations, location_at(a, doc_str(frames[i], "file", ""), doc_i64(frames[i], "line", 0)));
  if (locations.n) BSON_APPEND_ARRAY(result, "relatedLocations", locations.bson);
}

static const bson_t *sarif_result(const struct report *r, const struct issue *issue, const struct site *site) {
  static const char *const levels[LEVELS] = {"error", "warning", "note"};
  struct arena *a = r->arena;
  bson_t *result = arena_bson(a), *location = arena_bson(a);
  if (site)
    (void)bson_concat(location, location_at(a, site->file, site->line));
  else // GitHub rejects the whole file if a result has no physical location.
    BCON_APPEND(location, "physicalLocation", "{", "artifactLocation", "{", "uri", ".", "}", "}");
  BCON_APPEND(location, "logicalLocations", "[", "{", "fullyQualifiedName", BCON_UTF8(issue->ns), "}", "]");
  BCON_APPEND(result, "ruleId", BCON_UTF8(issue->first->kind->name), "level", BCON_UTF8(levels[level_of(issue)]),
              "message", "{", "text", BCON_UTF8(escaped_message(a, message_of(a, issue, site))), "}", "locations", "[",
              BCON_DOCUMENT(location), "]", "occurrenceCount", BCON_INT64(site ? site->count : issue->count),
              "partialFingerprints", "{", "shardletGroup/v1", BCON_UTF8(issue->first->group), "}");
  if (has_known_callers(issue, site)) append_callers(a, issue->first, result);
  if (r->settings->baseline) BSON_APPEND_UTF8(result, "baselineState", issue->known ? "unchanged" : "new");
  return result;
}

static void add_notification(struct arena *a, const char *level, const char *text, struct bson_array *all) {
  bson_t *notification = ARENA_BCON(a, "level", BCON_UTF8(level), "message", "{", "text",
                                    BCON_UTF8(escaped_message(a, text_plain(a, text))), "}");
  bson_array_add(all, notification);
}

// Missing records, and the limits and the notes of --errors, are no results, so they describe the tool's invocation.
static void append_invocation(const struct report *r, bson_t *run) {
  struct arena *a = r->arena;
  struct bson_array all = {.bson = arena_bson(a)};
  struct array_reader notes = array_at(part_at(a, r->source, "errors"), "notes");
  if (r->missing) add_notification(a, "error", r->missing, &all);
  if (r->incomplete) add_notification(a, "warning", r->incomplete, &all);
  for (const char *note; array_next_str(&notes, &note);) add_notification(a, "note", note, &all);
  if (all.n)
    BCON_APPEND(run, "invocations", "[", "{", "executionSuccessful", BCON_BOOL(!r->missing),
                "toolExecutionNotifications", BCON_ARRAY(all.bson), "}", "]");
}

void format_sarif(const struct report *r, struct buf *out) {
  struct arena *a = r->arena;
  struct bson_array rules = {.bson = arena_bson(a)}, results = {.bson = arena_bson(a)};
  for (const struct kind_description *k = finding_kinds; k < finding_kinds + FINDING_KINDS; k++) {
    if (r->plain_set && !(k->properties & KIND_ON_PLAIN_SET)) continue;
    bson_t *rule = ARENA_BCON(a, "id", BCON_UTF8(k->name), "shortDescription", "{", "text", BCON_UTF8(k->title), "}");
    BCON_APPEND(rule, "fullDescription", "{", "text", BCON_UTF8(arena_printf(a, "%s. %s", k->title, k->help)), "}",
                "help", "{", "text", BCON_UTF8(k->help), "}");
    bson_array_add(&rules, rule);
  }
  for (const struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++) {
    if (!issue->sites.n) bson_array_add(&results, sarif_result(r, issue, NULL));
    for (size_t i = 0; i < issue->sites.n; i++) bson_array_add(&results, sarif_result(r, issue, &issue->sites.all[i]));
  }
  bson_t *log = arena_bson(a), *run = arena_bson(a);
  BCON_APPEND(run, "tool", "{", "driver", "{", "name", "shardlet", "version", BCON_UTF8(shardlet_own_version), "rules",
              BCON_ARRAY(rules.bson), "}", "}", "results", BCON_ARRAY(results.bson));
  append_invocation(r, run);
  BCON_APPEND(log, "$schema", "https://json.schemastore.org/sarif-2.1.0.json", "version", "2.1.0", "runs", "[",
              BCON_DOCUMENT(run), "]");
  json_add_document(a, out, log);
}
