# Libraries that a distribution may lack or have in another version. The top-level Makefile includes this file.
#
# fetch-source.sh unpacks the libraries of sources.txt into LIBRARY_CACHE. They are compiled there and linked statically.
# Each library adds to these variables:
#
#   FETCHED           the packages.txt of each fetched folder, and generated headers; compilation waits for them
#   FETCHED_CFLAGS    the compiler's options, mainly the include folders
#   FETCHED_ARCHIVES  archives that are compiled here; linking waits for them
#   SYSTEM_PACKAGES   the Debian packages that are used instead, for the release's list of licences

# The build folders of a checkout share one cache. Any other build folder has its own.
LIBRARY_CACHE ?= $(if $(filter build build-%,$(BUILD)),build,$(BUILD))/libraries
export LIBRARY_CACHE
# Third-party code has its own flags, because one compiled copy serves every kind of build.
LIBRARY_CFLAGS ?= -O2 -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -fstack-protector-strong
LIBRARY_CFLAGS_ALL = -w -Wno-psabi -fPIE -ffp-contract=off -ffunction-sections -fdata-sections $(SYSROOT_FLAGS) $(LIBRARY_CFLAGS)

SUITE := $(shell . /etc/os-release 2>/dev/null; echo "$${UBUNTU_CODENAME:-$${DEBIAN_CODENAME:-$$VERSION_CODENAME}}")
NATIVE_ARCHITECTURE := $(patsubst x86_64,amd64,$(patsubst aarch64,arm64,$(shell uname -m)))
# CROSS is the Debian name of the target's architecture, if that is not the machine's own.
ARCHITECTURE := $(or $(CROSS),$(NATIVE_ARCHITECTURE))
triplet = $(patsubst amd64,x86_64,$(patsubst arm64,aarch64,$(1)))-linux-gnu
TRIPLET := $(call triplet,$(ARCHITECTURE))
SYSTEM_NAME := $(or $(SUITE),$(shell . /etc/os-release 2>/dev/null; echo "$${ID:-linux}$$VERSION_ID"))
# The folders are named after the pinned checksums, so a cache never supplies a library that lacks a new patch.
PINS := $(firstword $(shell grep '^[a-z]' deploy/libraries/sources.txt | cksum))
LIBRARY_SOURCES := $(LIBRARY_CACHE)/source-$(PINS)
CACHE := $(LIBRARY_CACHE)/$(SYSTEM_NAME)-$(ARCHITECTURE)-$(PINS)
DISTRIBUTION_PACKAGES := $(shell sed -n 's/^library  *\([^ ]*\).*/\1/p' deploy/libraries/requirements.txt)

# A build lists the missing and outdated libraries before it downloads or compiles anything. A cross build fetches its own.
$(CACHE)/system-checked: deploy/libraries/requirements.txt
	$(Q)$(if $(CROSS),,CC="$(CC)" deploy/check-system.sh &&) mkdir -p $(@D) && touch $@
$(patsubst %,$(LIBRARY_SOURCES)/%/packages.txt,abseil liblingua-stopwords-perl lucene++ quickjs-ng raft s2geometry): \
		| $(CACHE)/system-checked
	$(Q)deploy/libraries/fetch-source.sh $(notdir $(@D)) $(@D)

# $(call compile_library,OPTIONS,SOURCE) is the recipe for an object. The object is renamed when it is complete, because the
# cache outlives an interrupted build.
define compile_library
$(call announce,CC,$(patsubst $(CACHE)/%,%,$(2:$(LIBRARY_SOURCES)/%=%)))
$(Q)$(CC) $(1) $(LIBRARY_CFLAGS_ALL) -c $(2) -o $@.new && mv $@.new $@
endef
# $(call system_archive,FILE...) is the path of the first of these static libraries that the system has, or else empty.
system_archive = $(firstword $(filter /%,$(foreach f,$(1),$(shell $(CC) $(SYSROOT_FLAGS) -print-file-name=$(f) 2>/dev/null))))
# $(call installed,PACKAGE,VERSION) is not empty if the system has that upstream version and the build is native.
installed = $(if $(CROSS),,$(filter installed:$(2)-%,$(shell dpkg-query -W -f '$${db:Status-Status}:$${Version} ' $(1) 2>/dev/null)))

