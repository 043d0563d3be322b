# shardlet: build, run, test.
#
# For users:
#   make run           install the required packages, build, and start a cluster (PORT=27017 DATA=data SHARDS=2)
#                      MEMBERS=3: replica sets of 3 members;  ROUTERS=2: two routers;  REGIONS=us,eu,ap: three regions
#                      BIND=ADDRESS: accept other machines; set a root password first (deploy/docs/security.md)
#   make stop          stop the cluster
#   make revive        restart the daemons that were killed
#   make install       install the program `shardlet`, the daemons and the manual (PREFIX=/usr/local)
#   make uninstall     remove them
#   make test          install the required packages, build, and run the quick tests
#                      T=NAME: one file or directory;  CASE=PATTERN: some of its cases;  V=1: print the tests' output
# For testing and measuring shardlet:
#   make test-slow     run the slower tests that make test leaves to CI;  TURN=all: with all long and timed tests
#   make test-sanitized    run a selection of the tests under sanitizers
#   make test-release  run the tests that need Docker, root or further packages
#   make soak          MINUTES=30: search for unknown faults with new seeds
#   make fuzz          SECONDS=10: run each parser of external input under libFuzzer
#   make chaos         SECONDS=60 SEED=1: check a cluster while its daemons are killed, paused and disconnected
#   make record        MONGODB=DIR: record the behaviour of the MongoDB in DIR again;  T=NAME: with one recorder
#   make references    regenerate the manual's tables of commands, features, options, parameters and fail points
#   make differential  SEED=1 SECONDS=60: compare random statements on shardlet and on a real MongoDB
#   make administrator SECONDS=60 SEED=1: move, drop and rename collections at random, and check that nothing is lost
#   make combinations  SECONDS=60 SEED=1: run all operations on collections with random properties, under faults
#   make simulate      SEED=1 SHARDS=1000 CHUNKS=1000000: routing, balancing and migrations under faults, in one process
#   make simulate-cluster SEED=1 or SEEDS=1-100: run the real daemons on a simulated clock, network and disk, under faults
#   make bench         measure speed and footprint against this machine's limits;  AGAINST=DIR: compare with other daemons
#   make bench-mongodb MONGODB=DIR: run application workloads and YCSB on shardlet and on the MongoDB in DIR, through the driver
# For building and packaging:
#   make release       build/release/: tarballs of the static program (ARCHITECTURES="amd64 arm64"), with checksums
#   make package       a Debian package of the static program;  make static: only the program, in build/static/
#   make               build/mongos, build/configsvr, build/shardd, build/shardlet, build/mongod
#   make deps          only install the packages for building;  make test-deps: also those for testing
#   make BUILD=DIR     build in another folder;  SAN=1: with ASan and UBSan;  TSAN=1: with TSan;  CC=clang-22: with clang
#                      V=1: print the commands;  WERROR=1: treat warnings as errors;  LIBRARY_CACHE=DIR: keep libraries there
#   make lint          clang-format, clang-tidy, the layers, ESLint, tsc, shellcheck, gofmt and php -l;  make format: format the C files
#   make lint-chart    lint and render the Helm chart
#   make compile_commands.json    the compilation database for editors
#   make clean         remove all build folders
#
# Layers, lowest first; each is a static library that may use those before it. Unit tests of a layer link it and those below.

.DEFAULT_GOAL := all
# The search for built-in rules would take most of the time of a build that has nothing to do.
MAKEFLAGS += --no-builtin-rules
# The version is defined in the npm package's manifest, because npm cannot read it from another file.
VERSION := $(shell sed -n 's/^  "version": "\(.*\)",$$/\1/p' deploy/package.json)
LAYERS := common/base common/geo common/bson common/query proto common/net common/service common/auth common/sharding common/workload common/tools common/store common/repl common/node
DAEMONS := mongos configsvr shardd deploy/cli deploy/mongod
# A program has the name of its folder, except that deploy/cli becomes `shardlet`.
program = $(BUILD)/$(if $(filter deploy/cli,$(1)),shardlet,$(notdir $(1)))
PACKAGES = icu-i18n icu-uc $(BSON_PACKAGE) libuv sqlite3 libpcre2-8 libpcre2-32 libssl libcrypto zlib libzstd yaml-0.1 libseccomp
include deploy/libraries/rules.mk deploy/libraries/libraries.mk

