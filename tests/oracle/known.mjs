// known-differences.txt: the cases in which shardlet answers otherwise, each under its reason. One that no longer does has to be
// taken out, so that the list only gets shorter.
import fs from 'node:fs';
import path from 'node:path';

/** @typedef {import('./cases.mjs').Case} Case */

const file = path.join(import.meta.dirname, 'known-differences.txt');
/** A case as the list names it. @param {Case} its */
export const line = its => `${its.file}: ${its.text}`;
const ONLY_PLAIN = 'plain ';

export class Known {
  /** @param {boolean} withPlain whether the run includes the form `plain` */
  constructor(withPlain) {
    this.lines = new Set(fs.readFileSync(file, 'utf8').split('\n').filter(text => text && !text.startsWith('#') && (withPlain || !text.startsWith(ONLY_PLAIN))));
  }

  /**
   * Which differences are new, and which lines of the list are none any more.
   * @param {Case[]} cases @param {Map<Case, Map<string, string[]>>} wrong @param {boolean} all whether every case ran
   */
  compare(cases, wrong, all) {
    /** @param {[Case, Map<string, string[]>]} difference */
    const entry = ([its, how]) => ([...how.values()].flat().every(form => form === 'plain') ? ONLY_PLAIN : '') + line(its);
    const fresh = new Map([...wrong].filter(difference => !this.lines.has(entry(difference))));
    const ran = new Set(cases.flatMap(its => [line(its), ONLY_PLAIN + line(its)])), still = new Set([...wrong].map(entry));
    return { fresh, mended: [...this.lines].filter(text => !still.has(text) && (all || ran.has(text))) };
  }
}
