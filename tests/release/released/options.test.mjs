// Every released command still accepts its options. With --help, a command parses them and starts nothing.
import { test } from 'node:test';
import { expectExit } from '../../support/program.mjs';

const CLUSTER = `shards=1 members=1 routers=1 realistic rollbacks port=1 data=1 json config=1 chunkSize=1 oplogSize=1 maxConns=1000 storageEngine=1
  failoverTime=1 bind=1 advertise=1 setParameter=1 liveViewForwarded programs=1 replSet=1 record auth keyFile=1 tlsMode=1
  tlsClusterPassword=1 tlsAllowConnectionsWithoutCertificates tlsAllowInvalidHostnames shardAll failOn=1 chaos=1 reject=1
  tlsCertificateKeyFile=1 tlsCertificateKeyFilePassword=1 tlsClusterFile=1 tlsCAFile=1 tlsCRLFile=1 tlsDisabledProtocols=1
  tlsAllowInvalidCertificates shardKey=a.b={k:1} unsharded=1 testFiles=1 strict seed=1 report=1 baseline=1 saveKeys=1`;
const OPTIONS = {
  up: `${CLUSTER} detach temporary restart with=1`,
  status: 'data=1 port=1 json uri=1',
  ready: 'port=1 uri=1',
  watch: 'write writeConcern=1 data=1 port=1 json uri=1',
  logs: 'data=1 port=1 follow',
  down: 'data=1 port=1 json',
  plan: `dump=1 queries=1 shards=1 chunkSize=1 growth=1 try trySize=1 shardKey=a.b={k:1} config=1 report=1 saveKeys=1 script=1 showValues json`,
  test: `${CLUSTER} errors outage check=1 env=1 recoveryTime=1 sites saveBaseline=1`,
  report: 'report=1 failOn=1 baseline=1 saveKeys=1 clear data=1 port=1 json uri=1 config=1',
  label: 'data=1 port=1 json uri=1',
  reset: 'data=1 port=1 json uri=1',
  expire: 'data=1 port=1 json uri=1',
  kill: 'clean for=1 data=1 port=1 json uri=1',
  revive: 'data=1 port=1 json uri=1',
  pause: 'for=1 data=1 port=1 json uri=1',
  stall: 'for=1 data=1 port=1 json uri=1',
  continue: 'data=1 port=1 json uri=1',
  cut: 'from=1 close for=1 data=1 port=1 json uri=1',
  join: 'from=1 data=1 port=1 json uri=1',
  delay: 'jitter=1 for=1 data=1 port=1 json uri=1',
  lag: 'for=1 data=1 port=1 json uri=1',
  hold: 'wait data=1 port=1 json uri=1',
  release: 'next data=1 port=1 json uri=1',
  'step-down': 'data=1 port=1 json uri=1',
  restart: 'data=1 port=1 json uri=1',
  'add-shard': 'data=1 port=1 json',
  'remove-shard': 'data=1 port=1 json',
};

test('each command accepts its released options, and exits with 2 for an unknown one', async () => {
  for (const [command, options] of Object.entries(OPTIONS)) {
    await expectExit(0, [command, ...options.split(/\s+/).map(option => `--${option}`), '--help']);
    await expectExit(2, [command, '--unknown', '--help']);
  }
  await expectExit(0, ['demo', '--help']);
  await expectExit(2, ['unknown', '--help']);
});
