# shardlet: build, run, test.
#
#   make run           install what is needed, build, start a cluster on this machine (PORT=27017 DATA=data SHARDS=2)
#                      MEMBERS=3: replica sets of 3 members;  BIND=0.0.0.0: reached from other machines
#   make stop          end it;  make revive: start those of its daemons again that were killed
#   make install       PREFIX=/usr/local: the program `shardlet`, which does the same from any folder
#   make package       the same as a Debian package
#   make test          install what is needed, build, run all tests
#   make unit          only the unit tests (unit-common/bson: of one layer);  make integration: those with real daemons
#   make fuzz          SECONDS=10: each parser of what comes from outside, under libFuzzer
#   make chaos         SECONDS=60 SEED=1: clients check a cluster while it is killed, stopped and cut apart
#   make oracle        replay MongoDB's recorded answers (FILE=update-arrays: one subject);  make record: record new ones
#   make features      rewrite deploy/features.md, the tables of operators, stages and commands
#   make differential  SEED=1 SECONDS=60: random statements on shardlet and on a real MongoDB
#   make administrator SECONDS=60 SEED=1: collections are moved, dropped, renamed at random, and nothing may be lost
#   make simulate      SEED=1 SHARDS=1000 CHUNKS=1000000: routing, balancing and moves under faults, in one process
#   make bench         measure speed and footprint against this machine's own limits;  AGAINST=DIR: beside other daemons
#   make               build/mongos, build/configsvr, build/shardd, build/shardlet, build/mongod
#   make deps          only install the Debian packages for building;  make test-deps: those for testing, too
#   make BUILD=DIR     the same into another folder;  SAN=1: with ASan and UBSan; TSAN=1: with TSan; CC=clang: with clang
#   make lint          clang-format, clang-tidy, the layers, ESLint, tsc, shellcheck;  make format: formats
#   make clean         removes build/
#
# Layers, lowest first; each is a static library that may use those before it. Unit tests of a layer link it and those below.

BUILD ?= build
ifeq ($(origin CC),default)
CC := gcc
endif
LAYERS := common/base common/geo common/bson common/query proto common/net common/service common/auth common/sharding common/store common/repl common/node
DAEMONS := mongos configsvr shardd deploy/launcher deploy/mongod
# A folder's program: its own name, but for the launcher's.
program = $(BUILD)/$(if $(filter deploy/launcher,$(1)),shardlet,$(notdir $(1)))
PACKAGES := icu-i18n icu-uc libbson-1.0 libuv sqlite3 raft libpcre2-8 libssl libcrypto zlib libzstd yaml-0.1 duktape

# Fortified functions need optimization and hide errors from the sanitizers. They also make gcc reject a result that is
# discarded with (void); the builds without them still check the project's own warn_unused_result functions.
HARDENING := -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -Wno-unused-result -Wformat-security -fstack-protector-strong -fstack-clash-protection
# Sanitizers report lines but no variables, and -g1 saves a quarter of the compile time.
CFLAGS ?= -O2 $(if $(SAN)$(TSAN)$(FUZZ),-g1,-g $(HARDENING))
LDFLAGS += -Wl,-z,relro,-z,now
# A newer compiler may have new warnings, so warnings are errors by default only with the compilers that CI uses.
WERROR ?= $(if $(filter $(if $(findstring clang,$(CC)),14.%,12),$(shell $(CC) -dumpversion 2>/dev/null)),1,0)
# gcc: truncating a text to fit its buffer is intended. clang 19: an enum constant is exact as a double.
NO_WARNINGS := $(if $(findstring clang,$(CC)),-Wno-enum-float-conversion,-Wno-format-truncation)
# -ffp-contract=off: a fused multiply-add, which arm64 has, rounds differently from MongoDB.
CFLAGS_ALL := -std=gnu17 -Wall -Wextra -Wshadow -Wconversion $(if $(filter 1,$(WERROR)),-Werror) -Wno-unused-parameter \
	-Wno-missing-field-initializers $(NO_WARNINGS) -fno-omit-frame-pointer -fno-plt -ffp-contract=off \
	-D_GNU_SOURCE -I. $(shell pkg-config --cflags $(PACKAGES) 2>/dev/null | sed 's/-I/-isystem /g') $(CFLAGS)
