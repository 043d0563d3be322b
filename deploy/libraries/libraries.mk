# Libraries that a distribution may lack or have in another version. The top-level Makefile includes this file.
#
# If the system has the required version, the build uses it. Otherwise fetch.sh unpacks Debian's package into LIBRARY_CACHE,
# and the library is linked statically. Each library adds to these variables:
#
#   FETCHED           the packages.txt of each fetched folder; compilation waits for them
#   FETCHED_CFLAGS    the include options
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
CACHE := $(LIBRARY_CACHE)/$(SUITE)-$(ARCHITECTURE)
DISTRIBUTION_PACKAGES := $(shell grep -v '^\#' deploy/libraries/packages.txt)

# $(call fetch,binary or source,SUITE,PACKAGE...) is the recipe for a target FOLDER/packages.txt.
fetch = deploy/libraries/fetch.sh $(1) $(2) $(ARCHITECTURE) $(@D) $(3)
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
# The program is linked with this glibc, which has the security updates that the cross compiler's copy lacks.
$(CACHE)/root/packages.txt: deploy/libraries/packages.txt
	$(Q)rm -rf $(@D)
	$(Q)$(call fetch,binary,$(SUITE),$(DISTRIBUTION_PACKAGES) libc6-dev)
else
SYSTEM_PACKAGES += $(DISTRIBUTION_PACKAGES) libc6-dev
endif

# --- raft: only 0.22.1 is tested, and 0.22.0 can free a batch of entries twice ---
RAFT_VERSION := 0.22.1
ifneq ($(if $(CROSS),,$(filter $(RAFT_VERSION),$(shell pkg-config --modversion raft 2>/dev/null))),)
RAFT_LIBS := $(shell pkg-config --libs-only-L raft) -l:libraft.a
SYSTEM_PACKAGES += libraft-dev
else
RAFT_LIBS := $(CACHE)/raft/usr/lib/$(TRIPLET)/libraft.a
FETCHED += $(CACHE)/raft/packages.txt
FETCHED_CFLAGS += -isystem $(CACHE)/raft/usr/include
$(CACHE)/raft/packages.txt:
	$(Q)$(call fetch,binary,bookworm-backports,libraft-dev)
	$(Q)grep -q ' raft $(RAFT_VERSION)-' $@ || { echo "Debian's libraft-dev is not version $(RAFT_VERSION)." >&2; rm -r $(@D); exit 1; }
endif

# --- S2 0.10.0 and its Abseil ---
# Debian has no static archive of S2, and Debian 13 has no S2 at all. These are the files that common/geo needs.
S2_FILES := encoded_s2cell_id_vector encoded_s2point_vector encoded_string_vector id_set_lexicon mutable_s2shape_index r2rect \
	s1angle s1chord_angle s1interval s2boolean_operation s2builder s2builder_graph s2builderutil_s2polygon_layer \
	s2builderutil_s2polyline_vector_layer s2builderutil_snap_functions s2cap s2cell s2cell_id s2cell_union \
	s2closest_edge_query s2closest_point_query s2contains_vertex_query s2coords s2crossing_edge_query s2debug \
	s2edge_clipping s2edge_crosser s2edge_crossings s2edge_distances s2latlng s2latlng_rect s2latlng_rect_bounder s2loop \
	s2loop_measures s2measures s2memory_tracker s2metrics s2min_distance_targets s2padded_cell s2point_compression \
	s2pointutil s2polygon s2polyline s2polyline_simplifier s2predicates s2region s2region_coverer s2shape_index \
	s2shape_index_measures s2shape_measures s2shapeutil_contains_brute_force s2shapeutil_range_iterator \
	s2shapeutil_visit_crossing_edge_pairs s2text_format s2wedge_relations util/bits/bit-interleave util/bits/bits \
	util/coding/coder util/coding/varint util/math/exactfloat/exactfloat
S2_SOURCE := $(LIBRARY_CACHE)/source/s2
S2_ARCHIVE := $(CACHE)/libs2.a
# The functions that common/geo never reaches are dropped, because they refer to files that are not compiled.
S2_STATIC_LIBS = -Wl,--gc-sections $(S2_ARCHIVE) -Wl,--start-group $(ABSEIL_ROOT)/usr/lib/$(TRIPLET)/libabsl_*.a -Wl,--end-group -lcrypto -lstdc++
ifneq ($(call installed,libs2-dev,0.10.0),)
# S2's headers use libraries that it is linked with, whose names differ between releases.
S2_LIBS := -Wl,--copy-dt-needed-entries -ls2 -Wl,--no-copy-dt-needed-entries -lstdc++
SYSTEM_PACKAGES += libabsl-dev
else
S2_LIBS = $(S2_STATIC_LIBS)
ABSEIL_ROOT := $(CACHE)/abseil
ABSEIL_CFLAGS := -isystem $(ABSEIL_ROOT)/usr/include
FETCHED += $(S2_SOURCE)/packages.txt $(ABSEIL_ROOT)/packages.txt
FETCHED_CFLAGS += -isystem $(S2_SOURCE)/src $(ABSEIL_CFLAGS)
FETCHED_ARCHIVES += $(S2_ARCHIVE)
$(ABSEIL_ROOT)/packages.txt:
	$(Q)$(call fetch,binary,bookworm,libabsl-dev)
endif
$(S2_SOURCE)/packages.txt:
	$(Q)$(call fetch,source,bookworm,s2geometry)
# The standard headers of GCC 13 and newer no longer include <cstdint> for older code.
# An object is renamed when it is complete, because the cache outlives an interrupted build.
$(CACHE)/s2/%.o: | $(S2_SOURCE)/packages.txt $(FETCHED)
	$(call announce,CC,s2/$*.cc)
	$(Q)$(CC) -std=gnu++17 -include cstdint -DNDEBUG -DABSL_MIN_LOG_LEVEL=1 -I$(S2_SOURCE)/src $(ABSEIL_CFLAGS) $(LIBRARY_CFLAGS_ALL) \
	  -c $(S2_SOURCE)/src/s2/$*.cc -o $@.new && mv $@.new $@
$(S2_ARCHIVE): $(S2_FILES:%=$(CACHE)/s2/%.o)
	$(archive)

# --- QuickJS, which Debian 12 lacks ---
# quickjs-libc is left out, because it would give scripts access to files and processes.
QUICKJS_FILES := quickjs cutils dtoa libregexp libunicode
QUICKJS_SOURCE := $(LIBRARY_CACHE)/source/quickjs
QUICKJS_ARCHIVE := $(CACHE)/libquickjs.a
FETCHED += $(QUICKJS_SOURCE)/packages.txt
FETCHED_CFLAGS += -isystem $(LIBRARY_CACHE)/source
FETCHED_ARCHIVES += $(QUICKJS_ARCHIVE)
$(QUICKJS_SOURCE)/packages.txt:
	$(Q)$(call fetch,source,trixie,quickjs)
# Without NDEBUG, an object that QuickJS leaks when memory runs out would end the process during a later command.
$(CACHE)/quickjs/%.o: | $(FETCHED)
	$(call announce,CC,quickjs/$*.c)
	$(Q)$(CC) -std=gnu17 -fwrapv -D_GNU_SOURCE -DNDEBUG -DCONFIG_VERSION='""' $(LIBRARY_CFLAGS_ALL) \
	  -c $(QUICKJS_SOURCE)/$*.c -o $@.new && mv $@.new $@
$(QUICKJS_ARCHIVE): $(QUICKJS_FILES:%=$(CACHE)/quickjs/%.o)
	$(archive)

.PHONY: fetch
fetch: $(FETCHED)
