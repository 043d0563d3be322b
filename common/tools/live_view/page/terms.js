// Explains MongoDB's terms in a tooltip when the pointer or the keyboard focus is on them.
import { $, element } from './dom.js';

/** A term that starts with another term must come first. @type {Record<string, string>} */
const terms = {
  'shard key': 'The fields whose values determine the chunk of a document, and therefore its shard.',
  'primary shard': 'The shard that stores the unsharded collections of a database.',
  'config server': 'The config servers are a replica set that stores the authoritative routing table.',
  'routing table': 'The list of a collection’s chunks and their shards. Each router caches a copy.',
  'critical section': 'The short phase at the end of a migration or resharding in which writes are blocked. Reads are blocked during the commit.',
  'two-phase commit': 'The protocol that commits a transaction on several shards. All participants prepare, and then the coordinator decides.',
  'chunk size': 'The amount of data that the balancer moves in one migration. A chunk can grow beyond it, and is then drawn wider.',
  threshold: 'The balancer migrates data from a shard that exceeds the smallest shard by three chunk sizes. Orphans do not count.',
  chunk: 'A range of shard key values. One shard owns each chunk.',
  jumbo: 'A jumbo chunk exceeds the chunk size and cannot be split, because its documents have the same shard key value.',
  migration: 'The move of a chunk from one shard, the donor, to another shard, the recipient.',
  donor: 'The shard that gives up a chunk in a migration.',
  recipient: 'The shard that receives a chunk in a migration.',
  orphan: 'A document on a shard that does not own its chunk. Queries skip orphans, and by default the shard deletes them 15 minutes after the migration.',
  StaleConfig: 'The error with which a shard rejects a request that was routed with an outdated version. The router refreshes its routing table and retries.',
  stale: 'A routing table is stale if a chunk has migrated since the router loaded it.',
  version: 'A version is written major|minor. A migration increments the major number, and a split or merge increments the minor number.',
  router: 'A mongos process. It sends each operation to the shards that own the data, and merges their replies.',
  targeted: 'A targeted operation goes only to the shards that own the shard key values in its filter.',
  broadcast: 'A broadcast operation goes to every shard that owns a chunk, because its filter does not restrict the shard key.',
  primary: 'The member of a replica set that accepts writes.',
  secondary: 'A member of a replica set that replicates the primary’s writes.',
  election: 'The vote in which a majority of a replica set chooses a new primary.',
  term: 'The term counts the elections of a replica set. A primary with a higher term replaces a primary with a lower term.',
  balancer: 'The balancer migrates chunks until all shards store a similar amount of data.',
  zone: 'A zone ties ranges of the shard key to a group of shards.',
  draining: 'A draining shard is being removed. The balancer migrates its chunks to the other shards.',
  resharding: 'Resharding copies a collection into chunks of a new shard key while reads and writes continue.',
  coordinator: 'The shard that decides whether a transaction commits. It is the first shard on which the transaction wrote.',
  participant: 'A shard on which a transaction has read or written.',
};
/** The terms of the replica set view. On the chunk map, some of these words have other meanings. @type {Record<string, string>} */
const setTerms = {
  'pre-vote': 'A trial vote before an election. It changes no term, so a member that has merely lost contact cannot depose a healthy primary.',
  'election timeout': 'The time for which a secondary waits for a message of the primary before it starts an election.',
  'failover time': 'The time for which the members postpone an election, so that a failover takes as long as in MongoDB.',
  'commit point': 'The last entry that a member knows to be committed.',
  'majority point': 'The last entry that a majority has applied. Majority reads return the data as of this entry.',
  majority: 'More than half of the members that have a vote. Two majorities always share a member.',
  entry: 'One write in a member’s log. The entries are numbered, and each has the term of the primary that created it.',
  log: 'The ordered list of a replica set’s writes. Each member stores a copy.',
  commit: 'An entry is committed when the primary knows that a majority has stored it. No later election can remove it.',
  applied: 'A member applies an entry when it makes that change to its documents.',
  candidate: 'A member that asks the others for their votes.',
  arbiter: 'A member that votes, but stores no documents and never becomes the primary.',
  heartbeat: 'A message without entries, which tells the secondaries that the primary is still running.',
  handover: 'A primary passes its role to a secondary that has its whole log.',
  priority: 'A setting of each member. The set prefers the highest priority for its primary, and a member with priority 0 never serves as the primary.',
  'stood still': 'The process did not run. It may have been paused, or its machine may have been too busy.',
  'w: 1': 'The write concern for which the primary replies without waiting for a secondary.',
  ...Object.fromEntries(['primary', 'secondary', 'election', 'term', 'router'].map(name => [name, terms[name]])),
};
const byLowerCase = new Map(Object.entries({ ...terms, ...setTerms }).map(([name, text]) => [name.toLowerCase(), text]));
const [mapPattern, setPattern] = [terms, setTerms].map(list => new RegExp(`(?<![\\w.])(${Object.keys(list).join('|')})s?(?!\\w|[.-]\\w)`, 'gi'));

/** @typedef {(text: string) => (Node | string)[]} Explainer */

/** Returns a function that turns texts into nodes, in which the first occurrence of each term has a tooltip. @returns {Explainer} */
export function explainer(inSetView = false) {
  const seen = new Set();
  return text => {
    /** @type {(Node | string)[]} */
    const nodes = [];
    let done = 0;
    for (const match of text.matchAll(inSetView ? setPattern : mapPattern)) {
      const name = match[1].toLowerCase(), term = element('span', match[0], 'term');
      if (seen.has(name)) continue;
      seen.add(name);
      term.tabIndex = 0;
      term.dataset.focus = term.dataset.term = name;
      term.setAttribute('aria-describedby', 'tip');
      nodes.push(text.slice(done, match.index), term);
      done = match.index + match[0].length;
    }
    return [...nodes, text.slice(done)];
  };
}

/** Explains the terms of a single text. @type {Explainer} */
export const explained = text => explainer()(text);

/** Shows the explanation of a term below a point, or hides the tooltip. @param {string | undefined} name @param {number} [x] @param {number} [y] */
export function showTip(name, x = 0, y = 0) {
  const tip = $('tip');
  tip.hidden = !name;
  if (!name) return;
  tip.textContent = byLowerCase.get(name) ?? '';
  tip.style.left = `${Math.max(8, Math.min(x, innerWidth - tip.offsetWidth - 8))}px`;
  tip.style.top = `${Math.min(y + 6, innerHeight - tip.offsetHeight - 8)}px`;
}

/** Shows the tooltip of the term that the pointer or the focus has entered. @param {Event} e */
export function showTipOfTarget(e) {
  const target = /** @type {HTMLElement} */ (e.target), { left, bottom } = target.getBoundingClientRect();
  showTip(target.dataset?.term, left, bottom);
}
