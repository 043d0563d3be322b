# The cluster simulation. See README.md.
#
# The program has three parts. The daemons and the driver each become one object with their static libraries. In these
# objects, a call of the C library's function NAME is renamed to libc_NAME if the kernel defines that function.

SIMULATOR := $(BUILD)/simulator
SIMULATOR_KERNEL := $(call objects,tests/simulator/kernel)
$(BUILD)/obj/tests/simulator/driver/%.o: CFLAGS_ALL += $(MONGOC_CFLAGS)

# The names of the system calls are renamed too, so that a call without a replacement fails the run.
SYSTEM_CALLS = $(CC) -dM -E -include sys/syscall.h - </dev/null | sed -n 's/^.define SYS_\([a-z0-9_]*\) .*/\1/p'
$(SIMULATOR)/renamed.txt: $(SIMULATOR_KERNEL)
	$(Q)deploy/check-system.sh simulator
	$(call announce,NM,$@)
	$(Q){ nm --defined-only $^ | sed -n 's/^.* T libc_//p'; $(SYSTEM_CALLS); } | sort -u | sed 's/.*/& libc_&/' >$@
$(SIMULATOR)/unsimulated.ld: $(SIMULATOR)/renamed.txt
	$(Q)sed 's/.* \(.*\)/PROVIDE(\1 = unsimulated_call);/' $< >$@

# $(call simulated_program,NAME,OBJECTS) makes an object in which only NAME_main is visible.
define simulated_program
$(SIMULATOR)/$(1)_main.o: $(2)
	$$(call announce,LD,$$@)
	$(Q)$(LD) -r -o $$@.all $$^
	$(Q)objcopy --redefine-sym main=$(1)_main --keep-global-symbol=$(1)_main $$@.all $$@ && rm $$@.all
endef
$(foreach d,mongos configsvr shardd,$(eval $(call simulated_program,$(d),$(call objects,$(d)))))
$(eval $(call simulated_program,shardlet,$(call objects,deploy/cli)))
$(eval $(call simulated_program,chaos,$(BUILD)/obj/tests/chaos/chaos.o))
$(eval $(call simulated_program,administrator,$(patsubst %.c,$(BUILD)/obj/%.o,tests/chaos/administrator.c $(CHAOS_OFFICE))))
$(eval $(call simulated_program,combinations,$(call objects,tests/chaos/combinations)))

# $(call simulated_part,LINKER OPTIONS,VISIBLE SYMBOLS,OBJCOPY OPTIONS) is the recipe for the daemons and the driver.
define simulated_part
$(call announce,LD,$@)
$(Q)$(LD) -r --force-group-allocation -o $@.all $(filter %.o %.a,$^) $(1) $(BSON_ARCHIVE)
$(Q)objcopy --redefine-syms=$(SIMULATOR)/renamed.txt --wildcard --keep-global-symbol='$(2)' $(3) $@.all $@ && rm $@.all
endef
SIMULATOR_PROBES := store_apply_long log_file_write log_file_cut consensus_start consensus_persisted consensus_receive sqlite3_step \
	fail_point_pause node_enter node_still repl_confirm repl_wait_write_concern majority_point_note_entry majority_point_advance majority_point_tick \
	pacing_note_position
$(SIMULATOR)/daemons.o: $(patsubst %,$(SIMULATOR)/%_main.o,mongos configsvr shardd shardlet) $(BUILD)/obj/tests/simulator/probes.o \
	$(BUILD)/obj/tests/simulator/sharding_probes.o $(BUILD)/obj/tests/simulator/lag_probes.o $(LINK) tests/simulator/daemons.ld $(SIMULATOR)/renamed.txt
	$(call simulated_part,-T tests/simulator/daemons.ld $(SIMULATOR_PROBES:%=--wrap=%) $(RAFT_LIBS) $(UV_ARCHIVE) $(SQLITE_ARCHIVE),*_main)

SIMULATOR_PROBES += record_ring_add transport_send raft_log_replace elections_follow
$(SIMULATOR)/daemons.o: $(BUILD)/obj/tests/simulator/history_probes.o

SIMULATOR_PROBES += request_log_begin request_log_end exchange proposal_send proposal_send_entry
$(SIMULATOR)/daemons.o: $(BUILD)/obj/tests/simulator/verdict_probes.o

SIMULATOR_PROBES += loop_run epoll_wait repl_start repl_stop evidence_await evidence_add claim_log_take puts
$(SIMULATOR)/daemons.o: $(BUILD)/obj/tests/simulator/truth_probes.o

