# Definitions that the top-level Makefile shares with alone.mk.

BUILD ?= build
JOBS ?= $(shell nproc)
Q := $(if $(filter 1,$(V)),,@)
# $(call announce,TOOL,FILE) begins a recipe: it prints a short line and makes the target's folder.
announce = @mkdir -p $(@D); echo "  $(1)  $(2)"
archive = $(Q)mkdir -p $(@D) && rm -f $@ && $(TOOL_PREFIX)ar rcsD $@ $(filter %.o,$^)
ifeq ($(origin CC),default)
CC := gcc
endif

# These builds run in a new make, because this one was read before the packages were installed.
USER_BUILD = --no-print-directory $(if $(Q),-s) $(if $(filter -j%,$(MAKEFLAGS)),,-j$(JOBS)) $(if $(filter file,$(origin WERROR)),WERROR=0)
# `$(build) TARGET...` is a recipe's line that makes the targets and shows its progress in a few lines.
build = $(Q)+$(if $(Q),deploy/libraries/progress.sh) $(MAKE) -f $(firstword $(MAKEFILE_LIST)) $(USER_BUILD)

# A cross build has a build folder of its own, and a new make reads the pkg-config files that `fetch` has unpacked.
is_cross = $(filter-out $(NATIVE_ARCHITECTURE),$(1))
target_variables = RELEASE=$(RELEASE) $(if $(call is_cross,$(1)),CROSS=$(1) BUILD=$(BUILD)/$(1) CC=$(call triplet,$(1))-gcc)
# $(call build_for,ARCHITECTURE,TARGET) is the part of a recipe that makes TARGET for that architecture.
define build_for
$(if $(filter amd64 arm64,$(1)),,$(error The architecture must be amd64 or arm64, not $(1)))
$(Q)deploy/install-packages.sh $(if $(call is_cross,$(1)),--cross $(call triplet,$(1)))
$(build) $(call target_variables,$(1)) fetch
$(build) $(call target_variables,$(1)) $(2)

endef
