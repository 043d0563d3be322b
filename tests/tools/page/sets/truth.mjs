// What really happened in a simulated replica set, and what differently placed observers would have received of it.

export class Truth {
  /** `all` is the content of a run's truth.json, and `events` the history of one set. */
  constructor(all, events) {
    this.hosts = new Map(events.filter(e => e.type === 'history').map(e => [e.name, e.host]));
    this.set = events.find(e => e.set).set;
    // After a forced configuration, a set can use its terms again.
    this.end = all.find(f => f.what === 'forced')?.at ?? Infinity;
    const own = all.filter(f => this.hosts.has(f.name) && f.at < this.end), nameOf = host => [...this.hosts].find(([, h]) => h === host)?.[0];
    this.changes = own.filter(f => f.what !== 'record');
    this.records = own.filter(f => f.what === 'record').map(({ at, name, details }) => ({ ...details, at, name, peer: nameOf(details.peer) }));
  }

  /** Returns the records that have these fields, between two times. */
  find(fields, from = -Infinity, to = Infinity) {
    return this.records.filter(r => r.at >= from && r.at <= to && Object.entries(fields).every(([key, value]) => r[key] === value));
  }

  /** Returns 'running', 'paused' or 'down'. */
  stateAt(name, at) {
    const next = { started: () => 'running', ended: () => 'down', paused: () => 'paused', resumed: () => 'running', suspended: state => state };
    return this.changes.filter(c => c.name === name && c.at <= at).reduce((state, c) => next[c.what](state), 'down');
  }

  /** Returns true if a member was in one of the states at some time of an interval. */
  was(name, states, from, to) {
    return [from, ...this.changes.filter(c => c.name === name && c.at > from && c.at <= to).map(c => c.at)].some(at => states.includes(this.stateAt(name, at)));
  }
}

/** Returns the events of the probes that fail, which the simulation lacks, and those of a launcher. */
function failureEvents(truth, withLauncher) {
  const launcherAt = at => ({ type: 'launcher', at, daemons: [...truth.hosts].map(([name, host]) => {
    const killed = truth.changes.findLast(c => c.name === name && c.at <= at)?.details?.killed;
    return [host, name, { running: 'secondary', paused: 'paused', down: killed ? 'killed' : 'ended' }[truth.stateAt(name, at)]];
  }) });
  return truth.changes.flatMap(({ name, what, at }, i) => {
    const lasts = ms => !truth.changes.slice(i + 1).some(c => c.name === name && c.what !== 'suspended' && c.at <= at + ms);
    const probe = (ms, role, more) => (lasts(ms) ? [{ type: 'member', at: at + ms, set: truth.set, name, host: truth.hosts.get(name), role, ...more }] : []);
    const probes = { ended: probe(150, 'unreachable'), paused: probe(2100, 'unresponsive', { failed: at + 100 }), resumed: probe(50, 'secondary') }[what] ?? [];
    return [...probes, ...withLauncher ? [launcherAt(at + 200)] : []];
  });
}

/** A suspended machine's clock stops, so no observer can date the records that it fetches afterwards. This function fetches them in time. */
function fetchedBeforeSuspension(e, truth) {
  const own = truth.changes.filter(c => c.name === e.name && c.at < e.at + 1), batches = new Map();
  const stops = own.flatMap((c, i) => (c.what === 'suspended' && own[i + 1]?.what === 'resumed' ? [{ from: c.at, to: own[i + 1].at }] : [])).reverse();
  for (const record of e.records) {
    const lost = stops.reduce((ms, { from, to }) => (record.time - ms < to ? ms + to - from : ms), 0);
    batches.set(lost, [...batches.get(lost) ?? [], { ...record, time: record.time - lost }]);
  }
  return [...batches].map(([lost, records]) => ({ ...e, offset: e.offset - lost, records }));
}

/** Returns what a page receives that opens at a time: the rings of the processes that still answer, and everything afterwards. */
function openedAt(events, truth, at) {
  const before = events.filter(e => e.at < at);
  const first = [...truth.hosts.keys()].flatMap(name => {
    const last = before.findLast(e => e.name === name && e.state), probe = before.findLast(e => e.type === 'member' && e.name === name);
    const isCurrent = last && !truth.was(name, ['down'], last.at, at), fetches = before.filter(e => e.type === 'history' && isCurrent && e.run === last.run);
    // A paused member hands its ring over when it runs again.
    const resumed = truth.stateAt(name, at) === 'paused' ? truth.changes.find(c => c.name === name && c.at > at && c.what !== 'suspended') : { at };
    const ring = resumed && resumed.what !== 'ended' ? fetches.map(e => ({ ...e, at: resumed.at, state: last.state, time: last.time })) : [];
    return [...ring, ...probe ? [{ ...probe, at, failed: undefined }] : []];
  });
  return [...first, ...before.filter(e => e.type === 'launcher').slice(-1).map(e => ({ ...e, at })), ...events.filter(e => e.at >= at)].sort((a, b) => a.at - b.at);
}

/** Returns the streams of events of several observers, by their descriptions. Each ends at its `now`. */
export function observersOf(simulated, truth) {
  const recorded = simulated.flatMap(e => (e.type === 'history' ? fetchedBeforeSuspension(e, truth) : e));
  const [plain, launched] = [false, true].map(withLauncher => [...recorded, ...failureEvents(truth, withLauncher)].filter(e => e.at < truth.end).sort((a, b) => a.at - b.at));
  if (!plain.length) return [];
  const start = plain[0].at, length = plain.at(-1).at - start, runs = [...new Set(plain.filter(e => e.type === 'history').map(e => e.run))];
  const observers = [['without a launcher', plain], ['with a launcher', launched]];
  for (const share of [0.4, 0.7, 1]) observers.push([`late by ${share}`, openedAt(share === 0.7 ? plain : launched, truth, start + share * length)]);
  for (const rest of [0, 1, 2]) observers.push([`without every third process from ${rest}`, (rest ? plain : launched).filter(e => !e.run || runs.indexOf(e.run) % 3 !== rest)]);
  // A real observer fetches less often, so a process loses more records when it is killed.
  observers.push(['without the last seconds of each process', launched.filter(e => !e.run || !truth.was(e.name, ['down'], e.at, e.at + 3000))]);
  const outages = truth.changes.filter(c => c.what === 'ended' || c.what === 'paused').filter((_, i) => i % 3 === 0).slice(0, 4);
  return [...observers.map(([name, events]) => ({ name, events, now: start + length })),
    ...outages.map(({ at }) => ({ name: `until ${Math.round(at + 2500 - start)} ms`, events: launched.filter(e => e.at <= at + 2500), now: at + 2500 }))];
}
