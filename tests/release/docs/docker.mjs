// Runs the commands of the README and of the Docker tutorial on a Docker engine, and checks the compose service `shardlet`.
// It also runs the experiments and the compose files of deploy/examples, and reads the replica set view in Chromium.
//
//   node tests/release/docs/docker.mjs [readme] [tutorial] [service] [view] [experiments] [examples]
//
// PREBUILT=1 uses the existing images shardlet:slim, shardlet:shell and shardlet:lab.
// CASE selects cases of the service with a regular expression.
// RESTART_ENGINE is a command that restarts the Docker engine, such as `sudo systemctl restart docker`. It enables two more cases.
import { checkExamples } from './compose/examples.mjs';
import { checkExperiments } from './compose/experiments.mjs';
import { PAGES } from './compose/pages.mjs';
import { checkOut, removeCluster, run } from './compose/project.mjs';
import { followPage } from './compose/reader.mjs';
import { checkService } from './compose/service.mjs';
import { checkSetView } from './compose/set-view.mjs';

const CHECKS = { service: checkService, view: checkSetView, experiments: checkExperiments, examples: checkExamples };
const parts = process.argv.length > 2 ? process.argv.slice(2) : Object.keys({ ...PAGES, ...CHECKS });

checkOut();
// `run` builds the shell's image only if it is missing, so it could use an outdated one.
if (!process.env.PREBUILT) for (const service of ['cfg1', 'shell', 'lab']) await run(`docker compose build ${service}`);

for (const part of parts) {
  try {
    await (CHECKS[part] ? CHECKS[part]() : followPage(PAGES[part] ?? part));
  } catch (error) {
    console.log(await run('docker compose --profile sh3 logs --tail 20'));
    throw error;
  }
  removeCluster();
}
