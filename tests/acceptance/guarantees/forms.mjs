// The forms of writes and reads on the collection app.c, and a model of their results.
import { newSession } from '../../support/requests.mjs';

export const INCREMENT = { $inc: { n: 1 } };
const fields = k => ({ k, list: [k, k + 1], word: k % 2 ? 'odd' : 'even', place: [k / 10, 0] });
const documentOf = (_id, k = _id) => ({ _id, n: 0, ...fields(k) });

export const INDEXES = [{ k: 1 }, { list: 1 }, { word: 'text' }, { place: '2dsphere' }].map(key => ({ key, name: Object.keys(key)[0] }));
/** Has the first _id of the documents that the writes of each phase change. In a cluster, the other shard owns the negative ids. */
export const BASES = { before: 10, during: 20, replaced: 30 };

/** A state has documents, and the events that have led to them. It never changes. */
export const INITIAL = { events: [], documents: [-1, ...Object.values(BASES).flatMap(base => [0, 1, 2, 3].map(i => base + i))].map(id => documentOf(id)) };

/** Returns the state after the writes. Each of their changes has the event's type, the _id, and the changed fields. */
export function stateAfter(state, writes) {
  const documents = new Map(state.documents.map(each => [each._id, each])), changes = writes.flatMap(write => write.changes);
  for (const [type, _id, changed] of changes) {
    if (type === 'delete') documents.delete(_id);
    else documents.set(_id, { ...documents.get(_id), ...changed });
  }
  return { documents: [...documents.values()], events: [...state.events, ...changes.map(([type, _id]) => ({ type, _id }))] };
}

const insert = document => ({ command: { insert: 'c', documents: [document] }, changes: [['insert', document._id, document]] });
const update = (statement, ...changes) => ({ command: { update: 'c', updates: [statement] }, changes });
const remove = (q, _id) => ({ command: { delete: 'c', deletes: [{ q, limit: q._id ? 1 : 0 }] }, changes: [['delete', _id]] });

/** Returns retryable writes that change different documents by _id. The statements of the first write depend on each other. */
export const independentWrites = base => [
  { command: { update: 'c', updates: [0, 1, 2].map(n => ({ q: { _id: base, n }, u: INCREMENT })) }, changes: [1, 2, 3].map(n => ['update', base, { n }]) },
  { command: { findAndModify: 'c', query: { _id: base + 1 }, update: { ...INCREMENT, $set: fields(base + 100) } },
    changes: [['update', base + 1, { n: 1, ...fields(base + 100) }]] },
  remove({ _id: base + 2 }, base + 2),
  update({ q: { _id: base + 3 }, u: documentOf(base + 3, -base) }, ['replace', base + 3, fields(-base)]),
  insert(documentOf(base + 4)),
  update({ q: { _id: base + 5 }, u: { ...INCREMENT, $set: fields(base + 5) }, upsert: true }, ['insert', base + 5, { ...documentOf(base + 5), n: 1 }]),
  { ...insert(documentOf(base + 6)), command: { bulkWrite: 1, nsInfo: [{ ns: 'app.c' }], ops: [{ insert: 0, document: documentOf(base + 6) }], $db: 'admin' } },
].map(write => ({ ...write, command: { ...write.command, ...newSession() } }));

/** Returns writes that must see the results of independentWrites(). */
export const dependentWrites = base => [
  update({ q: { k: base + 100 }, u: { $set: fields(base + 101) }, multi: true }, ['update', base + 1, fields(base + 101)]),
  update({ q: { k: base + 3 }, u: INCREMENT, multi: true }),
  update({ q: { _id: base + 5 }, u: INCREMENT, upsert: true }, ['update', base + 5, { n: 2 }]),
  remove({ k: base + 4 }, base + 4),
  insert(documentOf(base + 2, base + 7)),
];

/** Returns the number of documents that the reply to a write reports. */
export const countOf = reply => reply.n ?? reply.nInserted ?? reply.lastErrorObject?.n;