# --- the distribution's libraries, which a cross build unpacks for its target ---
PKG_CONFIG := pkg-config
ifdef CROSS
SYSROOT := $(abspath $(CACHE)/root)
SYSROOT_FLAGS := --sysroot=$(SYSROOT) -B$(SYSROOT)/usr/lib/$(TRIPLET) -L$(SYSROOT)/usr/lib/$(TRIPLET)
# An include option for the root's /usr/include would mix its glibc headers with those of the cross compiler.
PKG_CONFIG := PKG_CONFIG_SYSROOT_DIR=$(SYSROOT) PKG_CONFIG_LIBDIR=$(SYSROOT)/usr/lib/$(TRIPLET)/pkgconfig \
	PKG_CONFIG_SYSTEM_INCLUDE_PATH=$(SYSROOT)/usr/include:$(SYSROOT)/usr/include/$(TRIPLET) pkg-config
TOOL_PREFIX := $(TRIPLET)-
FETCHED += $(CACHE)/root/packages.txt
FETCHED_CFLAGS += $(SYSROOT_FLAGS)
# The program is linked with this glibc, which has Debian's security updates. Its headers include those of the kernel.
$(CACHE)/root/packages.txt: deploy/libraries/requirements.txt
	$(Q)rm -rf $(@D)
	$(Q)deploy/libraries/fetch-binary.sh $(SUITE) $(ARCHITECTURE) $(@D) $(DISTRIBUTION_PACKAGES) linux-libc-dev
else
SYSTEM_PACKAGES += $(DISTRIBUTION_PACKAGES)
endif

# --- libbson and libmongoc, whose names changed in version 2. Only the tests use libmongoc. ---
ifeq ($(shell $(PKG_CONFIG) --exists bson2 2>/dev/null && echo found),)
BSON_PACKAGE := libbson-1.0
MONGOC_PACKAGE := libmongoc-1.0
else
BSON_PACKAGE := bson2
MONGOC_PACKAGE := mongoc2
# Version 2 deprecates bson_append_array_begin(), and Debian 12's version lacks the replacement.
FETCHED_CFLAGS += -Wno-deprecated-declarations
endif
BSON_LIBS := -l$(BSON_PACKAGE:lib%=%)
MONGOC_CFLAGS := $(patsubst -I%,-isystem %,$(shell $(PKG_CONFIG) --cflags $(MONGOC_PACKAGE) 2>/dev/null))
MONGOC_LIBS := $(shell $(PKG_CONFIG) --libs $(MONGOC_PACKAGE) 2>/dev/null)

# --- the system's static libraries. Each variable is empty if the distribution has only the shared library. ---
driver_archive = $(call system_archive,$(patsubst %-1.0,%-static-1.0,$(1:%2=lib%2)).a)
BSON_ARCHIVE := $(call driver_archive,$(BSON_PACKAGE))
MONGOC_ARCHIVE = $(call driver_archive,$(MONGOC_PACKAGE))
SQLITE_ARCHIVE := $(call system_archive,libsqlite3.a)
UV_ARCHIVE = $(call system_archive,libuv_a.a libuv.a)
# $(call prefer_archive,OPTION,ARCHIVE,LINKER OPTIONS) replaces the option with the archive, if the system has it.
prefer_archive = $(patsubst $(1),$(or $(2),$(1)),$(3))
# $(call needed_by,SHARED LIBRARY) lists the file names of the shared libraries that it is linked with.
needed_by = $(shell objdump -p $(1) 2>/dev/null | sed -n 's/^ *NEEDED *//p')
# The libraries that MONGOC_ARCHIVE needs. They depend on how the distribution configured it, so the shared library is asked.
MONGOC_ARCHIVE_LIBS = $(addprefix -l:,$(filter-out libbson% libc.% ld-%,\
	$(call needed_by,$(dir $(MONGOC_ARCHIVE))lib$(MONGOC_PACKAGE:lib%=%).so)))

