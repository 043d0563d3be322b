// Collects the events that describe replica sets. common/tools/observer/README.md lists the kinds of records.
//
// Every `t` is in milliseconds since `Archive.origin`. Times since 1970 would be too coarse to separate two records.
/** @import { Claim } from './claims.js' */
/** @import { RequestList } from './request_stories.js' */

/**
 * @typedef {Record<string, any> & {type: string, at: number}} PageEvent
 * @typedef {Record<string, any> & {kind: string, n: number, mono: number, t: number, host: string, run: string, skew: number}} Fact
 *   A record of a member or a router. `skew` bounds the error of `t` against the times of other processes.
 * @typedef {Record<string, any> & {t: number, host: string, run: string}} Reading The indexes and terms of a member at a fetch.
 * @typedef {{offset: number, error: number}} Clock Converts a process's monotonic time.
 * @typedef {{host: string, router: boolean, clock: Clock, seenAt: number, probedAs?: string, records: Map<number, Record<string, any>>}} Run
 *   One process. `seenAt` is its last sign of life, and `probedAs` is its `run` in the event `member`.
 * @typedef {Claim & {t: number}} TimedClaim
 * @typedef {{claim: Claim, from: number, to: number}} Fault The time for which the observer has listed a claim that has a `past`.
 * @typedef {{t: number, ms: number} & Record<string, any>} ClientRequest
 */