const BRIEF = { k: 1, n: 1 }, IDS = [12, 14, 21, 22, 24, 26, 32, 34], ORIGIN = { type: 'Point', coordinates: [0, 0] };
const where = (matches = () => true) => documents => documents.filter(matches).map(({ _id, n, k }) => ({ _id, n, k }));
const find = options => ({ find: 'c', projection: BRIEF, ...options });
const aggregate = (pipeline, name = 'c', cursor = {}) => ({ aggregate: name, pipeline: [...pipeline, { $project: BRIEF }], cursor });
// The collection `keys` never changes. It has a document for each of IDS, and later batches repeat the nested reads.
const joined = stage => aggregate([stage, { $unwind: '$found' }, { $replaceWith: '$found' }], 'keys', { batchSize: 2 });
const hasKey = field => where(each => IDS.includes(each[field])), descending = documents => where()(documents).sort((a, b) => b.k - a.k);
export const KEYS = IDS.map(_id => ({ _id }));

/** Each row has a command, and a function that computes its results from the documents. The order of the results does not matter. */
export const READS = {
  'a scan': [{ find: 'c' }, documents => documents],
  'a backward scan': [find({ filter: { n: { $gt: 0 } }, hint: { $natural: -1 } }), where(each => each.n > 0)],
  'getMore': [find({ batchSize: 0 }), where()],
  'an updated _id': [find({ filter: { _id: 21 } }), where(each => each._id === 21)],
  'a deleted _id': [find({ filter: { _id: 22 }, limit: 1, singleBatch: true }), where(each => each._id === 22)],
  'a list of ids': [find({ filter: { _id: { $in: IDS } } }), hasKey('_id')],
  'an index': [find({ filter: { k: { $gt: 20 } }, hint: 'k', batchSize: 2 }), where(each => each.k > 20)],
  'a covering index': [find({ hint: 'k', projection: { _id: 0, k: 1 } }), documents => documents.map(({ k }) => ({ k }))],
  'a sorting index': [find({ sort: { k: -1 }, skip: 1, limit: 3 }), documents => descending(documents).slice(1, 4)],
  'competing indexes': [find({ filter: { k: { $gt: 20 }, list: { $lt: 30 } } }), where(each => each.k > 20 && each.k < 30)],
  'a multikey index': [find({ filter: { list: { $gt: 120 } } }), where(each => each.k >= 120)],
  '$or': [find({ filter: { $or: [{ k: { $lt: 0 } }, { _id: 24 }] } }), where(each => each.k < 0 || each._id === 24)],
  '$text': [find({ filter: { $text: { $search: 'odd' } } }), where(each => each.word === 'odd')],
  '$geoNear': [aggregate([{ $geoNear: { near: ORIGIN, distanceField: 'distance', minDistance: 1e6 } }]), where(each => each.k > 100)],
  'a view': [find({ find: 'view' }), where()],
  'count': [{ count: 'c' }, documents => [documents.length]],
  'count with an index': [{ count: 'c', query: { k: { $gt: 23 } } }, documents => [documents.filter(each => each.k > 23).length]],
  'distinct': [{ distinct: 'c', key: 'n' }, documents => [...new Set(documents.map(each => each.n))]],
  'distinct with an index': [{ distinct: 'c', key: 'k' }, documents => documents.map(each => each.k)],
  '$count': [aggregate([{ $count: 'n' }]), documents => [{ n: documents.length }]],
  '$group': [aggregate([{ $group: { _id: 0, n: { $sum: '$k' } } }]), documents => [{ _id: 0, n: documents.reduce((sum, each) => sum + each.k, 0) }]],
  '$group with an index': [aggregate([{ $sort: { k: 1 } }, { $group: { _id: '$k' } }]), documents => documents.map(each => ({ _id: each.k }))],
  '$sample': [aggregate([{ $sample: { size: 100 } }]), where()],
  '$lookup by _id': [joined({ $lookup: { from: 'c', localField: '_id', foreignField: '_id', as: 'found' } }), hasKey('_id')],
  '$lookup in a view': [joined({ $lookup: { from: 'view', let: { k: '$_id' }, pipeline: [{ $match: { $expr: { $eq: ['$k', '$$k'] } } }], as: 'found' } }), hasKey('k')],
  '$graphLookup': [joined({ $graphLookup: { from: 'c', startWith: '$_id', connectFromField: 'none', connectToField: 'k', as: 'found' } }), hasKey('k')],
  '$unionWith': [aggregate([{ $unionWith: 'c' }], 'keys', { batchSize: 1 }), documents => [...KEYS, ...where()(documents)]],
};