# --- raft: only 0.22.1 is tested, and 0.22.0 can free a batch of entries twice ---
# These are the files of the state machine. shardlet has its own storage and transport.
RAFT_FILES := byte client configuration convert election entry err heap legacy log membership message progress raft random \
	recv recv_append_entries recv_append_entries_result recv_install_snapshot recv_request_vote recv_request_vote_result \
	recv_timeout_now replication restore snapshot state timeout tracing trail
RAFT_SOURCE := $(LIBRARY_SOURCES)/raft
RAFT_LIBS := $(CACHE)/libraft.a
FETCHED += $(RAFT_SOURCE)/packages.txt $(RAFT_SOURCE)/include/raft.h
FETCHED_CFLAGS += -isystem $(RAFT_SOURCE)/include
FETCHED_ARCHIVES += $(RAFT_LIBS)
# This setting and NDEBUG are the defaults of raft's configure script, for which common/repl/consensus is written.
$(RAFT_SOURCE)/include/raft.h: | $(RAFT_SOURCE)/packages.txt
	$(Q)sed 's/@enable_v0@/yes/' $@.in >$@.$$$$ && mv $@.$$$$ $@
# The simulator's linker script expects raft's trace buffers in the section .bss.
$(CACHE)/libraft/%.o: LIBRARY_CFLAGS_ALL += -fno-data-sections
$(CACHE)/libraft/%.o: | $(FETCHED)
	$(call compile_library,-std=c11 -D_GNU_SOURCE -DNDEBUG -fno-omit-frame-pointer,$(RAFT_SOURCE)/src/$*.c)
$(RAFT_LIBS): $(RAFT_FILES:%=$(CACHE)/libraft/%.o)
	$(archive)

# --- S2 0.10.0 and its Abseil ---
# Debian has no static archive of S2, and Debian 13 has no S2 at all. These are the files that common/geo needs.
S2_FILES := encoded_s2cell_id_vector encoded_s2point_vector encoded_string_vector id_set_lexicon mutable_s2shape_index r2rect \
	s1angle s1chord_angle s1interval s2boolean_operation s2builder s2builder_graph s2builderutil_s2polygon_layer \
	s2builderutil_s2polyline_vector_layer s2builderutil_snap_functions s2cap s2cell s2cell_id s2cell_index s2cell_union \
	s2closest_cell_query s2closest_edge_query s2closest_point_query s2contains_vertex_query s2coords s2crossing_edge_query s2debug \
	s2edge_clipping s2edge_crosser s2edge_crossings s2edge_distances s2latlng s2latlng_rect s2latlng_rect_bounder s2loop \
	s2loop_measures s2measures s2memory_tracker s2metrics s2min_distance_targets s2padded_cell s2point_compression \
	s2pointutil s2polygon s2polyline s2polyline_simplifier s2predicates s2region s2region_coverer s2shape_index \
	s2shape_index_measures s2shape_measures s2shapeutil_contains_brute_force s2shapeutil_range_iterator \
	s2shapeutil_visit_crossing_edge_pairs s2text_format s2wedge_relations util/bits/bit-interleave util/bits/bits \
	util/coding/coder util/coding/varint util/math/exactfloat/exactfloat
