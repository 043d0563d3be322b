// Compares the version of the programs in BIN with the release that has introduced a behaviour.
import { expectExit } from '../../support/program.mjs';

const [version] = (await expectExit(0, ['--version'])).match(/\d+\.\d+\.\d+/);

/** Returns the options of a case that older programs skip. */
export const since = release => ({ skip: version.localeCompare(release, 'en', { numeric: true }) < 0 && `new in ${release}` });
