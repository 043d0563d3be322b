// Runs the scripts of the container image without a container.
import fs from 'node:fs';
import path from 'node:path';
import { bin, root } from './environment.mjs';
import { work } from './program.mjs';

/** Copies the scripts to `image` in the scratch directory, and returns their environment. They use the directories `init` and `db` there. */
export function copyImageScripts() {
  for (const folder of ['image', 'init', 'db']) {
    fs.rmSync(path.join(work, folder), { recursive: true, force: true });
    fs.mkdirSync(path.join(work, folder));
  }
  for (const name of ['common', 'entrypoint', 'health', 'initialize', 'mongosh', 'shardlet', 'shell']) {
    const text = fs.readFileSync(path.join(root, `deploy/image/${name}.sh`), 'utf8')
      .replaceAll('/usr/lib/shardlet/image', `${work}/image`)
      .replaceAll('/usr/lib/shardlet/bin', bin)
      .replaceAll('=/docker-entrypoint-initdb.d', `=${work}/init`)
      .replaceAll('/data/db', `${work}/db`)
      .replaceAll('has_cluster_data /data ', `has_cluster_data ${work} `)
      .replaceAll('/tmp/shardlet-initializing', `${work}/initializing`)
      .replaceAll('/opt/mongosh/node_modules/mongosh/bin/mongosh.js', `${work}/mongosh.cjs`)
      .replaceAll('/opt/mongosh/node', process.execPath);
    fs.writeFileSync(path.join(work, `image/${name}.sh`), text, { mode: 0o755 });
  }
  // Bash takes EUID from the environment. The entry point then keeps the user of this test.
  return { EUID: '1000', PATH: `${work}/image:${bin}:${process.env.PATH}` };
}
