// A stranger gets nothing, and a user what the roles say: of a cluster with a key file and TLS, and of single daemons.
//
//   node tests/acceptance/auth/run.mjs [STORY...]     BIN: the folder with the programs (build)
import { quickOr } from '../../support/environment.mjs';
import { cluster } from './cluster.mjs';
import * as setups from './setups.mjs';
import { certificate, endAll } from './fixtures.mjs';

certificate('ca', '/CN=authority');
certificate('server', '/CN=server', { by: 'ca', host: 'IP:127.0.0.1', password: "key's-secret" });
certificate('elsewhere', '/CN=elsewhere', { by: 'ca', host: 'DNS:elsewhere.invalid' });
certificate('carol', '/O=Shop, Inc./CN=carol', { by: 'ca' });
certificate('forged', '/O=Shop, Inc./CN=carol');

const { mistakesAreNamed, offUntilAskedFor, certificatesAreChecked } = setups;
for (const [name, story] of Object.entries({ cluster, ...quickOr({ mistakesAreNamed, offUntilAskedFor, certificatesAreChecked }, setups) })) {
  if (process.argv.length > 2 && !process.argv.includes(name)) continue;
  console.log(name);
  await story().catch(e => { console.error(e); process.exitCode = 1; });
  await endAll();
}