ABSEIL_FILES := base/internal/cycleclock base/internal/low_level_alloc base/internal/raw_logging base/internal/spinlock \
	base/internal/spinlock_wait base/internal/sysinfo base/internal/thread_identity base/internal/throw_delegate \
	base/internal/unscaledcycleclock container/internal/raw_hash_set debugging/internal/address_is_readable \
	debugging/internal/demangle debugging/internal/elf_mem_image debugging/internal/vdso_support debugging/stacktrace \
	debugging/symbolize hash/internal/city hash/internal/hash hash/internal/low_level_hash numeric/int128 strings/ascii \
	strings/charconv strings/internal/charconv_bigint strings/internal/charconv_parse strings/internal/memutil \
	strings/internal/str_format/arg strings/internal/str_format/bind strings/internal/str_format/extension \
	strings/internal/str_format/float_conversion strings/internal/str_format/output strings/internal/str_format/parser \
	strings/match strings/numbers strings/str_cat strings/str_split strings/string_view \
	synchronization/internal/create_thread_identity synchronization/internal/graphcycles \
	synchronization/internal/per_thread_sem synchronization/internal/waiter synchronization/mutex time/clock time/duration \
	time/time
S2_SOURCE := $(LIBRARY_SOURCES)/s2geometry
S2_ARCHIVE := $(CACHE)/libs2.a
# The functions that common/geo never reaches are dropped, because they refer to files that are not compiled.
S2_STATIC_LIBS = -Wl,--gc-sections $(S2_ARCHIVE) $(ABSEIL_LIBS) -lcrypto -lstdc++
ifneq ($(call installed,libs2-dev,0.10.0),)
# S2's headers use libraries that it is linked with, whose names differ between releases.
S2_LIBS := -ls2 $(addprefix -l:,$(filter libabsl%,$(call needed_by,/usr/lib/$(TRIPLET)/libs2.so))) -lstdc++
ABSEIL_LIBS := -Wl,--start-group /usr/lib/$(TRIPLET)/libabsl_*.a -Wl,--end-group
SYSTEM_PACKAGES += libabsl-dev
else
S2_LIBS = $(S2_STATIC_LIBS)
ABSEIL_SOURCE := $(LIBRARY_SOURCES)/abseil
ABSEIL_CFLAGS := -isystem $(ABSEIL_SOURCE)
FETCHED += $(S2_SOURCE)/packages.txt $(ABSEIL_SOURCE)/packages.txt
FETCHED_CFLAGS += -isystem $(S2_SOURCE)/src $(ABSEIL_CFLAGS)
FETCHED_ARCHIVES += $(S2_ARCHIVE)
$(S2_ARCHIVE): $(ABSEIL_FILES:%=$(CACHE)/abseil/%.o)
endif
# The standard headers of GCC 13 and newer no longer include <cstdint> for older code.
S2_CFLAGS := -std=gnu++17 -include cstdint -DNDEBUG -DABSL_MIN_LOG_LEVEL=1 -I$(S2_SOURCE)/src $(ABSEIL_CFLAGS)
$(CACHE)/abseil/%.o: | $(FETCHED)
	$(call compile_library,$(S2_CFLAGS),$(ABSEIL_SOURCE)/absl/$*.cc)
$(CACHE)/s2/%.o: | $(S2_SOURCE)/packages.txt $(FETCHED)
	$(call compile_library,$(S2_CFLAGS),$(S2_SOURCE)/src/s2/$*.cc)
$(S2_ARCHIVE): $(S2_FILES:%=$(CACHE)/s2/%.o)
	$(archive)

