#!/bin/bash
# `mongosh` and `mongo` in the container image. It waits for the initialization scripts, so that a health check does not
# take their temporary server for the real one.
#
# initialize.sh passes --asRootUser as the first argument. mongosh then gets the root user's password from the environment.
# shellcheck source=deploy/image/common.sh
. /usr/lib/shardlet/image/common.sh
hide_arguments "$@"
while is_initializing && [[ -z ${SHARDLET_INITIALIZING:-} ]]; do sleep 0.2; done
# mongosh writes its logs and settings to the home folder, which a user given with --user does not have.
[[ -w ${HOME:-} ]] || export HOME=${INITIALIZING%/*}
# mongosh has no function that reads a rollback file. This path lets a script call require('bson').
export NODE_PATH=${NODE_PATH:+$NODE_PATH:}/opt/mongosh/node_modules
# mongosh removes its arguments from the process list only after it has loaded. The title removes them at once.
node=(/opt/mongosh/node --title=mongosh)
if [[ ${arguments[0]:-} == --asRootUser ]]; then
  arguments=("${arguments[@]:1}")
  pass_password_to_mongosh "$MONGO_INITDB_ROOT_PASSWORD"
fi
# Health checks for the legacy shell compare the output of piped input, such as `rs.initiate().ok || rs.status().ok`, with 1.
# That shell prints no prompts then, and these two functions return their errors. Input with a `catch` expects an exception.
# The code is part of a URL, so it can contain no line comment, question mark or number sign.
legacy_input='
  import repl from "node:repl";
  const start = repl.start, awaited = { [Symbol.for("@@mongosh.syntheticPromise")]: true };
  repl.start = options => {
    const shell = start(options);
    let catches = false;
    const asReply = error => { if (catches || !error.errorResponse) throw error; return error.errorResponse; };
    shell.displayPrompt = shell.prompt = () => shell.resume();
    shell.prependListener("line", line => {
      const { rs } = shell.context;
      catches ||= /\bcatch\b/.test(line);
      if (!rs || Object.hasOwn(rs, "status")) return;
      for (const name of ["initiate", "status"]) {
        const call = rs[name].bind(rs), value = (...given) => Object.assign(call(...given).catch(asReply), awaited);
        Object.defineProperty(rs, name, { value });
      }
    });
    return shell;
  };'
[[ ${0##*/} != mongo || -t 0 ]] || node+=(--import "data:text/javascript,$legacy_input")
# Scripts for the legacy shell expect the same of those functions. mongosh runs each --eval before the first file. It
# would not catch the error of a call in a `return` statement.
replies="for (const name of ['initiate', 'status']) {
  const call = rs[name].bind(rs);
  const value = (...given) => {
    let reply;
    try { reply = call(...given); } catch (error) { if (!error.errorResponse) throw error; reply = error.errorResponse; }
    return reply;
  };
  Object.defineProperty(rs, name, { value });
} undefined"
if [[ ${0##*/} == mongo ]]; then
  code=
  for word in "${arguments[@]}"; do [[ $word == *.js && -f $word ]] && code+=$(<"$word") || code+=" $word"; done
  [[ $code != *rs.@(initiate|status)* || $code == *catch* ]] || arguments=(--eval "$replies" "${arguments[@]}")
fi
exec "${node[@]}" /opt/mongosh/node_modules/mongosh/bin/mongosh.js "${arguments[@]}"
