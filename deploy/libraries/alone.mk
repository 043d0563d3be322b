# Compiles libraries without the rest of the tree, so that their layers in deploy/Dockerfile do not depend on it.
#
#   make -f deploy/libraries/alone.mk libraries-s2 ARCHITECTURES=amd64

include deploy/libraries/rules.mk deploy/libraries/libraries.mk

.PHONY: libraries-required libraries-s2 required s2
libraries-required libraries-s2: libraries-%:
	$(call build_for,$(ARCHITECTURES),$*)
required: $(QUICKJS_ARCHIVE) $(FETCHED_ARCHIVES)
s2: $(S2_ARCHIVE)
