// Adds one run of MongoDB to the record. See README.md.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { Cluster, initiate } from '../../support/manual-cluster.mjs';
import { Proxy } from '../../support/proxy.mjs';
import { run } from '../../support/replica-set.mjs';
import { failures, observe } from './failures.mjs';

const VERSION = '8.0.23', FILE = new URL(`mongodb-${VERSION}.json`, import.meta.url);
const ARGUMENTS = ['--setParameter', 'diagnosticDataCollectionEnabled=false'];
// A proxy has its member's port on another address, so the client can discover the set under its real names.
const PROXY_ADDRESS = '127.0.0.2';
const THROUGH_PROXY = {
  lookup: (name, { all }, done) => process.nextTick(done, null, all ? [{ address: PROXY_ADDRESS, family: 4 }] : PROXY_ADDRESS, 4),
};

/** Three members with MongoDB's default timeouts. */
class MongoSet {
  cluster = new Cluster({ mongodb: true, waitsForElections: true, argv: ARGUMENTS });
  members = {};
  proxies = {};

  async start() {
    const { members, conf } = await this.cluster.members('mongod', 'rs0', 3);
    for (const [i, member] of members.entries()) {
      const host = conf.members[i].host = `localhost:${member.port}`;
      this.members[host] = member;
      this.proxies[host] = await Proxy.start({ target: member.port }, member.port, PROXY_ADDRESS);
    }
    assert.equal((await run(members[0], { buildInfo: 1 })).version, VERSION, `MONGODB must have the programs of MongoDB ${VERSION}`);
    await initiate(members, conf);
    this.uri = `mongodb://${Object.keys(this.members)}/?replicaSet=rs0`;
  }

  stepDown(host) { return run(this.members[host], { replSetStepDown: 10, secondaryCatchUpPeriodSecs: 5 }); }
  kill(host) { return this.members[host].stop('SIGKILL'); }
  revive(host) { return this.members[host].launch(); }
  pause(host) { this.members[host].signal('SIGSTOP'); }
  resume(host) { this.members[host].signal('SIGCONT'); }

  cut(host, close) {
    if (close) Object.assign(this.proxies[host], { target: 0 }).disconnect();
    else this.proxies[host].hold();
  }

  join() { for (const [host, proxy] of Object.entries(this.proxies)) Object.assign(proxy, { target: this.members[host].port }).release(); }
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(failures), set = new MongoSet();
const record = JSON.parse(fs.readFileSync(FILE, 'utf8'));
for (const name of names) assert.ok(name in failures, `There is no failure '${name}'`);
try {
  await set.start();
  for (const name of names) {
    const seen = await observe(name, set, name.includes('cut') ? THROUGH_PROXY : {});
    for (const [observation, outcome] of Object.entries(seen)) {
      const counts = (record[name] ??= {})[observation] ??= {};
      counts[outcome] = (counts[outcome] ?? 0) + 1;
    }
    fs.writeFileSync(FILE, `${JSON.stringify(record, null, 1)}\n`);
    console.log(name, seen);
  }
} finally {
  await set.cluster.stop();
}