/** These limits bound the memory of a page that stays open. */
const maxRecords = 1024, maxRuns = 200, maxListed = 4000;
const { compare } = new Intl.Collator('en', { numeric: true });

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
    /** The time of the last probe that had another result than the previous one. */ this.changedAt = -Infinity;
    /** @type {Map<string, TimedClaim>} The claims about the set, by their id and state. */ this.claims = new Map();
    /** @type {Fault[]} */ this.faults = [];
    /** @type {ClientRequest[]} The requests of the demonstrations. */ this.requests = [];
    /** @type {ClientRequest[]} The writer's slowest insert of each quarter second. */ this.inserts = [];
    /** @type {{t: number, lost: number}[]} */ this.checks = [];
    /** @type {Fact[]} The members' records by time. */ this.facts = [];
    /** @type {Fact[]} */ this.routerFacts = [];
    this.unsorted = false;
  }

  /** @param {string} host */
  nameOf(host) { return this.archive.nameOf(host) ?? this.probes.get(host)?.name ?? this.names.get(host) ?? host; }

  /** @param {string} host */
  laneOf(host) { return { id: host, name: this.nameOf(host), region: this.probes.get(host)?.region }; }

  /** Returns the members' settings at a time, or the nearest known ones. @param {number} t @returns {Record<string, any>[]} */
  configAt(t) {
    const newest = [...this.latest.values()].sort((a, b) => a.term - b.term || a.t - b.t).at(-1);
    return (this.readings.find(r => r.t >= t && r.role === 'primary') ?? newest)?.members ?? [...this.probes.keys()].map(host => ({ host, votes: 1 }));
  }

  /** @param {string} name */
  hostOf(name) { return [...this.probes.keys(), ...this.names.keys()].find(host => this.nameOf(host) === name) ?? name; }

  /** @param {Iterable<string>} hosts */
  byName(hosts) { return [...new Set(hosts)].sort((a, b) => compare(this.nameOf(a), this.nameOf(b))); }

  /** Brings `facts` and `routerFacts` up to date. */
  sort() {
    if (!this.unsorted) return;
    const of = (/** @type {boolean} */ router) => [...this.runs].filter(([, run]) => run.router === router).flatMap(([id, run]) => factsOf(id, run));
    this.facts = of(false);
    alignClocks(this.facts);
    this.routerFacts = of(true);
    for (const list of [this.facts, this.routerFacts, this.readings]) list.sort((a, b) => a.t - b.t);
    this.unsorted = false;
  }

  /** @param {PageEvent} e @param {Record<string, any>[]} records @param {number} origin */
  addRecords(e, records, origin) {
    const host = e.router ?? e.host, clock = { offset: e.offset - origin, error: e.error ?? 0 };
    const run = this.runs.get(e.run) ?? { host, router: !!e.router, clock, seenAt: -Infinity, records: new Map() };
    this.runs.set(e.run, run);
    this.names.set(host, e.name);
    // A better offset also corrects the earlier records. One that contradicts them shows that the machine was suspended.
    if (Math.abs(clock.offset - run.clock.offset) > clock.error + run.clock.error + 1) run.clock = clock;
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
    if (e.type === 'history' || isNear(this.requests.at(-1)) || isNear({ t: this.changedAt })) keep(this.readings, reading);
  }

  /** @param {PageEvent} e @param {number} origin */
  addProbe(e, origin) {
    const t = (e.sent ?? e.at) - origin, run = this.runs.get(this.latest.get(e.host)?.run ?? '');
    if (run && e.run && (run.probedAs ??= e.run) === e.run) run.seenAt = Math.max(run.seenAt, t);
    if (this.probes.get(e.host)?.role !== e.role) this.changedAt = t;
    this.probes.set(e.host, e);
  }

  /** @param {Claim} claim @param {number} origin */
  addClaim(claim, origin) {
    this.claims.set(`${claim.id} ${claim.state}`, { ...claim, t: claim.at - origin });
    if (this.claims.size > maxListed) this.claims.delete(this.claims.keys().next().value ?? '');
  }

  /** A fault ends when its claim is no longer listed, whatever has ended or replaced it. @param {Claim[]} holding @param {number} t @param {number} origin */
  noteFaults(holding, t, origin) {
    const isOwn = (/** @type {Claim} */ c) => (c.kind === 'region' ? [...c.values.names, ...c.values.peers ?? []].some(name => this.probes.has(this.hostOf(name))) : c.values.set === this.set);
    const own = holding.filter(c => c.past && isOwn(c)), open = this.faults.filter(f => f.to === Infinity);
    const isSame = (/** @type {Fault} */ f, /** @type {Claim} */ c) => f.claim.id === c.id && f.claim.past === c.past;
    for (const f of open) if (!own.some(c => isSame(f, c))) f.to = t;
    for (const f of open) f.claim = own.find(c => c.folded && isSame(f, c)) ?? f.claim;
    for (const claim of own) if (!open.some(f => isSame(f, claim))) keep(this.faults, { claim, from: (claim.firstAt ?? claim.at) - origin, to: Infinity });
  }

  /** Nobody has observed what followed the end of a recording, so no claim holds beyond it. @param {number} at @param {number} origin */
  endClaims(at, origin) {
    this.noteFaults([], at - origin, origin);
    const open = [...this.claims.values()].filter(c => c.kind === 'outage' && !['ended', 'unknown'].some(state => this.claims.has(`${c.id} ${state}`)));
    for (const claim of open) this.addClaim({ ...claim, state: 'unknown', at }, origin);
  }
}

export class Archive {
  constructor() {
    this.origin = 0;
    /** @type {Map<string, Recording>} */ this.sets = new Map();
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
      case 'member': this.of(e.set).addProbe(e, origin); break;
      case 'launcher': for (const [host, name] of e.daemons) this.names.set(host, name); break;
      case 'claims':
        for (const claim of e.changes) this.sets.get(claim.values.set)?.addClaim(claim, origin);
        for (const recording of this.sets.values()) recording.noteFaults(e.now, e.at - origin, origin);
        break;
      case 'recording_ended': for (const recording of this.sets.values()) recording.endClaims(e.at, origin); break;
      case 'router_states': this.routers = e.routers; break;
      case 'roster': for (const { probes } of this.sets.values()) for (const host of probes.keys()) if (!e.hosts.includes(host)) probes.delete(host); break;
      case 'demo_request': keep(this.of(e.set).requests, request(e)); break;
      case 'writer_set': keep(this.of(e.set).inserts, request(e.longest)); break;
      case 'writer_checked': keep(this.of(e.set).checks, { t: e.through - origin, lost: e.lost }); break;
      default: return false;
    }
    return true;
  }
}
