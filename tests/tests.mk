# The rules that build and run the tests. The top-level Makefile includes this file.

# --- the tiers: see tests/README.md ---
# $(call run_tier,TIER,OPTION OF node.sh) is a recipe. The runner builds the programs that the selected tests need.
# CASE can select any case in any tier, so it needs all npm packages.
run_tier = $(Q)node=$$(tests/node.sh $(if $(CASE),--dev,$(2))) && BUILD=$(BUILD) JOBS=$(JOBS) exec "$$node" tests/support/runner/main.mjs $(1) $(T)
.PHONY: test tests check test-slow test-sanitized test-release soak unit integration
test tests check: test-deps
	$(call run_tier,quick)
test-slow: browser-deps
	$(call run_tier,slow,--dev)
test-sanitized: test-deps
	$(call run_tier,sanitized)
test-release: release-deps
	$(call run_tier,release,--dev)
soak: test-deps fuzz-deps
	$(call run_tier,soak,--dev)
unit integration: test-deps
	$(call run_tier,quick tests/$@)
$(addprefix unit-,$(LAYERS) $(DAEMONS) chaos): unit-%: test-deps
	$(call run_tier,quick tests/$(if $(filter chaos,$*),,unit/)$*)

.PHONY: test-deps c-test-deps release-deps fuzz-deps browser-deps
test-deps c-test-deps: %-deps:
	$(Q)deploy/install-packages.sh --$*s
fuzz-deps:
	$(Q)deploy/install-packages.sh --fuzz
browser-deps: test-deps
	$(Q)deploy/install-packages.sh --browser || echo "Continuing, because only one test needs a browser."
release-deps: test-deps
	$(Q)deploy/install-packages.sh --release || echo "Continuing, because most of these tests do not need them."

# The unit and integration tests compile for longer than their own code runs, so they are not optimized.
TEST_CFLAGS := $(filter-out $(HARDENING),$(CFLAGS_ALL)) $(MONGOC_CFLAGS) -O0
CMOCKA_CFLAGS := $(shell pkg-config --atleast-version=2 cmocka 2>/dev/null && echo -include tests/release/build/cmocka2.h)
$(eval $(call precompiled_rule,tests/precompiled,tests/support/precompiled.h,$(TEST_CFLAGS)))
$(call objects,tests/unit tests/integration): $(BUILD)/obj/%.o: %.c deploy/libraries/sources.txt $(call precompiled,tests/precompiled) | $(FETCHED)
	$(call announce,CC,$<)
	$(Q)$(CC) $(TEST_CFLAGS) $(call use_precompiled,tests/precompiled) $(CMOCKA_CFLAGS) -MMD -MP -c $< -o $@

# gold and lld link the many test programs several times as fast as the default linker. TEST_LINKER is empty if neither
# can link an empty program with this build's flags. It is computed once, at its first use.
working_linker = $(shell for option in -fuse-ld=gold -fuse-ld=lld; do echo 'int main(void) { return 0; }' | \
	$(CC) $(LDFLAGS) $$option -x c -o $(BUILD)/linker-check - 2>/dev/null && echo $$option && break; done; rm -f $(BUILD)/linker-check)
TEST_LINKER = $(eval TEST_LINKER := $(working_linker))$(TEST_LINKER)

# --- the harness: tests/support ---
# Only harness.c needs libmongoc. A cmocka program runs its cases through failed_case.c.
support_objects = $(1:%=$(BUILD)/obj/tests/support/%.o)
TEST_SUPPORT := $(call support_objects,children environment evidence folders ports wait)
HARNESS := $(call support_objects,harness) $(TEST_SUPPORT)
$(call support_objects,harness): CFLAGS_ALL += $(MONGOC_CFLAGS)
CASE_RUNNER := $(call support_objects,case_filter failed_case)
CMOCKA_LIBS := -Wl,--wrap=_cmocka_run_group_tests -lcmocka

