# The static program, the program of the container images, and the release tarballs. The top-level Makefile includes this file.
#
# The static program is linked from the objects of the ordinary build, so a native release compiles only the libraries of
# which Debian has no static archive.

STATIC := $(BUILD)/static
STATIC_OBJECTS := $(BUILD)/obj/static
program_name = $(notdir $(call program,$(1)))
DAEMON_NAMES := $(filter-out shardlet,$(foreach d,$(DAEMONS),$(call program_name,$(d))))

# The programs define functions of the same names, so each becomes one object in which only NAME_main is visible.
define combined_rule
$(STATIC_OBJECTS)/$(call program_name,$(1)).o: $(call objects,$(1))
	$$(call announce,LD,$$@)
	$(Q)$(TOOL_PREFIX)ld -r -o $$@.all $$^
	$(Q)$(TOOL_PREFIX)objcopy --redefine-sym main=$(call program_name,$(1))_main \
	  --keep-global-symbol=$(call program_name,$(1))_main $$@.all $$@ && rm $$@.all
endef
$(foreach d,$(DAEMONS),$(eval $(call combined_rule,$(d))))

ZONES := /usr/share/zoneinfo
$(STATIC_OBJECTS)/zones.o: deploy/release/zones.sh deploy/release/embed.sh common/query/zones.h $(wildcard $(ZONES)/tzdata.zi) | $(FETCHED)
	$(call announce,CC,$(ZONES))
	$(Q)$< $(ZONES) >$(@:.o=.c) && CCACHE_DISABLE=1 $(CC) $(CFLAGS_ALL) -c $(@:.o=.c) -o $@

# See release_without_gnutls() in main.c.
WITHOUT_GNUTLS = $$($(TOOL_PREFIX)nm --quiet --undefined-only $(SYSROOT)/usr/lib/$(TRIPLET)/libmicrohttpd.a | \
	awk '$$2 ~ /^_?gnutls_/ && !seen[$$2]++ { print "-Wl,--defsym=" $$2 "=release_without_gnutls" }')
# Only the readers of tar and ZIP are linked, so libarchive needs none of its other dependencies, such as libxml2.
# main.c explains the wrapper.
ARCHIVE_STATIC_LIBS := $(LIBS_deploy/cli) -lbz2 -lnettle -Wl,--wrap=nl_langinfo
STATIC_LIBS = $(RAFT_LIBS) $(LIBS_mongos) $(ARCHIVE_STATIC_LIBS) $(call prefer_archive,-luv,$(UV_ARCHIVE),\
	$(call prefer_archive,$(BSON_LIBS),$(BSON_ARCHIVE),$(shell $(PKG_CONFIG) --libs $(PACKAGES)))) \
	-licudata $(OTHER_LIBS) -lstdc++
COMBINED := $(BUILD)/obj/deploy/release/main.o $(patsubst %,$(STATIC_OBJECTS)/%.o,zones shardlet $(DAEMON_NAMES)) $(LINK)
# The linker warns about each glibc function that could load a shared library, which main.c prevents. Its output is
# therefore shown only if it fails.
$(STATIC)/shardlet: $(COMBINED) $(S2_ARCHIVE)
	$(call announce,LD,$@)
	$(Q)$(CC) $(SYSROOT_FLAGS) $(LDFLAGS) -static-pie -s -o $@ $(COMBINED) $(WITHOUT_GNUTLS) $(S2_STATIC_LIBS) \
	  $(STATIC_LIBS) 2>$(STATIC_OBJECTS)/link.log || { cat $(STATIC_OBJECTS)/link.log >&2; exit 1; }
	$(Q)for name in $(DAEMON_NAMES); do ln -sf shardlet $(@D)/$$name; done

# $(call write_licenses,FOLDER,S2) is a line of a recipe. S2 is the package or the packages.txt that supplied that library.
write_licenses = $(Q)deploy/release/licenses.sh $(1) "$(CC)" $(SYSTEM_PACKAGES) tzdata \
	$(sort $(filter %/packages.txt,$(FETCHED)) $(2))
$(STATIC)/licenses/SOURCES.txt: deploy/release/licenses.sh $(STATIC)/shardlet
	$(call write_licenses,$(@D),$(S2_SOURCE)/packages.txt)

