// The image's entry point obeys, rejects or warns of each variable. Substitutes for the programs print their settings.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { copyImageScripts } from '../../support/image.mjs';
import { start, work, write } from '../../support/program.mjs';

const imageEnv = copyImageScripts();
for (const name of ['shardlet', 'mongod', 'mongos', 'shardd', 'mongosh']) {
  const script = '#!/bin/sh\necho "$* $SHARDLET_SET_PARAMETER <$MONGO_INITDB_ROOT_USERNAME:$MONGO_INITDB_ROOT_PASSWORD> $SHARDLET_ROOT_PASSWORD ${SHARDLET_NOSCRIPTING+noscripting}"\n';
  fs.writeFileSync(`${work}/image/${name}`, script, { mode: 0o755 });
}
const rootUser = { MONGO_INITDB_ROOT_USERNAME: 'a', MONGO_INITDB_ROOT_PASSWORD: 'b' };
const credentials = path => ({ MONGO_INITDB_ROOT_USERNAME_FILE: path, MONGO_INITDB_ROOT_PASSWORD_FILE: path });

for (const [command, env, expected] of [
  ['cluster', { FAULTS: '0', SHARDLET_SET_PARAMETER: 'a=1' }, { stdout: /enableTestCommands=0;a=1/ }],
  ['mongod', { FAULTS: 'false' }, { stdout: /enableTestCommands=0/ }],
  ['mongos', { FAULTS: '1' }, { stdout: /enableTestCommands=1/ }],
  ['mongod --setParameter enableTestCommands=1', { FAULTS: '0' }, { stderr: /FAULTS=0 is ignored/ }],
  ['cluster', { FAULTS: 'none' }, { code: 1, stderr: /FAULTS must be 0 or 1/ }],
  ['mongos', { FAULTS: 'True' }, { stdout: /enableTestCommands=1/ }],
  ['mongos', { REALISTIC: 'yes', ROLLBACKS: '' }, { stdout: /^--setParameter realisticFailures=1 / }],
  ['mongod', { ROLLBACKS: 'on' }, { stdout: /rollbacks=1/ }],
  ['mongod', { ROLLBACKS: '2' }, { code: 1, stderr: /ROLLBACKS must be 0 or 1/ }],
  ['cluster', { MONGODB_REPLICA_SET_MODE: 'primary' }, { code: 1, stderr: /SHARDS=0/ }],
  ['cluster', { MONGODB_INITDB_ROOT_USERNAME: 'a', MONGODB_INITDB_ROOT_PASSWORD_FILE: write('alias', 'b') }, { stdout: /--auth.*<a:b>/ }],
  ['cluster', { ...credentials(write('own', 'c')), MONGODB_INITDB_ROOT_PASSWORD: 'b' }, { stdout: /--auth.*<c:c>/ }],
  ['mongod', { MONGODB_INITDB_ROOT_PASSWORD: 'b' }, { code: 1, stderr: /or neither/ }],
  ['cluster', { SHARDS: '0' }, { stdout: /--shards 0/ }],
  ['cluster', { REGIONS: 'us,eu' }, { stdout: /--regions us,eu/ }],
  ['shardd --initiate a,b', { REGIONS: 'us,eu' }, { stdout: /--regions us,eu/ }],
  ['mongos', { REGIONS: 'us,eu', SHARDLET_COMPOSE_ROUTERS: 'a:1,b:1', HOSTNAME: 'b' }, { stdout: /--region eu/ }],
  ['mongos', { REGIONS: 'us,eu' }, { stderr: /REGIONS is ignored/ }],
  ['--replSet rs0', { SHARDS: '0' }, { stderr: /SHARDS is ignored.*Remove the command/ }],
  ['mongos', { MEMBERS: '3' }, { stderr: /MEMBERS is ignored/ }],
  ['cluster --shards=2', { SHARDS: '0' }, { stderr: /SHARDS is ignored/ }],
  ['bash -c mongod', { SHARDS: '0' }, { stderr: /SHARDS is ignored/ }],
  ['bash -c mongod', { FAULTS: '1' }, { stderr: /FAULTS is ignored/ }],
  ['shardlet up', { FAULTS: '0' }, {}],
  ['mongosh mongodb://mongo/', { SHARDS: '0' }, {}],
  ['cluster', { FAILOVER_MILLIS: '5000' }, { stderr: /FAILOVER_MILLIS is ignored/ }],
  ['cluster', credentials(write('marked', '\ufeffrené\r\n')), { stdout: /--auth.*<rené:rené>/ }],
  ['cluster', credentials(write('empty', '')), { code: 1, stderr: /is empty/ }],
  ['mongod', credentials(write('blank', '\ufeff\r\n\r\n')), { code: 1, stderr: /is empty/ }],
  ['cluster', credentials(write('wide', Buffer.from('\ufeffrené\r\n', 'utf16le'))), { stdout: /<rené:rené>/ }],
  ['mongod', credentials(write('latin', Buffer.from('rené', 'latin1'))), { code: 1, stderr: /latin, line 1 .*UTF-8/ }],
  ['mongod', credentials(write('padded', 'root \r\n')), { code: 1, stderr: /ends with a space/ }],
  ['shardd', rootUser, { stdout: /^--auth .*<:> b/ }],
  ['mongos', rootUser, { stdout: /^--auth .*<:> +$/m }],
  ['mongos', { SHARDLET_KEY_FILE: 'unused' }, { stdout: /^ *<:>/ }],
  ['mongos', { SHARDLET_KEY_FILE: 'key', ...rootUser }, { stdout: /^--keyFile key .*AuthBypass=false/ }],
  ['shardd', { SHARDLET_KEY_FILE: write('kept', 'earlier') }, { stdout: /^--keyFile kept/, stderr: /stays on/ }],
  ['shardd', { SHARDLET_MEMBER_OPTIONS: '--a  "b  c" * $d' }, { stdout: /^--a b {2}c \* \$d / }],
  ['shardd', { SHARDLET_MEMBER_OPTIONS: '--a "b' }, { code: 1, stderr: /MEMBER_OPTIONS has an unmatched quote/ }],
  ['mongos', { SHARDLET_MEMBER_OPTIONS: '--a', SHARDLET_NOSCRIPTING: '' }, { stdout: /^ *<:> *$/m }],
  ['mongos', { SHARDLET_NOSCRIPTING: 'yes' }, { stdout: /noscripting/ }],
  ['cluster', { REALISTIC: '' }, { stdout: /--forgetSettings/ }],
  ['cluster', credentials('init'), { code: 1, stderr: /cannot read init/ }], // Docker mounts a folder for a missing file.
  ['cluster', { MONGO_INITDB_ROOT_USERNAME: '', MONGO_INITDB_ROOT_PASSWORD: '' }, { stderr: /does not turn on access control/ }],
]) {
  test(`${Object.entries(env)[0].join('=')} with the command ${command}`, async () => {
    const { code, stdout, stderr } = await start(`${work}/image/entrypoint.sh`, command.split(' '), { env: { ...imageEnv, ...env } }).done;
    assert.match(stderr, expected.stderr ?? /^$/);
    assert.match(stdout, expected.stdout ?? /^/);
    assert.equal(code, expected.code ?? 0);
  });
}
