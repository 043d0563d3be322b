// Collects the events that describe replica sets. common/tools/observer/README.md lists the kinds of records.
//
// Every `t` is in milliseconds since `Archive.origin`. Times since 1970 would be too coarse to separate two records.
/** @import { RequestList } from './request_stories.js' */

/**
 * @typedef {Record<string, any> & {type: string, at: number}} PageEvent
 * @typedef {Record<string, any> & {kind: string, n: number, mono: number, t: number, host: string, run: string, skew: number}} Fact
 *   A record of a member or a router. `skew` bounds the error of `t` against the times of other processes.
 * @typedef {Record<string, any> & {t: number, host: string, run: string}} Reading The indexes and terms of a member at a fetch.
 * @typedef {{offset: number, error: number}} Clock Converts a process's monotonic time.
 * @typedef {{host: string, router: boolean, clock: Clock, seenAt: number, suspended?: boolean, records: Map<number, Record<string, any>>}} Run
 *   One process. `seenAt` is its last sign of life. If it was `suspended`, it has stood still without noticing.
 * @typedef {{t: number, host: string, role: string}} Sighting A role that a probe has found, or a state that the launcher has reported.
 * @typedef {{t: number, ms: number} & Record<string, any>} ClientRequest
 */

/** These limits bound the memory of a page that stays open. */
const maxRecords = 1024, maxRuns = 200, maxListed = 4000;
const { compare } = new Intl.Collator('en', { numeric: true });

/** Returns a member's role. If only the observer cannot reach it, the other members know that role. @param {PageEvent} probe @returns {string} */
export const roleOf = probe => probe.peersSee ?? probe.role;
/** Returns true for the role of a member that did not answer a probe. @param {string} role */
export const isFailure = role => role === 'unreachable' || role === 'unresponsive';

/** @template T @param {T[]} list @param {T} item */
function keep(list, item) {
  if (list.push(item) > maxListed) list.splice(0, maxListed / 4);
}

/** Returns the records of a process in their order, with strictly increasing times. @param {string} id @param {Run} run @returns {Fact[]} */
function factsOf(id, { host, records }) {
  let t = -Infinity;
  return [...records.values()].sort((a, b) => a.n - b.n).map(({ clock, ...record }) => {
    t = Math.max(record.mono + clock.offset, t + 1e-5);
    return /** @type {Fact} */ ({ ...record, t, host, run: id, skew: clock.error });
  });
}

/** The kind of record that a message's sender makes, for each kind that its receiver makes. @type {Record<string, string>} */
const senderKinds = { vote_answered: 'vote_requested', vote_received: 'vote_answered', first_append: 'append_sent', transfer_received: 'transfer_sent' };

/** Shifts the clocks of the processes within their errors, so that each unambiguous message is sent before it is received. @param {Fact[]} facts */
function alignClocks(facts) {
  if (!facts.some(f => f.skew)) return;
  const pairs = facts.filter(f => f.kind in senderKinds).flatMap(received => {
    const sent = facts.filter(f => f.kind === senderKinds[received.kind] && f.host === received.peer && f.peer === received.host
      && (f.forTerm ?? f.term) === (received.forTerm ?? received.term) && f.preVote === received.preVote);
    return sent.length === 1 && sent[0].t - received.t <= sent[0].skew + received.skew ? [[sent[0], received]] : [];
  });
  /** @type {Map<string, number>} */
  const shifts = new Map(), shifted = (/** @type {Fact} */ f) => f.t + (shifts.get(f.run) ?? 0);
  for (let pass = 0; pass < 8; pass++)
    for (const [sent, received] of pairs) if (shifted(received) <= shifted(sent)) shifts.set(received.run, shifted(sent) - received.t + 1e-3);
  for (const f of facts) f.t = shifted(f);
}

