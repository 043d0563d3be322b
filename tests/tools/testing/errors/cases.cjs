// The tests of app.cjs, for any runner. The run with errors must blame none of their lines.
const assert = require('node:assert');
const { setTimeout: sleep } = require('node:timers/promises');

/** Returns a function for each test. `run` calls one of them with a collection. */
module.exports = (app, MongoClient) => {
  const cases = {
    ...Object.fromEntries(['dropped', 'droppedElsewhere', 'withoutCatch', 'inTimer', 'wrapped', 'thrown', 'route', 'caught', 'allowed', 'emitter']
      .map(name => [name, c => app[name](c)])),
    async deafStream(c, idle) {
      const stream = app.deafStream(c);
      await idle();
      await stream.close();
    },
    async readsDeafly(c, idle) {
      const stream = app.changes(c).on('change', () => {});
      await idle();
      await stream.close();
    },
    readsDocumentsDeafly(c) {
      app.documents(c).on('data', () => {});
    },
    pipesDeafly(c) {
      app.lines(c).pipe(new (require('node:stream').PassThrough)({ objectMode: true }));
    },
    schedules(c) {
      setTimeout(app.scheduled, 1, c);
    },
    drops(c) {
      app.load(c);
      app.store(c);
    },
    async awaitsLate(c, idle) {
      const result = app.late(c);
      await idle();
      await result;
    },
    omitsCatch(c) {
      app.chained(c).then(() => {});
    },
    // Like the errors of should.js, this one has no description that the debugger could show.
    throwsWithoutMessage: c => app.passing(c, actual => {
      if (actual) throw Object.assign(Object.create(Error.prototype), { actual });
    }),
    passesAssertion: c => app.handing(c, assert.ifError),
    throws: c => app.calling(c, error => assert.ifError(error)),
  };
  async function run(name) {
    // The client has one connection, so a round trip waits for the earlier operations, and the next one for their retries.
    const client = new MongoClient(process.env.MONGODB_URI, { maxPoolSize: 1, minHeartbeatFrequencyMS: 10 });
    async function idle() {
      await sleep(5);
      for (let i = 0; i < 8; i++) await client.db('admin').command({ ping: 1 });
    }
    try {
      await client.connect();
      await cases[name](client.db('shop').collection(name), idle);
    } finally {
      await idle();
      await client.close();
    }
  }
  return { names: Object.keys(cases), run };
};