# --- QuickJS-NG, which Debian 12 lacks ---
# quickjs-libc is left out, because it would give scripts access to files and processes.
QUICKJS_FILES := quickjs dtoa libregexp libunicode
QUICKJS_SOURCE := $(LIBRARY_SOURCES)/quickjs-ng
QUICKJS_ARCHIVE := $(CACHE)/libquickjs.a
QUICKJS_PATCH := deploy/libraries/quickjs-ng.patch
# The corrected copy and its objects are named after the patch's checksum, so a cache never supplies an outdated object.
# The patch must not change quickjs.h, because shardlet includes the original.
QUICKJS_COPY := $(CACHE)/quickjs-$(firstword $(shell cksum <$(QUICKJS_PATCH)))
FETCHED += $(QUICKJS_SOURCE)/packages.txt
FETCHED_CFLAGS += -isystem $(LIBRARY_SOURCES)
FETCHED_ARCHIVES += $(QUICKJS_ARCHIVE)
# The copy gets its name when it is complete. If that name exists by then, a parallel build was faster.
$(QUICKJS_COPY)/quickjs.c: | $(QUICKJS_SOURCE)/packages.txt
	$(Q)work=$(@D).$$$$; trap 'rm -rf $$work' EXIT; mkdir -p $$work && cp $(QUICKJS_SOURCE)/*.[ch] $$work || exit; \
		patch --silent --batch --forward --fuzz=0 -p1 -d $$work <$(QUICKJS_PATCH) || \
			{ echo "$(QUICKJS_PATCH) does not apply to the pinned version of QuickJS-NG." >&2; exit 1; }; \
		mv -T $$work $(@D) || test -e $@
# -O1 halves the time of the build's largest file, and no benchmark runs scripts.
$(QUICKJS_COPY)/%.o: LIBRARY_CFLAGS := $(LIBRARY_CFLAGS:-O2=-O1)
# Without NDEBUG, an object that QuickJS leaks would end the process during a later command.
$(QUICKJS_COPY)/%.o: | $(QUICKJS_COPY)/quickjs.c $(FETCHED)
	$(call compile_library,-std=gnu17 -fwrapv -funsigned-char -D_GNU_SOURCE -DNDEBUG,$(@:.o=.c))
# After a return to an earlier patch, the objects are older than the archive, so the archive also depends on the patch.
$(QUICKJS_ARCHIVE): $(QUICKJS_FILES:%=$(QUICKJS_COPY)/%.o) $(QUICKJS_PATCH)
	$(archive)

# --- Snowball's stemmers and stop words ---
# MongoDB has the stemmers of 2010, and later releases give other stems in several languages. Lucene++ bundles that version.
STEMMER_LANGUAGES := danish dutch english finnish french german hungarian italian norwegian porter portuguese romanian russian \
	spanish swedish turkish
STEMMER_FILES := libstemmer/libstemmer_utf8 runtime/api runtime/utilities $(STEMMER_LANGUAGES:%=src_c/stem_UTF_8_%)
STEMMER_SOURCE := $(LIBRARY_SOURCES)/lucene++
STEMMER_ARCHIVE := $(CACHE)/libstemmer.a
STOP_WORDS_SOURCE := $(LIBRARY_SOURCES)/liblingua-stopwords-perl
FETCHED += $(STEMMER_SOURCE)/packages.txt $(STEMMER_SOURCE)/LICENSE $(STOP_WORDS_SOURCE)/packages.txt $(STOP_WORDS_SOURCE)/stop_words.h
FETCHED_ARCHIVES += $(STEMMER_ARCHIVE)
# Lucene++ omits Snowball's licence, which a release must include.
$(STEMMER_SOURCE)/LICENSE: | $(STEMMER_SOURCE)/packages.txt
	$(Q)cp deploy/libraries/snowball-license.txt $@
$(CACHE)/stemmer/%.o: | $(FETCHED)
	$(call compile_library,-std=gnu17,$(STEMMER_SOURCE)/src/contrib/snowball/libstemmer_c/$*.c)
$(STEMMER_ARCHIVE): $(STEMMER_FILES:%=$(CACHE)/stemmer/%.o)
	$(archive)
# Each Perl module has one list in qw(...), which becomes a macro such as SNOWBALL_STOP_EN.
$(STOP_WORDS_SOURCE)/stop_words.h: | $(STOP_WORDS_SOURCE)/packages.txt
	$(Q)LC_ALL=C sed -n -e 's/^package .*::\(..\);/#define SNOWBALL_STOP_\1 \\/p' \
		-e '/return qw(/,/);/{/qw(/d; s/^ *);//; s/^ *\(..*\)/"\1 " \\/; p}' $(@D)/lib/Lingua/StopWords/*.pm >$@.$$$$ && mv $@.$$$$ $@

.PHONY: fetch
fetch: $(FETCHED)