/** Everything that the page knows about one replica set. */
export class Recording {
  /** @param {string} set @param {Archive} archive */
  constructor(set, archive) {
    this.set = set;
    this.archive = archive;
    /** @type {Map<string, Run>} */ this.runs = new Map();
    /** @type {Map<string, string>} */ this.names = new Map();
    /** @type {Map<string, PageEvent>} The latest probe of each member. */ this.probes = new Map();
    /** @type {Map<string, Reading>} */ this.latest = new Map();
    /** @type {Reading[]} */ this.readings = [];
    /** @type {Sighting[]} */ this.sightings = [];
    /** @type {ClientRequest[]} The requests of the demonstrations. */ this.requests = [];
    /** @type {ClientRequest[]} The writer's slowest insert of each quarter second. */ this.inserts = [];
    /** @type {{t: number, lost: number}[]} */ this.checks = [];
    /** @type {Fact[]} The members' records by time. */ this.facts = [];
    /** @type {Fact[]} */ this.routerFacts = [];
    this.unsorted = false;
  }

  /** @param {string} host */
  nameOf(host) { return this.archive.nameOf(host) ?? this.probes.get(host)?.name ?? this.names.get(host) ?? host; }

  /** Returns the members' settings at a time, or the nearest known ones. @param {number} t @returns {Record<string, any>[]} */
  configAt(t) {
    const newest = [...this.latest.values()].sort((a, b) => a.term - b.term || a.t - b.t).at(-1);
    return (this.readings.find(r => r.t >= t && r.role === 'primary') ?? newest)?.members ?? [...this.probes.keys()].map(host => ({ host, votes: 1 }));
  }

  /** Returns true if a member did not answer its latest probe. @param {string} host */
  isAway(host) {
    const probe = this.probes.get(host);
    return !!probe && isFailure(roleOf(probe));
  }

  /** @param {Iterable<string>} hosts */
  byName(hosts) { return [...new Set(hosts)].sort((a, b) => compare(this.nameOf(a), this.nameOf(b))); }

  /** Brings `facts` and `routerFacts` up to date. */
  sort() {
    if (!this.unsorted) return;
    const of = (/** @type {boolean} */ router) => [...this.runs].filter(([, run]) => run.router === router).flatMap(([id, run]) => factsOf(id, run));
    this.facts = of(false);
    alignClocks(this.facts);
    this.routerFacts = of(true);
    for (const list of [this.facts, this.routerFacts, this.readings, this.sightings]) list.sort((a, b) => a.t - b.t);
    this.unsorted = false;
  }

  /** @param {PageEvent} e @param {Record<string, any>[]} records @param {number} origin */
  addRecords(e, records, origin) {
    const host = e.router ?? e.host, clock = { offset: e.offset - origin, error: e.error ?? 0 };
    const run = this.runs.get(e.run) ?? { host, router: !!e.router, clock, seenAt: -Infinity, records: new Map() };
    this.runs.set(e.run, run);
    this.names.set(host, e.name);
    // A better offset also corrects the earlier records. One that contradicts them shows that the machine was suspended.
    if (Math.abs(clock.offset - run.clock.offset) > clock.error + run.clock.error + 1) Object.assign(run, { clock, suspended: true });
    else if (clock.error < run.clock.error) Object.assign(run.clock, clock);
    run.seenAt = Math.max(run.seenAt, e.time - origin);
    for (const record of records) if (!run.records.has(record.n)) run.records.set(record.n, { ...record, clock: run.clock });
    for (const n of [...run.records.keys()].slice(0, -maxRecords)) run.records.delete(n);
    for (const id of [...this.runs.keys()].slice(0, -maxRuns)) this.runs.delete(id);
    this.unsorted = true;
  }

  /** @param {PageEvent} e @param {number} origin */
  addReading(e, origin) {
    const reading = { ...e.state, t: e.time - origin, host: e.host, run: e.run }, run = this.runs.get(e.run), before = this.latest.get(e.host);
    if (run) run.seenAt = Math.max(run.seenAt, reading.t);
    if (!before || before.t <= reading.t) this.latest.set(e.host, reading);
    // A busy set changes at every probe. Its stories need only the readings near records, and those of a demonstration.
    const isNear = (/** @type {{t: number} | undefined} */ x) => x && reading.t - x.t < 15000;
    if (e.type === 'history' || isNear(this.requests.at(-1)) || isNear(this.sightings.at(-1))) keep(this.readings, reading);
  }