# The target image-files fills this folder, which becomes /usr/lib/shardlet in the container images.
IMAGE_FILES := $(BUILD)/image
ifneq ($(filter $(S2_ARCHIVE),$(FETCHED_ARCHIVES)),)
# A cross build compiles S2 in any case, so its image gets the static program.
image-files: static-files
	$(Q)install -D $(STATIC)/shardlet $(IMAGE_FILES)/bin/shardlet && cp -R $(STATIC)/licenses $(IMAGE_FILES)/
else
# Compiling S2 takes almost as long as compiling shardlet, so the images use Debian's shared library. Only S2 and its
# dependencies are shared, because the other libraries load and run faster if they are static.
IMAGE_SHARED_LIBS := -lssl -lcrypto -lstdc++ -lm -lpthread -ldl -lrt
# The program has its own loader and libraries, so it runs on any base image. Unlike the newer tag RUNPATH, the tag RPATH
# also applies to the dependencies of the libraries.
IMAGE_LDFLAGS := -Wl,--dynamic-linker=/usr/lib/shardlet/lib/ld.so,-rpath=/usr/lib/shardlet/lib,--disable-new-dtags,--gc-sections
image-files: $(COMBINED)
	$(Q)mkdir -p $(IMAGE_FILES)/bin
	$(Q)$(CC) $(LDFLAGS) $(PROGRAM_LDFLAGS) $(IMAGE_LDFLAGS) -s -o $(IMAGE_FILES)/bin/shardlet $(COMBINED) $(WITHOUT_GNUTLS) \
	  -Wl,-Bstatic $(filter-out $(IMAGE_SHARED_LIBS),$(STATIC_LIBS)) -Wl,-Bdynamic $(S2_LIBS) $(IMAGE_SHARED_LIBS)
	$(Q)deploy/release/shared-libraries.sh $(IMAGE_FILES)/bin/shardlet $(IMAGE_FILES)/lib "$(CC)"
	$(call write_licenses,$(IMAGE_FILES)/licenses,libs2-dev)
endif

RELEASE ?= $(BUILD)/release
RELEASE_NAME := shardlet-$(VERSION)-linux-$(patsubst amd64,x86_64,$(ARCHITECTURE))
$(RELEASE)/$(RELEASE_NAME).tar.gz: $(STATIC)/licenses/SOURCES.txt LICENSE $(wildcard deploy/docs/*.md deploy/docs/*/*.md)
	$(call announce,TAR,$@)
	$(Q)rm -rf $(STATIC_OBJECTS)/$(RELEASE_NAME) && mkdir -p $(STATIC_OBJECTS)/$(RELEASE_NAME)/bin
	$(Q)cp -d $(addprefix $(STATIC)/,shardlet $(DAEMON_NAMES)) $(STATIC_OBJECTS)/$(RELEASE_NAME)/bin/
	$(Q)cp -R $(STATIC)/licenses LICENSE deploy/docs/install.md $(STATIC_OBJECTS)/$(RELEASE_NAME)/
	$(Q)deploy/release/install-manual.sh $(STATIC_OBJECTS)/$(RELEASE_NAME)
	$(Q)tar -C $(STATIC_OBJECTS) --sort=name --owner=0 --group=0 --numeric-owner --mode=a+rX,go-w -czf $@.new $(RELEASE_NAME)
	$(Q)mv $@.new $@ && rm -r $(STATIC_OBJECTS)/$(RELEASE_NAME)

.PHONY: layers static-files image-files tarball-file part static package release
layers: $(LINK)
static-files: $(STATIC)/licenses/SOURCES.txt
tarball-file: $(RELEASE)/$(RELEASE_NAME).tar.gz

# Makes the target PART for one architecture, as a layer of deploy/Dockerfile.
part:
	$(call build_for,$(ARCHITECTURES),$(PART))

static:
	$(Q)deploy/check-system.sh --static
	$(foreach a,$(or $(ARCHITECTURES),$(NATIVE_ARCHITECTURE)),$(call build_for,$(a),static-files))

release:
	$(Q)deploy/check-system.sh --static
	$(foreach a,$(or $(ARCHITECTURES),amd64 arm64),$(call build_for,$(a),tarball-file))
	$(Q)cd $(RELEASE) && sha256sum shardlet-$(VERSION)-linux-*.tar.gz | tee SHA256SUMS

package:
	$(Q)BUILD=$(BUILD) deploy/package.sh
