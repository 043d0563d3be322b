#include "deploy/cli/test/hooks.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "deploy/cli/cluster/folder.h"
#include "common/workload/test_run.h"
#include "deploy/cli/test/child.h"

#define HOOK_VARIABLE "SHARDLET_OPTIONAL_HOOK" // also read by shim.sh and children.cjs

// The files of hooks/, each with a terminating zero.
static const unsigned char hook_preload_text[] = {
#embed "hooks/preload.cjs" suffix(, 0)
};
static const unsigned char hook_node_text[] = {
#embed "hooks/node.cjs" suffix(, 0)
};
static const unsigned char hook_loading_text[] = {
#embed "hooks/loading.cjs" suffix(, 0)
};
static const unsigned char hook_positions_text[] = {
#embed "hooks/positions.cjs" suffix(, 0)
};
static const unsigned char hook_python_text[] = {
#embed "hooks/sitecustomize.py" suffix(, 0)
};
static const unsigned char hook_python_calls_text[] = {
#embed "hooks/shardlet_calls.py" suffix(, 0)
};
static const unsigned char hook_children_text[] = {
#embed "hooks/children.cjs" suffix(, 0)
};
static const unsigned char hook_stacks_text[] = {
#embed "hooks/stacks.cjs" suffix(, 0)
};
static const unsigned char hook_runners_text[] = {
#embed "hooks/runners.cjs" suffix(, 0)
};
static const unsigned char hook_source_maps_text[] = {
#embed "hooks/source-maps.cjs" suffix(, 0)
};
static const unsigned char hook_shim_text[] = {
#embed "hooks/shim.sh" suffix(, 0)
};
static const unsigned char hook_uncaught_text[] = {
#embed "hooks/uncaught.cjs" suffix(, 0)
};
static const unsigned char hook_escapes_text[] = {
#embed "hooks/escapes.cjs" suffix(, 0)
};
static const unsigned char hook_returns_text[] = {
#embed "hooks/returns.cjs" suffix(, 0)
};
static const unsigned char hook_throws_text[] = {
#embed "hooks/throws.cjs" suffix(, 0)
};
static const unsigned char hook_python_escapes_text[] = {
#embed "hooks/shardlet_escapes.py" suffix(, 0)
};

static void prepend(struct arena *a, const char *variable, const char *value, const char *separator) {
  const char *old = getenv(variable);
  (void)setenv(variable, old && *old ? arena_printf(a, "%s%s%s", value, separator, old) : value, 1);
}

// NODE_OPTIONS divides its words at spaces, except inside double quotes.
static const char *node_word(struct arena *a, const char *path) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  if (!strpbrk(path, " \"\\")) return path;
  for (; *path; path++) buf_printf(&out, strchr("\"\\", *path) ? "\\%c" : "%c", *path);
  return arena_printf(a, "\"%s\"", buf_str(&out));
}

void hooks_name_sources(void) {
  char here[PATH_MAX];
  if (getcwd(here, sizeof here)) (void)setenv(SOURCES_VARIABLE, here, 1);
}

// Puts shim.sh in front of the installed programs that start a runtime. Other shells than bash drop variables with
// names such as "a.b", and -p keeps bash from reading the user's start-up files.
static bool install_shims(struct arena *a, const char *folder) {
  static const char *const programs[] = {"node",     "python", "python3", "pytest", "py.test",
                                         "coverage", "poetry", "pipenv",  "pdm",    "uv"};
  const char *text =
      arena_printf(a, "#!%s\n%s", access("/bin/bash", X_OK) == 0 ? "/bin/bash -p" : "/bin/sh", hook_shim_text);
  struct error ignored;
  if (!folder_make(folder)) return false;
  for (size_t i = 0; i < sizeof programs / sizeof *programs; i++) {
    const char *path = arena_printf(a, "%s/%s", folder, programs[i]);
    if (child_check_program(a, programs[i], &ignored) != 0) continue;
    if (!file_replace(path, text, strlen(text), false) || chmod(path, 0700) != 0) return false;
  }
  prepend(a, "PATH", folder, ":");
  return true;
}

struct hook_file {
  const char *name;
  const unsigned char *text;
};

static bool write_files(struct arena *a, const char *run, const struct hook_file *files, size_t n) {
  for (size_t i = 0; i < n; i++) {
    const char *text = (const char *)files[i].text;
    if (!file_replace(arena_printf(a, "%s/%s", run, files[i].name), text, strlen(text), false)) return false;
  }
  return true;
}

const char *hooks_write_loader(struct arena *a) {
  static const char suffix[] = ".cjs", text[] = "try { require(process.env." HOOK_VARIABLE "); } catch (error) {}\n";
  const char *folder = getenv("TMPDIR");
  char *path = arena_printf(a, "%s/shardlet-hook-XXXXXX%s", folder && *folder == '/' ? folder : P_tmpdir, suffix);
  int fd = mkstemps(path, sizeof suffix - 1);
  if (fd < 0) return NULL;
  bool written = write(fd, text, sizeof text - 1) == sizeof text - 1 && fchmod(fd, 0644) == 0;
  if (close(fd) == 0 && written) return path;
  (void)unlink(path);
  return NULL;
}

bool hooks_install(struct arena *a, const char *run, const char *loader) {
  const struct hook_file files[] = {{"preload.cjs", hook_preload_text},
                                    {"node.cjs", hook_node_text},
                                    {"loading.cjs", hook_loading_text},
                                    {"positions.cjs", hook_positions_text},
                                    {"children.cjs", hook_children_text},
                                    {"stacks.cjs", hook_stacks_text},
                                    {"runners.cjs", hook_runners_text},
                                    {"source-maps.cjs", hook_source_maps_text},
                                    {"python/shardlet_calls.py", hook_python_calls_text},
                                    {"python/sitecustomize.py", hook_python_text}};
  const char *python = arena_printf(a, "%s/python", run);
  if (!folder_make(python) || !write_files(a, run, files, sizeof files / sizeof *files)) return false;
  const char *preload = arena_printf(a, "%s/preload.cjs", run);
  const char *option = arena_printf(a, "--require=%s", node_word(a, loader ? loader : preload));
  if (loader) (void)setenv(HOOK_VARIABLE, preload, 1);
  (void)setenv("SHARDLET_NODE_OPTIONS", option, 1);
  prepend(a, "NODE_OPTIONS", option, " ");
  if (strchr(run, ':')) return true;
  (void)setenv("SHARDLET_PYTHONPATH", python, 1);
  prepend(a, "PYTHONPATH", python, ":");
  return !getenv("PATH") || install_shims(a, arena_printf(a, "%s/bin", run));
}

bool hooks_install_escapes(struct arena *a, const char *run, bool injects) {
  const struct hook_file light[] = {{"uncaught.cjs", hook_uncaught_text},
                                    {"python/shardlet_escapes.py", hook_python_escapes_text}};
  const struct hook_file slow[] = {
      {"escapes.cjs", hook_escapes_text}, {"returns.cjs", hook_returns_text}, {"throws.cjs", hook_throws_text}};
  return write_files(a, run, light, sizeof light / sizeof *light) &&
         (!injects || write_files(a, run, slow, sizeof slow / sizeof *slow));
}
