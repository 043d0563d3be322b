// Runs the examples in the help of the daemons and of the commands for a running cluster, on free ports.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bin } from '../../support/environment.mjs';
import { reservePorts } from '../../support/ports.mjs';
import { shardlet, start } from '../../support/program.mjs';
import { until } from '../../support/wait.mjs';
import { daemonHelp, exampleOf, readCommands } from './help.mjs';

// Starts a command line in which `port` replaces 27017, and the following ports replace 27018 and 27019.
function startExample(example, port) {
  const line = example.replace(/\b2701\d\b/g, shown => port + (shown - 27017));
  return start('bash', ['-c', line], { env: { PATH: `${bin}:${process.env.PATH}` } });
}

for (const names of [['configsvr', 'shardd', 'mongos'], ['mongod']]) {
  test(`the examples of ${names.join(', ')} give a server that is ready`, async t => {
    const port = await reservePorts(3);
    const daemons = names.map(name => startExample(exampleOf(daemonHelp(name)).replace(name, 'exec $&'), port));
    t.after(async () => {
      for (const { child, done } of daemons.reverse()) if (child.kill('SIGINT')) await done;
    });
    await until(async () => {
      for (const { child, output } of daemons) assert.equal(child.exitCode, null, output.stderr);
      return (await shardlet(['ready', `--port=${port}`])).code === 0;
    });
  });
}

test('the examples of the commands succeed on the cluster from the example of up', async t => {
  const port = await reservePorts(13), commands = readCommands();
  async function run(name, options = '') {
    const { example } = commands.find(command => command.name === name);
    const { code, stdout, stderr } = await startExample(`${example} ${options}`, port).done;
    assert.equal(code, 0, `${example}\n${stdout}${stderr}`);
  }
  await run('up', `--port 27017 --with ${process.pid}`);
  t.after(() => run('down'));
  const names = `status ready label reset expire report step-down restart kill revive pause continue stall continue cut join
    add-shard delay remove-shard lag hold release`;
  for (const name of names.split(/\s+/)) await run(name);
});
