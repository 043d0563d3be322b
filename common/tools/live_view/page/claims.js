// The observer's claims, which contain everything that a page says about a failure (common/tools/observer/README.md).
/**
 * @typedef {object} Claim
 * @property {string} id An end has the id of its beginning.
 * @property {string} kind
 * @property {'holds' | 'ended' | 'unknown'} state
 * @property {number} at
 * @property {number} [earliest]
 * @property {number} [firstAt] The time at which a region's fault had reached its first daemon or link.
 * @property {string} [text]
 * @property {string} [detail]
 * @property {string} [remedy] It can introduce the commands.
 * @property {string} [past] Only a fault that can explain a failover or an outage has this sentence for a replay.
 * @property {string[]} [commands]
 * @property {boolean} bad
 * @property {boolean} [folded] A claim about a region stands for it, so its sentence is not shown.
 * @property {string} [step] of the replay
 * @property {Record<string, any>} values
 */
/** @typedef {[headline: string, explanation: string]} Sentence */

/** Returns the claims whose sentences are shown. @template {Claim} T @param {T[]} claims */
export const stated = claims => claims.filter(c => !c.folded);

/** Joins the texts that are present. @param {(string | false | undefined)[]} texts */
export const joined = (...texts) => texts.filter(Boolean).join(' ');

/**
 * Returns a claim's first sentence as a headline, and the others as its explanation.
 * @param {Claim} claim @returns {Sentence}
 */
export function sentenceOf({ text = '', detail }) {
  const [first, ...others] = text.split(/(?<=\.) (?=\S)/);
  // The text contains names that clients have chosen, and the pages present a part in backquotes as a command.
  return [first.replace(/\.$/, ''), joined(...others, detail).replaceAll('`', "'")];
}

/** Returns true if a claim says that a set has no primary, or is about to lose it. @param {Claim} claim */
export const isWithoutPrimary = ({ kind, values }) =>
  kind === 'outage' && !Object.hasOwn(blockedLabels, values.condition);

/** The conditions in which a set has a primary that accepts no writes. @type {Record<string, string>} */
const blockedLabels = {
  stalled: 'Stalled',
  locked: 'Locked by fsyncLock',
  'disk full': 'Disk full',
  'no write majority': 'No write majority',
};

/**
 * Returns the label for the row of a set that does not accept this router's writes, or ''.
 * @param {Claim[]} claims @param {string} set @param {string} [router]
 */
export function outageLabel(claims, set, router) {
  const outage = claims.find(c => c.kind === 'outage' && c.values.set === set);
  if (outage) return isWithoutPrimary(outage) ? 'No primary in reach' : blockedLabels[outage.values.condition];
  return claims.some(c => c.kind === 'route' && c.values.name === router && c.values.peerSet === set)
    ? 'Out of reach'
    : '';
}

/** Returns the id of the story in which the replica set view shows a claim, if there is one. @param {Claim} claim */
export function storyOf(claim) {
  const { set, term, former } = claim.values;
  if (claim.kind === 'elected') return former ? `${set} ${term}` : undefined;
  return claim.state === 'holds' && isWithoutPrimary(claim) ? `${set} at-${Math.round(claim.at)}` : undefined;
}