# Fortified functions need optimization and hide errors from the sanitizers.
HARDENING := -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -Wformat-security -fstack-protector-strong -fstack-clash-protection
# -g1 gives backtraces their lines, and compiles much faster than -g, which also describes the variables.
DEBUG_INFO ?= -g1
# The fuzzers and most tests under sanitizers compile for longer than they run, so they are optimized less.
CFLAGS ?= $(if $(SAN)$(FUZZ),-O1,-O2) $(DEBUG_INFO) $(if $(SAN)$(TSAN)$(FUZZ),,$(HARDENING))
LDFLAGS += -Wl,-z,relro,-z,now
IS_CLANG := $(findstring clang,$(CC))
COMPILER_VERSION := $(firstword $(subst ., ,$(shell $(CC) -dumpversion 2>/dev/null)))
# A newer compiler may have new warnings, so warnings are errors by default only with the compilers that CI uses.
WERROR ?= $(if $(filter $(if $(IS_CLANG),22,16),$(COMPILER_VERSION)),1,0)
# gcc: truncating a text to fit its buffer is intended. clang: an enum constant is exact as a double.
NO_WARNINGS := $(if $(IS_CLANG),-Wno-enum-float-conversion,-Wno-format-truncation)
WARNINGS := -Wall -Wextra -Wshadow -Wconversion $(if $(filter 1,$(WERROR)),-Werror) -Wno-unused-parameter \
	-Wno-missing-field-initializers $(NO_WARNINGS)
# On arm64, -fno-plt would give the static program more GOT entries than Debian's glibc can address.
NO_PLT := $(if $(filter amd64,$(ARCHITECTURE)),-fno-plt)
# Without the second option, gcc lets `= {0}` clear only the first member of a union.
C_STANDARD := -std=gnu23 $(if $(IS_CLANG),,-fzero-init-padding-bits=unions)
# -ffp-contract=off: a fused multiply-add, which arm64 has, rounds differently from MongoDB.
CFLAGS_ALL := $(C_STANDARD) -pipe $(WARNINGS) -fno-omit-frame-pointer $(NO_PLT) -ffp-contract=off \
	-D_GNU_SOURCE -I. $(FETCHED_CFLAGS) $(shell $(PKG_CONFIG) --cflags $(PACKAGES) 2>/dev/null | sed 's/-I/-isystem /g') $(CFLAGS)
# Libraries that have no pkg-config file.
OTHER_LIBS := $(QUICKJS_ARCHIVE) $(STEMMER_ARCHIVE) -lsnappy -lmpfr -lgmp -lm -lpthread
LDLIBS_ALL := $(RAFT_LIBS) $(shell $(PKG_CONFIG) --libs $(PACKAGES) 2>/dev/null) $(S2_LIBS) $(OTHER_LIBS)
# A request calls libbson and SQLite hundreds of times, and a point read takes 3 % longer if they are shared libraries.
# The tests share libbson with the C driver.
PROGRAM_LIBS := $(call prefer_archive,$(BSON_LIBS),$(BSON_ARCHIVE),$(call prefer_archive,-lsqlite3,$(SQLITE_ARCHIVE),$(LDLIBS_ALL)))
# Packed relocations save 200 KB of resident memory in each process. The loader reads them from glibc 2.36 on.
GLIBC_MINOR := $(shell getconf GNU_LIBC_VERSION 2>/dev/null | cut -d. -f2)
ifeq ($(ARCHITECTURE) $(shell [ "$(GLIBC_MINOR)" -ge 36 ] 2>/dev/null && echo new),amd64 new)
PROGRAM_LDFLAGS := -Wl,-z,pack-relative-relocs
endif
# Abseil includes <ciso646>, which warns that C++20 has removed it.
CXXFLAGS_ALL = $(filter-out -fsanitize% -fno-sanitize%,$(subst $(C_STANDARD),-std=gnu++23 -DNDEBUG -Wno-psabi -Wno-cpp,$(CFLAGS_ALL)))
# At -O1, gcc takes two fields of one struct for overlapping arguments of snprintf.
O1_WARNINGS := $(if $(IS_CLANG),,-Wno-restrict)
ifeq ($(SAN),1)
CFLAGS_ALL += -fsanitize=address,undefined -fno-sanitize-recover=undefined $(O1_WARNINGS)
LDFLAGS += -fsanitize=address,undefined
endif
ifeq ($(TSAN),1)
CFLAGS_ALL += -fsanitize=thread
LDFLAGS += -fsanitize=thread
endif
ifeq ($(FUZZ),1)
CFLAGS_ALL += -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined
LDFLAGS += -fsanitize=fuzzer,address,undefined
endif

