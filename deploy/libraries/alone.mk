# Compiles one library without the rest of the tree, so that its layer in deploy/Dockerfile depends only on this folder.
#
#   make -f deploy/libraries/alone.mk libraries-s2 ARCHITECTURES=amd64

include deploy/libraries/rules.mk deploy/libraries/libraries.mk

.PHONY: libraries-quickjs libraries-s2 quickjs s2
libraries-quickjs libraries-s2: libraries-%:
	$(call build_for,$(ARCHITECTURES),$*)
quickjs: $(QUICKJS_ARCHIVE)
s2: $(S2_ARCHIVE)
