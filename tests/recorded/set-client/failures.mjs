// The failures. Each gets an Observer and a replica set with the methods of MongoSet in record.mjs.
import { setTimeout as sleep } from 'node:timers/promises';
import { Observer } from './observer.mjs';

// With this setting, the driver gives up on a silent member after four seconds, well before an election.
const IMPATIENT = { connectTimeoutMS: 3000 };

async function tryWithoutPrimary(o) {
  await o.seesNoPrimary();
  await Promise.all([
    o.note('ping without a primary', o.db.command({ ping: 1 })),
    o.find('find without a primary'),
    o.find('secondaryPreferred find without a primary', 'secondaryPreferred'),
    o.insert('insert without a primary'),
  ]);
}

async function trySuccessor(o) {
  await o.seesSuccessor();
  await o.insert('insert after the election');
  o.noteEvents('failure');
}

async function lastingCut(o, set, close) {
  await set.cut(o.primary, close);
  // After a close, the outcome of an immediate request depends on which connection the driver examines first.
  await Promise.all([...close ? [] : [o.insert('insert at once'), o.find('find at once')], tryWithoutPrimary(o)]);
  await o.note('insert of another application', o.othersView.insertOne({}));
  if (!close) o.seen['the first insert during the cut'] = await o.presence('insert at once');
  o.noteEvents('failure');
  await set.join();
  await o.recover();
}

export const failures = {
  'a step-down': {
    async run(o, set) {
      const cursor = o.c.find({}, { batchSize: 1 });
      await cursor.next();
      const { ended } = await o.startUpdate();
      await set.stepDown(o.primary);
      await Promise.all([ended, o.insert('insert at once'), o.find('find at once'), o.note('getMore', cursor.toArray())]);
      await o.seesHealthySet();
      await trySuccessor(o);
      await o.recover();
    },
  },
  'a killed primary': {
    async run(o, set) {
      const { ended } = await o.startUpdate();
      await set.kill(o.primary);
      await Promise.all([ended, tryWithoutPrimary(o)]);
      await trySuccessor(o);
      await set.revive(o.primary);
      await o.recover();
    },
  },
  'a paused primary': {
    settings: IMPATIENT,
    async run(o, set) {
      await set.pause(o.primary);
      const update = o.note('update without retries', o.c.updateMany({ _id: 'slow' }, { $inc: { n: 1 } }));
      await Promise.all([update, o.insert('insert at once'), o.find('find at once'), tryWithoutPrimary(o)]);
      await trySuccessor(o);
      await set.resume(o.primary);
      await o.recover();
    },
  },
  'a lost majority': {
    async run(o, set) {
      for (const host of o.secondaries) await set.kill(host);
      await o.find('find at once');
      await Promise.all([
        o.insert('insert at once'),
        o.insert('insert with wtimeout', { writeConcern: { w: 'majority', wtimeoutMS: 1000 } }),
        o.note('update without retries', o.c.updateMany({ _id: 'slow' }, { $inc: { n: 1 } })),
      ]);
      await tryWithoutPrimary(o);
      o.noteEvents('failure');
      // With only one secondary back, the former primary must win, because it has the longer log.
      await set.revive(o.secondaries[0]);
      await o.seesPrimary();
      await set.revive(o.secondaries[1]);
      await o.recover();
    },
  },
  'a short silent cut': {
    async run(o, set) {
      await set.cut(o.primary, false);
      const ended = Promise.all([o.insert('insert at once'), o.find('find at once')]);
      await sleep(2000);
      o.seen['replies during the cut'] = Object.keys(o.seen).join() || 'none';
      o.seen['the first insert during the cut'] = await o.presence('insert at once');
      o.noteEvents('failure');
      await set.join();
      await ended;
      await o.recover();
    },
  },
  'a lasting silent cut': { settings: IMPATIENT, run: (o, set) => lastingCut(o, set, false) },
  'a cut that closes connections': { run: (o, set) => lastingCut(o, set, true) },
};

/** Takes a new client through a failure and its repair, and returns its observations. */
export async function observe(name, set, settings) {
  const o = new Observer(set.uri, { ...failures[name].settings, ...settings });
  try {
    await o.start();
    await sleep(1000); // The driver does not monitor a member during its first 500 ms.
    await failures[name].run(o, set);
    return o.seen;
  } finally {
    await o.close();
  }
}
