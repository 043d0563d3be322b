// Writes that fail or change nothing because of pending writes. No entry of their own makes them wait for their write concern.
const DUPLICATE_KEY = 11000, TYPE_MISMATCH = 14, IMMUTABLE_FIELD = 66;

/** Returns the pending inserts on which the writes with the key `k` depend. A pending write must also have deleted {_id: 1, n: 0}. */
export const pendingDocuments = k => [{ _id: k, n: k, text: 'a' }, { _id: k + 1, n: k + 1 }];

const updateStatements = k => [
  [0, { _id: 1 }, { $inc: { n: 1 } }],
  [0, { n: k }, { $set: { text: 'a' } }],
  [0, { _id: k }, { $setOnInsert: { n: -k } }, true],
  [DUPLICATE_KEY, { _id: k + 1 }, { $set: { n: k } }],
  [DUPLICATE_KEY, { _id: -k }, { n: k }, true],
  [TYPE_MISMATCH, { n: k }, { $inc: { text: 1 } }],
  [IMMUTABLE_FIELD, { _id: k }, [{ $set: { _id: -k } }]],
];

/** Returns pairs of an error code, which is 0 for a success, and a command. The collection `c` needs a unique index on `n`. */
export function dependentWrites($db, k) {
  const bulk = op => ({ bulkWrite: 1, nsInfo: [{ ns: `${$db}.c` }], ops: [op], $db: 'admin' });
  const inserts = document => [{ insert: 'c', documents: [document], $db }, bulk({ insert: 0, document })];
  const updates = (q, u, upsert = false) => [{ update: 'c', updates: [{ q, u, upsert }], $db }, { findAndModify: 'c', query: q, update: u, upsert, $db },
    bulk({ update: 0, filter: q, updateMods: u, upsert })];
  const deletes = q => [...[0, 1].map(limit => ({ delete: 'c', deletes: [{ q, limit }], $db })), { findAndModify: 'c', query: q, remove: true, $db },
    bulk({ delete: 0, filter: q })];
  return [
    ...[{ _id: k, n: -k }, { _id: -k, n: k }].flatMap(inserts).map(command => [DUPLICATE_KEY, command]),
    ...updateStatements(k).flatMap(([code, ...statement]) => updates(...statement).map(command => [code, command])),
    ...[{ _id: 1 }, { n: 0 }].flatMap(deletes).map(command => [0, command]),
    [0, { update: 'c', updates: [{ q: { n: { $in: [0, k, k + 1] } }, u: { $max: { n: k } }, multi: true }], $db }],
  ];
}
