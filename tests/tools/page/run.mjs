// Tests the live view in a browser, and writes screenshots to BIN/pictures.
//
//   node tests/tools/page/run.mjs [SUITE...]        BIN: the folder with the daemons (build); CHROMIUM: the browser (found on PATH)
import { runSideBySide } from '../../support/side-by-side.mjs';

const all = ['endings', 'buttons', 'demonstrations', 'sets/failovers', 'requests/histories', 'faults', 'without-launcher', 'overview', 'holds', 'scripted', 'balancer', 'requests/layouts', 'chunk-files'];
await runSideBySide(`${import.meta.dirname}/suite.mjs`, process.argv.length > 2 ? process.argv.slice(2) : all);