# --- unit tests: tests/unit/<layer>/test_*.c, for example tests/unit/common/bson/test_bson.c ---
UNIT_SOURCES := $(sort $(shell find tests/unit -name 'test_*.c' 2>/dev/null))
# What a folder's unit tests share: its other files.
unit_support = $(patsubst %.c,$(BUILD)/obj/%.o,$(filter-out tests/unit/$(1)/test_%,$(wildcard tests/unit/$(1)/*.c)))
# The libraries a unit test links: its layer and those below, or all with its daemon's objects but main.
unit_layer = $(patsubst tests/unit/%/,%,$(dir $(1)))
unit_link = $(if $(filter $(call unit_layer,$(1)),$(LAYERS)),$(call link_upto,$(call unit_layer,$(1))),$(call program_parts,$(call unit_layer,$(1))) $(LINK))
# The program `shardlet` is linked as a library, because some of its functions have the same names as the harness's.
program_parts = $(if $(filter deploy/cli,$(1)),$(call library,$(1)),$(filter-out %/main.o,$(call objects,$(1))))
# The library renames those that a test needs, and print_error(), which would replace cmocka's.
$(call library,deploy/cli): $(call objects,deploy/cli) | $(FETCHED_ARCHIVES)
	$(archive)
	$(Q)objcopy $(foreach name,print_error folder_make folder_remove,--redefine-sym $(name)=cli_$(name)) $@

# A unit test NAME.c replaces the functions in REPLACED_NAME with its own symbols, which have the prefix __wrap_.
REPLACED_test_watch_events := feed_run feed_open feed_improve feed_find_primaries output_json output_event
REPLACED_test_errors_search := child_start child_poll child_caught_signal child_stop hooks_install_escapes clock_mono_ms poll
REPLACED_test_failed_operations := clock_wall_ms clock_mono_ms connection_close
REPLACED_test_stale_reads := bson_gettimeofday clock_mono_us
REPLACED_test_outage_run := child_start child_poll child_kill child_stop child_caught_signal environment_set launcher_request clock_mono_ms poll
REPLACED_test_remote_logs := feed_locate feed_run feed_open connections_call connections_close op_parallel op_sleep
REPLACED_test_router_records := clock_mono_us operation_serves_client
REPLACED_test_read_ahead := memory_spare
REPLACED_test_cache_memory := memory_spare
REPLACED_test_sort := collation_append_key collation_compare
REPLACED_test_geo := _ZNK6S2Loop19FindValidationErrorEP7S2Error _ZNK9S2Polygon19FindValidationErrorEP7S2Error
REPLACED_test_multi_writes := target_each
REPLACED_test_retries := session_answer
REPLACED_test_client_call := operation_serves_client operation_request
REPLACED_test_watch_writer := clock_mono_ms op_sleep op_parallel op_in_batches writer_call connections_call ranges_owner ranges_check_drop
REPLACED_test_watch_routers := loop_now_ms op_sleep control_remotes remotes_forget uri_check_set remote_call call_with_login
REPLACED_test_request_list := clock_wall_ms op_yield_if_due op_parallel
wrapped = $(foreach name,$(REPLACED_$(basename $(notdir $(1)))),-Xlinker --wrap=$(name))

define unit_rule
$(patsubst tests/unit/%.c,$(BUILD)/unit/%,$(1)): $(BUILD)/obj/$(1:.c=.o) $(CASE_RUNNER) $(TEST_SUPPORT) $(call unit_support,$(call unit_layer,$(1))) $(call unit_link,$(1))
	@mkdir -p $$(@D)
	@echo "  LD  $$@"
	@$(CC) $(LDFLAGS) $$(TEST_LINKER) -o $$@ $$^ $(LDLIBS_ALL) $(LIBS_$(call unit_layer,$(1))) $(CMOCKA_LIBS) $(call wrapped,$(1))
endef
$(foreach t,$(UNIT_SOURCES),$(eval $(call unit_rule,$(t))))

# --- integration tests: tests/integration/test_*.c drive real daemons with libmongoc ---
INTEGRATION_SOURCES := $(sort $(wildcard tests/integration/test_*.c))
INTEGRATION_SUPPORT := $(filter-out $(INTEGRATION_SOURCES),$(sort $(wildcard tests/integration/*.c))) \
	tests/chaos/proxy.c tests/chaos/proxy_source.c

define integration_rule
$(patsubst tests/integration/%.c,$(BUILD)/integration/%,$(1)): $(BUILD)/obj/$(1:.c=.o) $(patsubst %.c,$(BUILD)/obj/%.o,$(INTEGRATION_SUPPORT)) $(CASE_RUNNER) $(HARNESS) $(LINK)
	@mkdir -p $$(@D)
	@echo "  LD  $$@"
	@$(CC) $(LDFLAGS) $$(TEST_LINKER) -o $$@ $$^ $(LDLIBS_ALL) $(MONGOC_LIBS) $(CMOCKA_LIBS)
endef
$(foreach t,$(INTEGRATION_SOURCES),$(eval $(call integration_rule,$(t))))

# --- chaos: workloads, faults and checkers; see tests/chaos/README.md ---
CHAOS_SOURCES := $(sort $(wildcard tests/chaos/*.c))
CHAOS_CHECKS := $(filter tests/chaos/test_%,$(CHAOS_SOURCES))
CHAOS_OFFICE := tests/chaos/admin_documents.c tests/chaos/admin_commands.c
CHAOS_MAINS := tests/chaos/chaos.c tests/chaos/administrator.c $(CHAOS_OFFICE)
CHAOS_PARTS := $(patsubst %.c,$(BUILD)/obj/%.o,$(filter-out $(CHAOS_CHECKS) $(CHAOS_MAINS),$(CHAOS_SOURCES))) $(HARNESS)
$(BUILD)/obj/tests/chaos/%.o: CFLAGS_ALL += $(MONGOC_CFLAGS)
$(BUILD)/chaos/administrator: $(patsubst %.c,$(BUILD)/obj/%.o,$(CHAOS_OFFICE))
$(CHAOS_CHECKS:tests/%.c=$(BUILD)/%): $(CASE_RUNNER)
define link_chaos
	@mkdir -p $(@D)
	@echo "  LD  $@"
	@$(CC) $(LDFLAGS) $(TEST_LINKER) -o $@ $^ $(LDLIBS_ALL) $(MONGOC_LIBS) $(CMOCKA_LIBS)
endef
$(BUILD)/chaos/%: $(BUILD)/obj/tests/chaos/%.o $(CHAOS_PARTS) $(LINK)
	$(link_chaos)
$(BUILD)/chaos/combinations: $(call objects,tests/chaos/combinations) $(CHAOS_PARTS) $(LINK)
	$(link_chaos)
.SECONDARY: $(CHAOS_PARTS) $(patsubst %.c,$(BUILD)/obj/%.o,$(CHAOS_CHECKS) $(CHAOS_MAINS))
.PHONY: chaos administrator combinations
chaos administrator combinations: c-test-deps
	$(build) all $(BUILD)/chaos/$@
	@BIN=$(BUILD) SHARDLET_SLOW_INVARIANTS=1 $(BUILD)/chaos/$@ --seconds $(or $(SECONDS),60) --seed $(or $(SEED),1) --folder $(BUILD)/chaos-runs $(CHAOS)

# --- simulation: see tests/simulator/scale/README.md ---
# A daemon and its models become one object. What a model defines comes first, and so takes the real function's place.
simulation_objects = $(patsubst %.c,$(BUILD)/obj/%.o,$(wildcard tests/simulator/scale/$(1).c))
define simulated_rule
$(BUILD)/simulation/$(1).o: $(call simulation_objects,$(1)_*) $(filter-out %/main.o,$(call objects,$(1)))
	@mkdir -p $$(@D)
	@$(LD) -r -z muldefs -o $$@ $$^
	@objcopy --wildcard --keep-global-symbol='sim_*' $$@
endef
SIMULATED := mongos configsvr shardd
$(foreach d,$(SIMULATED),$(eval $(call simulated_rule,$(d))))
$(BUILD)/simulation/simulate: $(patsubst %,$(BUILD)/obj/tests/%.o,simulator/scale/simulate simulator/scale/world chaos/rng) $(SIMULATED:%=$(BUILD)/simulation/%.o) $(LINK)
	@echo "  LD  $@"
	@$(CC) $(LDFLAGS) -Wl,-z,muldefs -o $@ $^ $(LDLIBS_ALL) $(LIBS_mongos)
.PHONY: simulate
simulate: deps
	$(build) $(BUILD)/simulation/simulate
	@$(BUILD)/simulation/simulate --seed $(or $(SEED),1) --shards $(or $(SHARDS),1000) --chunks $(or $(CHUNKS),1000000) $(if $(LOG),--log $(LOG))

# --- recorded answers of the real server: see tests/README.md and tests/oracle/README.md ---
.PHONY: oracle record differential features
features: test-deps
	$(build) all
	@BIN=$(BUILD) "$$(tests/node.sh)" tests/oracle/features.mjs write
oracle: test-deps
	$(build) all
	@BIN=$(BUILD) "$$(tests/node.sh)" tests/oracle/run.mjs replay $(FILE)
# FILE selects files of the oracle. The recorder plan-evidence runs `shardlet plan` and mongosh.
record: test-deps
	$(build) all
	@BIN=$(BUILD) "$$(tests/node.sh $(if $(filter plan-evidence,$(or $(T),$(FILE),plan-evidence)),--dev))" \
	  tests/support/record.mjs "$(or $(T),$(if $(FILE),oracle))" $(FILE) $(ARGS)
differential: test-deps
	$(build) all
	@BIN=$(BUILD) SEED="$(or $(SEED),1)" SECONDS=$(or $(SECONDS),60) "$$(tests/node.sh)" tests/oracle/differential.mjs

# --- fuzz targets: tests/fuzz/fuzz_*.c; `make fuzz SECONDS=10` runs each for so long ---
FUZZ_SOURCES := $(sort $(wildcard tests/fuzz/fuzz_*.c))
FUZZ_PROGRAMS := $(patsubst tests/fuzz/%.c,$(BUILD)/fuzz/%,$(FUZZ_SOURCES))
# Nothing above the log is fuzzed, so nothing above it is built.
$(BUILD)/fuzz/%: $(BUILD)/obj/tests/fuzz/%.o $(call link_upto,common/repl)
	@mkdir -p $(@D)
	@$(CC) $(LDFLAGS) -o $@ $^ $(LDLIBS_ALL)
# The readers of `shardlet plan` belong to no layer.
$(BUILD)/fuzz/fuzz_plan_%: $(BUILD)/obj/tests/fuzz/fuzz_plan_%.o $(call objects,deploy/cli) $(call link_upto,common/tools)
	@mkdir -p $(@D)
	@$(CC) $(LDFLAGS) -o $@ $(filter-out %/main.o,$^) $(LDLIBS_ALL) $(LIBS_deploy/cli)
.PHONY: fuzz fuzz-programs
fuzz-programs: $(FUZZ_PROGRAMS)
fuzz: fuzz-deps
	$(build) CC=clang-22 FUZZ=1 BUILD=$(BUILD)-fuzz fuzz-programs
	@tests/fuzz/run.sh $(BUILD)-fuzz $(or $(SECONDS),10)

# --- benchmarks: tests/bench/ has two programs, started by run.sh ---
BENCH_OBJECTS := $(patsubst %,$(BUILD)/obj/tests/bench/%.o,work client limits_net limits_disk)
$(BUILD)/bench/bench $(BUILD)/bench/versus: $(BUILD)/bench/%: $(BUILD)/obj/tests/bench/%.o $(BENCH_OBJECTS) $(LINK)
	@mkdir -p $(@D)
	@$(CC) $(LDFLAGS) -o $@ $^ $(LDLIBS_ALL)

# --- the generated pages of the manual ---
.PHONY: references
references: features
	@BIN=$(BUILD) "$$(tests/node.sh)" tests/release/docs/references.mjs write
	@BIN=$(BUILD) "$$(tests/node.sh)" tests/tools/launcher/fail-points.mjs