# S2's headers use libraries that it is linked with, whose names differ between releases.
S2_LIBS := -Wl,--copy-dt-needed-entries -ls2 -Wl,--no-copy-dt-needed-entries -lstdc++
# raft goes into the programs: Debian 12 has it in its backports only, which who installs them need not know.
LDLIBS_ALL := $(patsubst -lraft,-l:libraft.a,$(shell pkg-config --libs $(PACKAGES) 2>/dev/null)) $(S2_LIBS) -lstemmer -lsnappy -lmpfr -lgmp -lm -lpthread
# So do libbson and SQLite, which a request calls hundreds of times: through the dynamic linker's tables a point read takes
# 3 % longer. (Tests share libbson with the C driver.)
PROGRAM_LIBS := $(patsubst -lbson-1.0,-l:libbson-static-1.0.a,$(patsubst -lsqlite3,-l:libsqlite3.a,$(LDLIBS_ALL)))
# Libraries that a package brings along lie beside the programs (deploy/npm/prepack.sh). The old tag: theirs, too, are there.
PROGRAM_FLAGS := -Wl,--disable-new-dtags,-rpath,'$$ORIGIN/../lib:$$ORIGIN/../lib/shardlet/lib'
CXXFLAGS_ALL = $(filter-out -fsanitize% -fno-sanitize%,$(subst -std=gnu17,-std=gnu++17 -DNDEBUG,$(CFLAGS_ALL)))
ifeq ($(SAN),1)
CFLAGS_ALL += -fsanitize=address,undefined -fno-sanitize-recover=undefined -DSLOW_INVARIANTS=1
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
# The live view's page is taken into the router, by the assembler: a compiler's cache knows nothing of it.
$(BUILD)/obj/mongos/live_view/files.o: $(wildcard mongos/live_view/page/*)
$(BUILD)/obj/mongos/live_view/files.o: export CCACHE_DISABLE := 1
# So is the library of scripts.
$(BUILD)/obj/common/query/script/engine.o: $(wildcard common/query/script/library/*)
$(BUILD)/obj/common/query/script/engine.o: export CCACHE_DISABLE := 1

$(BUILD)/obj/%.o: %.c
	@mkdir -p $(@D)
	@echo "  CC  $<"
	@$(CC) $(CFLAGS_ALL) -MMD -MP -c $< -o $@

# C++ is only what wraps a library of that language; $(CC) compiles it as well. Without sanitizers: with them the
# library's containers are laid out in another way than the library has them.
$(BUILD)/obj/%.o: %.cc
	@mkdir -p $(@D)
	@echo "  CC  $<"
	@$(CC) $(CXXFLAGS_ALL) -MMD -MP -c $< -o $@

define layer_rule
$(call library,$(1)): $(call objects,$(1))
	@mkdir -p $$(@D)
	@rm -f $$@
	@ar rcsD $$@ $$^
endef
$(foreach l,$(LAYERS),$(eval $(call layer_rule,$(l))))

# The libraries of a layer and of all layers below it, in link order.
upto = $(if $(filter $(1),$(firstword $(2))),$(firstword $(2)),$(firstword $(2)) $(call upto,$(1),$(wordlist 2,$(words $(2)),$(2))))
link_upto = $(foreach l,$(call reverse,$(call upto,$(1),$(LAYERS))),$(call library,$(l)))
# The router and the launcher store nothing, so they are linked without store, repl and node.
daemon_link = $(if $(filter mongos deploy/%,$(1)),$(call link_upto,common/sharding),$(LINK))

define daemon_rule
$(call program,$(1)): $(call objects,$(1)) $(call daemon_link,$(1))
	@mkdir -p $$(@D)
	@echo "  LD  $$@"
	@$(CC) $(LDFLAGS) $(subst $$,$$$$,$(PROGRAM_FLAGS)) -o $$@ $(call objects,$(1)) $(call daemon_link,$(1)) $(PROGRAM_LIBS) $(LIBS_$(1))
endef
$(foreach d,$(DAEMONS),$(eval $(call daemon_rule,$(d))))

include tests/tests.mk

# --- what people call ---
# The list at the top of this file.
.PHONY: help
help:
	@sed -n '3,/^#$$/s/^# \{0,1\}//p' Makefile

.PHONY: deps test-deps run stop revive install package test lint format bench clean
deps:
	@deploy/install-packages.sh
test-deps:
	@deploy/install-packages.sh --tests

# The build starts in a new make: this one was read before the packages were there. DATA is relative to the caller's
# folder, which PWD still names after `make -C`.
CLUSTER = cd "$(or $(PWD),$(CURDIR))" && BIN="$(abspath $(BUILD))" "$(CURDIR)/deploy/local-cluster.sh"
run: deps
	@$(MAKE) --no-print-directory -s -j$(shell nproc) all
	@$(CLUSTER) start
stop revive:
	@$(CLUSTER) $@

PREFIX ?= /usr/local
INSTALL = $(DESTDIR)$(PREFIX)
install: deps
	@$(MAKE) --no-print-directory -s -j$(shell nproc) all
	@install -d "$(INSTALL)/bin" "$(INSTALL)/lib/shardlet/bin"
	@install $(BUILD)/shardlet "$(INSTALL)/bin/"
	@install $(BUILD)/mongos $(BUILD)/configsvr $(BUILD)/shardd $(BUILD)/mongod "$(INSTALL)/lib/shardlet/bin/"
	@echo "Installed: $(INSTALL)/bin/shardlet"

package: deps
	@BUILD=$(BUILD) deploy/package.sh

test: test-deps
	@tests/run-all.sh

C_FILES = $(shell git ls-files '*.c' '*.h' '*.cc')
lint: test-deps
	@clang-format --dry-run --Werror $(C_FILES)
	@tests/layers.sh
	@tests/scripts.sh
	@tests/tidy.sh

format:
	@clang-format -i $(C_FILES)

bench: deps
	@$(MAKE) --no-print-directory -j$(shell nproc) all
	@BIN=$(BUILD) tests/bench/run.sh

clean:
	@rm -rf $(BUILD)

-include $(shell find $(BUILD) -name '*.d' 2>/dev/null)