# Sources of a layer: its folder, and folders below it.
sources = $(sort $(shell find $(1) -name '*.c' -o -name '*.cc' 2>/dev/null))
objects = $(patsubst %,$(BUILD)/obj/%.o,$(basename $(call sources,$(1))))
library = $(BUILD)/lib/$(subst /,-,$(1)).a
LIBRARIES := $(foreach l,$(LAYERS),$(call library,$(l)))
# Static libraries in link order: highest layer first.
reverse = $(if $(1),$(call reverse,$(wordlist 2,$(words $(1)),$(1))) $(firstword $(1)))
LINK := $(call reverse,$(LIBRARIES))

.PHONY: all
all: $(foreach d,$(DAEMONS),$(call program,$(d)))

# Libraries of one daemon alone.
LIBS_mongos := -lmicrohttpd
LIBS_deploy/cli := -larchive -llzma -lmicrohttpd

# The table of the live view's files. It depends on the folder, whose time changes when a file is added or removed.
PAGE := common/tools/live_view/page
PAGE_TABLE := $(BUILD)/obj/$(PAGE).h
$(PAGE_TABLE): $(PAGE) deploy/release/embed.sh
	$(Q)mkdir -p $(@D) && printf '/%s\t%s\n' $(foreach f,$(sort $(wildcard $(addprefix $</*.,html css js))),$(notdir $(f)) $(f)) | \
	  deploy/release/embed.sh 'static const struct embedded_file embedded_page[]' >$@.new && mv $@.new $@
$(BUILD)/obj/common/tools/live_view/files.o: $(PAGE_TABLE)
$(BUILD)/obj/common/tools/live_view/files.o: private CFLAGS_ALL += -DPAGE_TABLE='"$(PAGE_TABLE)"' --embed-dir=.
# Debian 12's ccache does not notice the changes of a file that #embed reads.
$(patsubst %,$(BUILD)/obj/%.o,common/tools/live_view/files common/query/script/engine deploy/cli/test/hooks): export CCACHE_DISABLE := 1

$(BUILD)/obj/common/base/version.o: deploy/package.json
$(BUILD)/obj/common/base/version.o: CFLAGS_ALL += -DSHARDLET_VERSION='"$(VERSION)"'

# $(call precompiled_rule,NAME,HEADER,FLAGS) makes the file that `-include $(BUILD)/obj/NAME.h` loads. If gcc cannot use it
# with a file's flags, it reads NAME.h instead. -MD also lists the system headers, so an upgraded library causes a rebuild.
define precompiled_rule
$(BUILD)/obj/$(1).h.gch: $(2) | $(FETCHED)
	$$(call announce,CC,$$<)
	$(Q)echo '#include "$$<"' >$$(basename $$@)
	$(Q)$(CC) $(3) -MD -MP -x c-header -c $$(basename $$@) -o $$@
endef
$(eval $(call precompiled_rule,precompiled,common/base/precompiled.h,$(CFLAGS_ALL)))
# clang fails instead of reading NAME.h, so it uses no precompiled header.
precompiled = $(if $(IS_CLANG),,$(BUILD)/obj/$(1).h.gch)
# ccache needs -fpch-preprocess and this setting.
use_precompiled = $(if $(IS_CLANG),,-fpch-preprocess -include $(BUILD)/obj/$(1).h)
export CCACHE_SLOPPINESS ?= pch_defines,time_macros
PRECOMPILED := $(call use_precompiled,precompiled)
# This file turns _FORTIFY_SOURCE off before it includes a system header.
$(BUILD)/obj/common/net/loop/fiber.o: PRECOMPILED :=

# The benchmarks spend almost no time in these folders, and -O1 compiles them a quarter faster.
COLD_FOLDERS := common/auth common/net/scripts common/query/schema common/query/script common/repl/members common/tools \
	$(addprefix common/node/,catalog diagnostics replication tools users) \
	$(addprefix common/service/,faults options parameters profiling) \
	$(addprefix mongos/,analysis chunks ddl diagnostics tools) configsvr shardd/consistency shardd/ddl \
	$(addprefix deploy/cli/,cluster plan/rehearsal test watch) tests/chaos tests/simulator/driver tests/support
COLD_FLAGS := -O1 $(O1_WARNINGS)
# $(call flags_of,SOURCE) gives the compiler's flags for a C file.
flags_of = $(if $(filter $(COLD_FOLDERS:%=%/%),$(1)),$(patsubst -O2,$(COLD_FLAGS),$(CFLAGS_ALL)),$(CFLAGS_ALL))

# -MMD omits the libraries' headers, so the objects depend on the file that pins the libraries' versions.
$(BUILD)/obj/%.o: %.c deploy/libraries/sources.txt $(call precompiled,precompiled) | $(FETCHED)
	$(call announce,CC,$<)
	$(Q)$(CC) $(call flags_of,$<) $(PRECOMPILED) -MMD -MP -c $< -o $@

# C++ is only what wraps a library of that language; $(CC) compiles it as well. Without sanitizers: with them the
# library's containers are laid out in another way than the library has them.
$(BUILD)/obj/%.o: %.cc deploy/libraries/sources.txt | $(FETCHED)
	$(call announce,CC,$<)
	$(Q)$(CC) $(CXXFLAGS_ALL) -MMD -MP -c $< -o $@

define layer_rule
$(call library,$(1)): $(call objects,$(1)) $(FETCHED_ARCHIVES)
	$$(archive)
endef
$(foreach l,$(LAYERS),$(eval $(call layer_rule,$(l))))

# The libraries of a layer and of all layers below it, in link order.
upto = $(if $(filter $(1),$(firstword $(2))),$(firstword $(2)),$(firstword $(2)) $(call upto,$(1),$(wordlist 2,$(words $(2)),$(2))))
link_upto = $(foreach l,$(call reverse,$(call upto,$(1),$(LAYERS))),$(call library,$(l)))
# The router and the launcher store nothing, so they are linked without store, repl and node.
daemon_link = $(if $(filter mongos deploy/%,$(1)),$(call link_upto,common/tools),$(LINK))

define daemon_rule
$(call program,$(1)): $(call objects,$(1)) $(call daemon_link,$(1))
	$$(call announce,LD,$$@)
	$(Q)$(CC) $(LDFLAGS) $(PROGRAM_LDFLAGS) -o $$@ $(call objects,$(1)) $(call daemon_link,$(1)) $(PROGRAM_LIBS) $(LIBS_$(1))
endef
$(foreach d,$(DAEMONS),$(eval $(call daemon_rule,$(d))))

# The container image is built without the tests.
-include tests/tests.mk tests/simulator/simulator.mk
include deploy/release/release.mk

# --- the targets for users and contributors ---
# Prints the list at the top of this file.
.PHONY: help
help:
	@sed -n '3,/^#$$/s/^# \{0,1\}//p' Makefile

.PHONY: deps lint-deps run stop revive install uninstall lint-quick lint lint-chart format bench bench-mongodb clean compile_commands.json
deps:
	$(Q)deploy/install-packages.sh
lint-deps:
	$(Q)deploy/install-packages.sh --lint

# DATA is relative to the caller's folder, which PWD still names after `make -C`.
CLUSTER = cd "$(or $(PWD),$(CURDIR))" && BIN="$(abspath $(BUILD))" "$(CURDIR)/deploy/local-cluster.sh"
run: deps
	$(build) all
	$(Q)$(CLUSTER) start
stop revive:
	$(Q)$(CLUSTER) $@

PREFIX ?= /usr/local
INSTALL = $(DESTDIR)$(PREFIX)
install: deps
	$(build) all
	$(Q)install -d "$(INSTALL)/bin" "$(INSTALL)/lib/shardlet/bin"
	$(Q)install $(BUILD)/shardlet "$(INSTALL)/bin/"
	$(Q)install $(BUILD)/mongos $(BUILD)/configsvr $(BUILD)/shardd $(BUILD)/mongod "$(INSTALL)/lib/shardlet/bin/"
	$(Q)deploy/release/install-help.sh $(BUILD)/shardlet "$(INSTALL)"
	@echo "Installed: $(INSTALL)/bin/shardlet"
uninstall:
	$(Q)rm -rf "$(INSTALL)/bin/shardlet" "$(INSTALL)/lib/shardlet" "$(INSTALL)/share/man/man1/shardlet.1.gz" \
	  "$(INSTALL)/share/bash-completion/completions/shardlet" "$(INSTALL)/share/doc/shardlet"

LIST_C_FILES := git ls-files '*.c' '*.h' '*.cc'
lint-quick: lint-deps
	$(Q)$(LIST_C_FILES) | xargs -P $(JOBS) -n 200 clang-format-22 --dry-run --Werror
	$(Q)tests/layers.sh
	$(Q)tests/allocations.sh
# scripts.sh uses only one core, so it runs beside tidy.sh.
lint: lint-quick
	$(Q)$(MAKE) --no-print-directory -s fetch
	$(Q)echo tests/tidy.sh tests/scripts.sh | xargs -P 2 -n 1 bash
lint-chart:
	$(Q)tests/release/kubernetes/lint.sh

format: lint-deps
	$(Q)$(LIST_C_FILES) | xargs -P $(JOBS) -n 200 clang-format-22 -i
	$(Q)page=common/tools/live_view/page && "$$(tests/node.sh --dev)" tests/node_modules/prettier/bin/prettier.cjs \
	  --ignore-path $$page/.prettierignore --log-level warn --write "$$page/*.js"

bench: deps
	$(build) all
	$(Q)BIN=$(BUILD) tests/bench/run.sh

bench-mongodb: deps
	$(build) all
	$(Q)BIN=$(BUILD) "$$(tests/node.sh --dev)" tests/bench/mongodb/run.mjs

# The flags with which a tool can parse any source file.
TOOL_FLAGS = -D_GNU_SOURCE -DSHARDLET_VERSION=\"$(VERSION)\" -I. $(FETCHED_CFLAGS) \
	$(shell pkg-config --cflags $(PACKAGES) 2>/dev/null | sed 's/-I/-isystem /g') \
	$(MONGOC_CFLAGS)
.PHONY: version print-tool-flags
version:
	@echo $(VERSION)
print-tool-flags:
	@echo $(filter -W%,$(CFLAGS_ALL)) $(TOOL_FLAGS)
compile_commands.json: $(FETCHED)
	$(Q)find $(LAYERS) $(DAEMONS) deploy/release tests -name node_modules -prune -o \( -name '*.c' -o -name '*.cc' \) -print | \
	  sort | deploy/compile-commands.sh $(CC) $(filter -W%,$(CFLAGS_ALL)) $(TOOL_FLAGS) >$@

clean:
	$(Q)rm -rf $(BUILD) $(if $(filter file,$(origin BUILD)),build-*/ deploy/npm/dist compile_commands.json)

-include $(shell find $(BUILD)/obj -name '*.d' 2>/dev/null)
