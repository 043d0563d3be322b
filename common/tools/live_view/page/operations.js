// The tab "Operations": the sampled operations grouped by shape.
import { button, element, renew } from './dom.js';
import { explained } from './terms.js';
import { duration, many, shell } from './words.js';
/** @import { Request } from './state.js' */
/** @typedef {{id: string, count: number, us: number, last: Request, retried: Request | null}} Group */

const mostGroups = 50;

/** @param {number} us */
export const preciseDuration = us => (us < 10000 ? `${(us / 1000).toFixed(1)} ms` : duration(us / 1000));
/** Returns the shards that executed a request. @param {Request} r */
export const shardsReached = r => [...new Set(r.participants?.map(p => p[0]) ?? r.legs.filter(leg => leg[3] !== 'stale').map(leg => leg[0]))].sort();
/** @param {Request} r */
export const writersOf = r => r.participants?.filter(p => p[1]).map(p => p[0]) ?? [];
/** @param {Request} r */
export const wasRetried = r => r.legs.some(leg => leg[3] === 'stale');
/** @param {Request} r */
export const shapeText = r => (r.participants ? `${r.op}()` : `${r.ns}.${r.method ?? r.op}(${r.shape ? shell(r.shape).replaceAll('"?"', '?') : '…'})`);

/** Explains in one sentence why a request reached its shards. @param {Request} r */
export function reason(r) {
  const key = shell(r.key), writers = writersOf(r);
  if (r.participants) {
    if (writers.length > 1) return `The transaction wrote on ${writers.join(' and ')}, so it needs a two-phase commit with the coordinator ${r.coordinator}.`;
    return writers.length ? `The transaction wrote only on ${writers[0]}, so it commits there in one step.` : 'The transaction only read, so it has nothing to prepare.';
  }
  if (!r.key && shardsReached(r).length > 1) return 'It reads a view or joins another collection, whose data is on several shards.';
  if (!r.key) return `${r.ns} is not a sharded collection, so the operation needs only one shard.`;
  if (r.op === 'insert') return `It is targeted, because each document goes to the shard that owns its value of the shard key ${key}.`;
  if (r.reach === 'oneKey') return `It is targeted, because the filter has one value for the shard key ${key}.`;
  if (r.reach === 'severalKeys') {
    return r.writes && shardsReached(r).length > 1
      ? `The filter matches values of the shard key ${key} on several shards, so the write cannot be targeted to one shard.`
      : `It is targeted to the shards whose chunks overlap the filter’s values of the shard key ${key}.`;
  }
  if (!r.reach) return 'The filter was not analyzed.';
  const hashed = Object.entries(r.key).slice(0, 1).some(([field, kind]) => kind === 'hashed' && field in (r.shape ?? {}));
  return `It is broadcast, because ${hashed ? `only an equality can restrict the hashed shard key ${key}` : `the filter does not restrict the shard key ${key}`}.`;
}

export class Operations {
  constructor() {
    /** The groups in the order of their last use. @type {Map<string, Group>} */
    this.groups = new Map();
  }

  /** @param {Request} r */
  add(r) {
    if (!r.listed) return;
    const id = `${shapeText(r)} ${writersOf(r).length > 1} ${shell(r.key)}`, before = this.groups.get(id);
    this.groups.delete(id);
    this.groups.set(id, { id, count: (before?.count ?? 0) + 1, us: (before?.us ?? 0) + r.us, last: r, retried: wasRetried(r) ? r : (before?.retried ?? null) });
    if (this.groups.size > mostGroups) this.groups.delete(/** @type {string} */ (this.groups.keys().next().value));
  }

  /** Sorts by name, so that a row stays in place while its figures change. @param {HTMLElement} place @param {(r: Request) => void} select */
  draw(place, select) {
    const groups = [...this.groups.values()].sort((a, b) => a.id.localeCompare(b.id));
    renew(place, groups.map(g => g.last.id), () => {
      const items = groups.map(g => groupItem(g, select));
      return items.length ? items : [element('p', 'Operations that an application sends through this router appear here.')];
    });
  }
}

/** @param {Group} g @param {(r: Request) => void} select */
function groupItem({ id, last, retried, count: n, us }, select) {
  const item = element('div', '', 'item operation'), title = button(shapeText(last), () => select(last), 'link'), why = element('p');
  title.dataset.focus = id;
  why.append(...explained(reason(last)));
  item.append(title, element('small', `${shardsReached(last).join(', ')} · ${preciseDuration(us / n)} on average · ${many(n, 'sample')}`), why);
  if (last.error) item.append(element('p', `The last one failed: ${last.error}`, 'bad'));
  if (retried) item.append(button('Show the StaleConfig retry', () => select(retried), 'link'));
  return item;
}
