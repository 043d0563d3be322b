/* Collects the daemons' static variables in the section daemon_statics, of which each simulated process has a copy. */
SECTIONS {
  .data.rel.ro : { *(.data.rel.ro .data.rel.ro.*) }
  /* These variables are too large to copy at every switch, and all daemons can share them. They are the table of memory
     accounts, the cache of stems, libbson's buffer for a time zone, libraft's buffers for trace messages,
     the counters of a coverage build, and the tables of cuts, which stay empty because the simulated network makes the cuts. */
  .bss.shared : { *:client_cuts.o(.bss .bss.*) *:cut_state.o(.bss .bss.*) *-base.a:memory.o(.bss .bss.*) *:words.o(.bss .bss.*) *:bson-timegm.c.o(.bss) *libraft.a:(.bss) *(.bss.__gcov*) }
  .data.shared : { *(.data.*__gcov* .data.*LPBX*) }
  daemon_statics : { *(.data .data.* .bss .bss.* COMMON) }
  /DISCARD/ : { *(.fini_array) }
}
