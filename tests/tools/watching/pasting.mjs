// Imitates the places where a cluster without a launcher runs, and pastes commands there.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { root } from '../../support/environment.mjs';
import { Cluster } from '../../support/manual-cluster.mjs';
import { mongoshHome } from '../../support/mongosh.mjs';
import { newFolder } from '../../support/outcome.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { program, start } from '../../support/program.mjs';

const MONGOSH = path.join(root, 'tests/node_modules/.bin/mongosh');

// These stand-ins accept only the forms that the remedies use.
const PROGRAMS = {
  mongosh: `exec '${process.execPath}' '${MONGOSH}' "$@"`,
  shardlet: `exec '${program}' "$@"`,
  docker: `[ "$1 $2 $3" = "compose run --rm" ] || exit 99
    service=$4; shift 4
    [ $service = shell ] || exec $service "$@"
    [ "$1" = --host ] && exec mongosh "$@" || exec mongosh --host "$SHARDLET_COMPOSE_ROUTERS" "$@"`,
  kubectl: `[ "$1 $2" = "-n demo" ] || exit 99
    while [ "$1" != -- ]; do shift; done
    shift; exec "$@"`,
};

const folder = newFolder('programs'), home = mongoshHome();
for (const [name, text] of Object.entries(PROGRAMS)) fs.writeFileSync(path.join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });

/** Runs a command line in a shell, checks that it succeeds, and returns its output. */
export async function paste(command, env = {}) {
  const { code, stdout, stderr } = await start('bash', ['-c', command], { env: { ...env, HOME: home, PATH: `${folder}:${process.env.PATH}` } }).done;
  assert.equal(code, 0, `${command}\n${stdout}${stderr}`);
  return stdout;
}

/**
 * Starts a cluster whose router has the environment of `site`, which is "compose", "kubernetes" or "manual". The result also has
 * `env` and `args`, with which the program `shardlet` finds the cluster there.
 */
export async function startAt(t, site, { shards = 2, members = 1 } = {}) {
  const cluster = new Cluster({ waitsForElections: true }), port = await reservePorts(), names = Array.from({ length: shards }, (_, i) => `sh${i + 1}`);
  t.after(() => cluster.stop());
  const config = await cluster.replicaSet('configsvr', 'cfg', 1, { argv: ['--setParameter', 'balancerRoundIntervalMs=200'] });
  await Promise.all(names.map(name => cluster.replicaSet('shardd', name, members)));
  const env = site === 'manual' ? {} : {
    SHARDLET_RUN_PREFIX: path.join(cluster.dir, 'run-'),
    SHARDLET_COMPOSE_ROUTERS: `127.0.0.1:${port}`,
    SHARDLET_COMPOSE_CONFIG_SERVERS: config.members[0].hostPort,
    SHARDLET_CLUSTER: cluster.dir, // hides the launchers of other tests
    ...site === 'kubernetes' && { KUBERNETES_SERVICE_HOST: '127.0.0.1', SHARDLET_POD_NAMESPACE: 'demo' },
  };
  const router = cluster.server('mongos', 'mongos', ['--configdb', config.hosts]);
  Object.assign(router, { port, wrapper: ['env', ...Object.entries(env).map(pair => pair.join('='))] });
  cluster.routers.push(await router.start());
  const client = await router.client(), admin = client.db('admin');
  for (const name of names) await admin.command({ addShard: cluster.sets[name].hosts });
  return { cluster, router, client, admin, env, args: site === 'manual' ? ['--uri', `mongodb://${router.hostPort}/`] : [] };
}
