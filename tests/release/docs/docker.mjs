// Runs the commands of the README and of the Docker tutorial on a Docker engine, and checks the compose service `shardlet`.
// It also runs the experiments and the compose files of deploy/examples, uses the live view in Chromium, and runs the
// modules of Testcontainers.
//
//   node tests/release/docs/docker.mjs [PART...]        CHECKS names the parts, of which several run at once
//
// The part `images` only builds shardlet:slim, shardlet:shell, shardlet:lab and shardlet:latest. PREBUILT=1 uses the existing ones.
// CASE selects cases of the service with a regular expression.
// RESTART_ENGINE is a command that restarts the Docker engine, such as `sudo systemctl restart docker`. It enables two more cases
// of the service, so run each of its parts alone then.
import path from 'node:path';
import { root } from '../../support/environment.mjs';
import { work } from '../../support/program.mjs';
import { runSideBySide } from '../../support/side-by-side.mjs';
import { checkExamples, checkGameDays } from './compose/examples.mjs';
import { checkExperiments } from './compose/experiments.mjs';
import { PAGES } from './compose/pages.mjs';
import { checkPassword } from './compose/password.mjs';
import { checkOut, clone, cluster, run } from './compose/project.mjs';
import { followPage } from './compose/reader.mjs';
import { checkRegions } from './compose/regions.mjs';
import { checkService } from './compose/service.mjs';
import { checkSetView } from './compose/set-view.mjs';

/** Checks that .dockerignore admits the files of the manual, which the tarball and the Debian package contain. */
async function checkManual() {
  const files = (await run('git ls-files docs examples')).trim().split('\n').join(' '), image = `${cluster}-manual`;
  await run(`printf 'FROM debian:bookworm-slim\\nCOPY deploy/ /\\nRUN ls %s' '${files}' | docker build --force-rm -t ${image} -f - . && docker rmi ${image}`, { cwd: clone });
}

/** The images share their compiled layers only if they are built from the same checkout. */
async function buildImages() {
  // `run` builds the shell's image only if it is missing, so it could use an outdated one.
  for (const service of ['cfg1', 'shell', 'lab']) await run(`docker compose build ${service}`);
  await run('docker build -t shardlet:latest -f deploy/Dockerfile --target full --build-arg MAKE_ARGUMENTS ${TOOLS_IMAGE:+--build-arg TOOLS_IMAGE} .', { cwd: clone });
}

async function checkTestcontainers() {
  console.log(await run(`IMAGE=shardlet:latest ${root}/tests/release/packages/testcontainers/run.sh`));
}

const CHECKS = {
  service: () => checkService(0), 'service-2': () => checkService(1), tutorial: () => followPage(PAGES.tutorial), experiments: checkExperiments,
  testcontainers: checkTestcontainers, 'game-day': checkGameDays, password: checkPassword, examples: checkExamples,
  readme: () => followPage(PAGES.readme), regions: checkRegions, manual: checkManual, view: checkSetView,
};
const parts = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(CHECKS), commit = checkOut();

if (!process.env.PREBUILT) await buildImages();

if (parts.length > 1) {
  // Chromium abandons its downloads when another part's container changes the machine's network.
  // A nested temporary directory would be too long for its socket.
  for (const group of [parts.filter(part => part !== 'view'), parts.filter(part => part === 'view')])
    await runSideBySide(import.meta.filename, group, { PREBUILT: '1', COMMIT: commit, TMPDIR: path.dirname(path.dirname(work)) });
} else if (parts[0] !== 'images') {
  try {
    await (CHECKS[parts[0]]?.() ?? followPage(parts[0]));
  } catch (error) {
    console.log(await run('docker compose --profile sh3 logs --tail 20'));
    throw error;
  }
}