# The driver has its own rounds, proxies and hosts. Its objects come first, so they also replace process_launch() and
# free_port(). libmongoc's constructor is removed, because it would run before the kernel has started.
SIMULATOR_REPLACED := $(patsubst %,$(BUILD)/obj/tests/chaos/%.o,rounds proxy proxy_source host)
$(SIMULATOR)/driver.o: $(call objects,tests/simulator/driver) $(patsubst %,$(SIMULATOR)/%_main.o,chaos administrator combinations) \
	$(filter-out $(SIMULATOR_REPLACED),$(CHAOS_PARTS)) $(call link_upto,common/sharding) $(SIMULATOR)/renamed.txt
	$(call simulated_part,-z muldefs $(MONGOC_ARCHIVE),driver_main,-R .init_array -R .fini_array)

$(SIMULATOR)/simulate-cluster: $(BUILD)/obj/tests/simulator/main.o $(SIMULATOR_KERNEL) $(BUILD)/obj/tests/chaos/rng.o \
	$(call objects,tests/simulator/rules) $(SIMULATOR)/daemons.o $(SIMULATOR)/driver.o $(SIMULATOR)/unsimulated.ld
	$(call announce,LD,$@)
	$(Q)$(CC) $(LDFLAGS) -o $@ $^ $(filter-out $(RAFT_LIBS) -luv -lsqlite3 $(BSON_LIBS),$(LDLIBS_ALL)) $(LIBS_deploy/cli) \
	  $(MONGOC_ARCHIVE_LIBS) -lcmocka

$(SIMULATOR)/derive-claims: $(BUILD)/obj/tests/simulator/derive_claims.o $(call link_upto,common/tools)
	$(call announce,LD,$@)
	$(Q)$(CC) $(LDFLAGS) -o $@ $^ $(LDLIBS_ALL)

# This file turns _FORTIFY_SOURCE off before it includes a system header.
$(BUILD)/obj/tests/simulator/kernel/scheduler.o: PRECOMPILED :=

.PHONY: simulate-cluster
simulate-cluster: c-test-deps
	$(if $(SAN)$(TSAN),$(error The sanitizers cannot follow the simulated threads. Use the ordinary build))
	$(build) $(SIMULATOR)/simulate-cluster
	@$(SIMULATOR)/simulate-cluster --folder $(SIMULATOR)/runs --jobs $(JOBS) $(if $(SEEDS),--seeds $(SEEDS),--seed $(or $(SEED),1)) \
	  $(if $(WORKLOAD),--workload $(WORKLOAD)) $(if $(ROLLBACKS),--rollbacks $(ROLLBACKS)) $(if $(REGIONS),--regions) $(SIMULATION) \
	  --command "make simulate-cluster$(if $(WORKLOAD), WORKLOAD=$(WORKLOAD))$(if $(ROLLBACKS), ROLLBACKS=$(ROLLBACKS))$(if $(REGIONS), REGIONS=1)"

.PHONY: check-claims
check-claims: c-test-deps
	$(build) $(SIMULATOR)/simulate-cluster $(SIMULATOR)/derive-claims
	@BIN=$(BUILD) "$$(tests/node.sh)" tests/tools/claims/simulated.mjs --seeds $(or $(SEEDS),1-40) $(if $(WORKLOAD),--workload $(WORKLOAD))

# A coverage build instruments only these folders. daemons.ld needs each counter in a section of its own.
COVERED := common/repl common/store common/node/transactions common/node/plans shardd configsvr mongos/routing mongos/reads \
	mongos/writes mongos/transactions
ifeq ($(COVERAGE),1)
$(foreach f,$(COVERED),$(call objects,$(f))): CFLAGS_ALL += -O0 -U_FORTIFY_SOURCE --coverage -fdata-sections
$(foreach f,$(COVERED),$(call objects,$(f))): PRECOMPILED :=
$(SIMULATOR)/simulate-cluster: LDFLAGS += --coverage -Wl,-u,__gcov_dump
endif
.PHONY: simulate-coverage
simulate-coverage:
	@if [ -d $(BUILD)/coverage ]; then find $(BUILD)/coverage -name '*.gcda' -delete; fi
	@$(MAKE) --no-print-directory COVERAGE=1 BUILD=$(BUILD)/coverage LIBRARY_CACHE=$(LIBRARY_CACHE) SEEDS=$(or $(SEEDS),1-200) simulate-cluster
	@tests/simulator/coverage.sh $(BUILD)/coverage $(COVERED)
