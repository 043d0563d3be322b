// Each function meets one injected error. A comment marks each line that must get a finding, with its cause.
const { EventEmitter } = require('node:events');
const library = require('careless');

const settled = promise => promise.then(() => {}, () => {});

// --- bugs ---

async function save(c) {
  await c.insertOne({ saved: true });
}

function pass(c) {
  const saving = save(c);
  return saving;
}

exports.dropped = c => {
  void save(c); // rejection
};
exports.droppedElsewhere = c => {
  pass(c); // rejection
};
exports.withoutCatch = c => {
  c.findOne({ chained: true })
    .then(() => {}); // rejection
};
exports.inTimer = c => {
  setTimeout(() => c.updateOne({ timer: true }, { $set: { a: 1 } }), 1); // rejection
};
exports.wrapped = c => {
  c.countDocuments().catch(cause => { throw new Error('Cannot count', { cause }); }); // rejection
};
exports.thrown = c => {
  c.deleteOne({ thrown: true }).catch(error => setImmediate(() => {
    throw error; // exception
  }));
};
exports.route = c => library.call(async () => { // rejection
  await c.distinct('route');
});
exports.deafStream = c => {
  const stream = c.watch([], { maxAwaitTimeMS: 10 }); // event
  stream.on('change', () => {});
  return stream;
};

// --- correct code ---

exports.load = async c => c.findOne({ loaded: true });
exports.store = c => c.insertOne({ stored: true });
exports.late = async c => {
  await c.findOne({ late: true });
};
exports.chained = c => (
  c.findOne({ chained: true })
    .then(found => found)
);
exports.changes = c => c.watch([], { maxAwaitTimeMS: 10 });
exports.documents = c => c.find({ streamed: true }).stream();
exports.lines = c => c.find({ piped: true }).stream();
exports.scheduled = async c => {
  await c.findOne({ scheduled: true });
};
exports.calling = (c, callback) => {
  c.findOne({ calling: true }).then(found => setImmediate(callback, null, found), error => setImmediate(callback, error));
};
exports.passing = (c, callback) => {
  c.findOne({ passing: true }).then(found => { callback(null, found); }).catch(error => { callback(error); });
};
exports.handing = (c, callback) => {
  c.findOne({ handing: true }).catch(error => { callback(error); });
};
exports.caught = c => settled(c.createIndex({ caught: 1 }));
exports.allowed = c => {
  c.findOne({}, { comment: 'shardlet:allow' });
};
exports.emitter = c => {
  const events = new EventEmitter();
  c.findOne({ emitter: true }).catch(error => setImmediate(() => {
    events.emit('error', error); // note
  }));
};