  /** @param {string} host @param {string} role @param {number} t */
  addSighting(host, role, t) {
    keep(this.sightings, { t, host, role });
    this.unsorted = true;
  }
}

export class Archive {
  constructor() {
    this.origin = 0;
    /** @type {Map<string, Recording>} */ this.sets = new Map();
    /** @type {Map<string, string>} The launcher's last state of each host. */ this.launched = new Map();
    /** @type {Map<string, string>} The launcher's name of each host. */ this.names = new Map();
    /** @type {Record<string, string>[]} */ this.routers = [];
    /** @type {RequestList | null} The daemons' latest records of troubled requests. */ this.list = null;
    this.isPlain = false;
  }

  /** Returns the name of a router or of a launcher's daemon. @param {string} id */
  nameOf(id) {
    const router = this.routers.find(r => r.router === id);
    return this.names.get(router?.host ?? id) ?? router?.name;
  }

  /** @param {string} set */
  of(set) {
    const recording = this.sets.get(set) ?? new Recording(set, this);
    this.sets.set(set, recording);
    return recording;
  }

  /** Returns the names of the sets, with the config servers last. */
  setNames() { return [...this.sets.keys()].sort((a, b) => Number(a === 'config') - Number(b === 'config') || compare(a, b)); }

  /** @param {PageEvent} e */
  addProbe(e) {
    const recording = this.of(e.set), role = roleOf(e), before = recording.probes.get(e.host);
    // A probe needs seconds to time out. The observer's date of the failure is only an upper bound, but a closer one.
    if (!before || roleOf(before) !== role) recording.addSighting(e.host, role, (before && !isFailure(roleOf(before)) && e.failed || e.at) - this.origin);
    if (!recording.probes.has(e.host) && this.launched.has(e.host)) recording.addSighting(e.host, `launcher ${this.launched.get(e.host)}`, e.at - this.origin);
    recording.probes.set(e.host, e);
  }

  /** @param {PageEvent} e */
  addLauncher(e) {
    for (const [host, name, state] of e.daemons) {
      this.names.set(host, name);
      if (this.launched.get(host) === state) continue;
      this.launched.set(host, state);
      for (const recording of this.sets.values()) if (recording.probes.has(host)) recording.addSighting(host, `launcher ${state}`, e.at - this.origin);
    }
  }

  /** Returns false if the event does not concern the view. @param {PageEvent} e */
  add(e) {
    this.origin ||= e.at;
    const { origin } = this, request = (/** @type {any} */ r) => r && { ...r, t: r.sentAt - origin };
    switch (e.type) {
      case 'history':
        this.of(e.set).addRecords(e, e.records, origin);
        this.of(e.set).addReading(e, origin);
        break;
      case 'log': this.of(e.set).addReading(e, origin); break;
      case 'router_history':
        for (const set of new Set(e.records.map((/** @type {Fact} */ r) => r.set)))
          this.of(set).addRecords(e, e.records.filter((/** @type {Fact} */ r) => r.set === set), origin);
        break;
      case 'hello': this.isPlain = !e.router; break;
      case 'requests': this.list = e.list; break;
      case 'member': this.addProbe(e); break;
      case 'launcher': this.addLauncher(e); break;
      case 'router_states': this.routers = e.routers; break;
      case 'roster': for (const { probes } of this.sets.values()) for (const host of probes.keys()) if (!e.hosts.includes(host)) probes.delete(host); break;
      case 'demo_request': keep(this.of(e.set).requests, request(e)); break;
      case 'writer_set': keep(this.of(e.set).inserts, { ...request(e.longest), previous: request(e.previous) }); break;
      case 'writer_checked': keep(this.of(e.set).checks, { t: e.through - origin, lost: e.lost }); break;
      default: return false;
    }
    return true;
  }
}
