// Any text as a script: it is refused with a reason, or rewritten to one of a size in proportion.
#include <stdlib.h>
#include <string.h>

#include "common/query/script/syntax/rewrite.h"

// Bytes from 0xC0 on stand for these: chance alone seldom makes a program.
static const char *const PHRASES[] = {
    "let a",
    "let b=",
    "const a=",
    "var a",
    "for(",
    "for(let a of b)",
    "for(let b=0;;)",
    " of ",
    " in ",
    "a=>",
    "(a,b)=>{",
    "function a(){",
    "function(b){",
    "`${",
    "}`",
    "switch(a){case b:",
    "do ",
    "while(a)",
    "if(a)",
    "else ",
    "try{",
    "}catch(a){",
    "return ",
    "break ",
    "{get a(){",
    "a++",
    "arguments",
    "with(a)",
    "new ",
    "\u2028",
    "/[/]/",
    "()=>a;",
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0}, out __attribute__((cleanup(buf_cleanup))) = {0};
  struct error err = {0};
  for (size_t i = 0; i < size; i++) {
    if (data[i] < 0xC0)
      buf_add_byte(&text, data[i]);
    else
      buf_printf(&text, "%s", PHRASES[data[i] % (sizeof PHRASES / sizeof *PHRASES)]);
  }
  char *source = memcpy(malloc(text.len + 1), buf_str(&text), text.len + 1); // with no room behind it
  if (script_rewrite(source, text.len, &out, &err) ? out.len > 50 * text.len : !err.code) abort();
  free(source);
  return 0;
}
