// The shards that a rewritten pipeline reaches, and the keys and documents that it reads.
documents(...Array.from({length: 200}, (_, i) => ({_id: i, k: i % 50, at: i * 37 % 200, s: `s${i}`, t: [{v: [1]}, {v: [2]}], a: {k: i % 50, t: [1]}, loc: [i / 2, 0]})))
other('o', {_id: 7, k: 7})
on('unsharded', 'range')
index({k: 1})
index({at: 1, k: 1})
index({s: 1})
index({'a.k': 1})
index({loc: '2d'})

// A condition reaches the front.
range: shards(aggregate([{$unionWith: 'o'}, {$match: {_id: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$unionWith: 'o'}, {$match: {$expr: {$eq: ['$_id', 7]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$unionWith: 'o'}, {$unionWith: 'o'}, {$unwind: '$t'}, {$match: {_id: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$unionWith: 'o'}, {$project: {x: '$_id'}}, {$match: {x: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$unionWith: 'o'}, {$match: {$expr: {$and: [{$eq: ['$_id', 7]}, {$abs: '$k'}]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$unwind: '$t'}, {$match: {$expr: {$eq: ['$_id', 7]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$unwind: '$t'}, {$match: {$expr: {$eq: ['$_id', {$toInt: '7'}]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$unwind: '$t'}, {$match: {$expr: {$or: [{$and: [{$eq: ['$_id', 7]}, {$abs: '$k'}]}, {$eq: ['$_id', 8]}]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$unwind: '$t'}, {$match: {$sampleRate: 0.5, _id: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$lookup: {from: 'o', localField: 'k', foreignField: '_id', as: 'j'}}, {$unwind: '$j'}, {$match: {$expr: {$eq: ['$_id', 7]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$set: {z: 1}}, {$match: {z: 1}}, {$match: {$expr: {$eq: ['$_id', 7]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$project: {x: '$$ROOT._id'}}, {$match: {$expr: {$eq: ['$x', 7]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$project: {'x.y': '$_id'}}, {$match: {'x.y': 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$skip: 0}, {$match: {_id: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$fill: {output: {z: {value: 1}}}}, {$match: {_id: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$redact: {$cond: ['$z', '$$PRUNE', '$$DESCEND']}}, {$match: {_id: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$redact: {$cond: ['$z', '$$PRUNE', '$$DESCEND']}}, {$unwind: '$t'}, {$match: {_id: {$gt: 5, $ne: 8}}}]))
//= reaches 1 shard
range: shards(aggregate([{$redact: {$cond: ['$z', '$$PRUNE', '$$DESCEND']}}, {$match: {$or: [{_id: 7, z: null}, {_id: 8}]}}]))
//= reaches 1 shard
range: shards(aggregate([{$group: {_id: '$_id', n: {$sum: 1}}}, {$match: {$expr: {$eq: ['$_id', 7]}}}]))
//= reaches 1 shard
range: shards(aggregate([{$group: {_id: '$_id', n: {$sum: 1}}}, {$match: {_id: null}}]))
//= reaches 1 shard
range: shards(aggregate([{$group: {_id: '$_id', n: {$sum: 1}}}, {$match: {_id: /^a/}}]))
//= reaches 1 shard
range: shards(aggregate([{$group: {_id: {a: {b: '$_id'}}, n: {$sum: 1}}}, {$match: {'_id.a.b': 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$group: {_id: {a: '$_id', b: '$k'}, n: {$sum: 1}}}, {$project: {x: '$_id.a'}}, {$match: {x: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$sortByCount: '$_id'}, {$match: {_id: 7}}]))
//= reaches 1 shard
range: shards(aggregate([{$geoNear: {near: [0, 0], distanceField: 'd', query: {_id: 7}}}]))
//= reaches 1 shard

// A condition stays.
range: shards(aggregate([{$limit: 4}, {$match: {_id: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$sample: {size: 3}}, {$match: {_id: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$setWindowFields: {partitionBy: '$_id', output: {n: {$count: {}}}}}, {$match: {_id: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$replaceWith: '$$ROOT'}, {$match: {_id: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$project: {_id: 0}}, {$match: {_id: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$redact: {$cond: ['$z', '$$PRUNE', '$$DESCEND']}}, {$match: {$expr: {$eq: ['$_id', 7]}}}]))
//= reaches 2 shards
range: shards(aggregate([{$redact: {$cond: ['$z', '$$PRUNE', '$$DESCEND']}}, {$match: {_id: null}}]))
//= reaches 2 shards
range: shards(aggregate([{$unwind: '$t'}, {$match: {$or: [{_id: 7, t: 1}, {_id: 7, t: 2}]}}]))
//= reaches 2 shards
range: shards(aggregate([{$unwind: '$t'}, {$match: {$expr: {$or: [{$and: [{$eq: ['$_id', 7]}, {$eq: ['$t', 1]}]}, {$eq: ['$_id', 8]}]}}}]))
//= reaches 2 shards
range: shards(aggregate([{$group: {_id: '$_id', n: {$sum: 1}}}, {$match: {_id: {$gt: 5, $exists: true}}}]))
//= reaches 2 shards
range: shards(aggregate([{$group: {_id: {a: '$_id', b: '$k'}, n: {$sum: 1}}}, {$set: {x: '$_id.a'}}, {$match: {x: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$group: {_id: {a: '$_id', b: '$k'}, n: {$sum: 1}}}, {$sort: {n: 1}}, {$project: {x: '$_id.a'}}, {$match: {x: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$group: {_id: {a: '$_id', b: '$k'}, n: {$sum: 1}}}, {$match: {n: 1}}, {$project: {x: '$_id.a'}}, {$match: {x: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$match: {_id: 7}}]))
//= reaches 2 shards

// A condition stays in MongoDB's router, although the shards can move it.
range: shards(aggregate([{$unwind: '$t'}, {$match: {$expr: {$and: [{$eq: ['$_id', 7]}, {$eq: ['$t', 1]}]}}}]))
//= reaches 2 shards
range: shards(aggregate([{$unwind: '$t'}, {$match: {$or: [{_id: 7, t: 1}]}}]))
//= reaches 2 shards
range: shards(aggregate([{$match: {k: 7}}, {$redact: {$cond: ['$z', '$$PRUNE', '$$DESCEND']}}, {$match: {_id: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$redact: {$cond: ['$z', '$$PRUNE', '$$DESCEND']}}, {$match: {k: 7}}, {$match: {_id: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$sort: {at: -1}}, {$skip: 0}, {$match: {_id: 7}}]))
//= reaches 2 shards
range: shards(aggregate([{$group: {_id: '$_id', n: {$sum: 1}}}, {$match: {$and: [{_id: 7}, {_id: {$exists: true}}]}}]))
//= reaches 2 shards
range: shards(aggregate([{$group: {_id: {a: '$_id', b: '$k'}, n: {$sum: 1}}}, {$project: {x: '$_id.a'}}, {$set: {z: 1}}, {$match: {x: 7}}]))
//= reaches 2 shards

// A moved condition uses an index.
cost(aggregate([{$unionWith: 'o'}, {$match: {k: 7}}]))
//= reads 4 keys and 5 documents
cost(aggregate([{$unwind: '$t'}, {$match: {$expr: {$eq: ['$k', 7]}}}]))
//= reads 4 keys and 4 documents
cost(aggregate([{$unwind: '$t'}, {$match: {$expr: {$and: [{$eq: ['$k', 7]}, {$eq: ['$t', 1]}]}}}]))
//= reads 4 keys and 4 documents
cost(aggregate([{$set: {z: 0}}, {$redact: {$cond: ['$z', '$$PRUNE', '$$DESCEND']}}, {$match: {k: 7}}]))
//= reads 4 keys and 4 documents
cost(aggregate([{$group: {_id: '$k', n: {$sum: 1}}}, {$set: {x: '$_id'}}, {$match: {$expr: {$eq: ['$x', 7]}}}]))
//= reads 4 keys and 4 documents
cost(aggregate([{$group: {_id: '$s', n: {$sum: 1}}}, {$match: {_id: /^s17/}}]))
//= unsharded: reads 12 keys and 0 documents
//= range: reads 13 keys and 11 documents
cost(aggregate([{$unwind: '$a.t'}, {$match: {'a.k': 7}}]))
//= reads 4 keys and 4 documents
cost(aggregate([{$project: {'a.k': 1, s: 1}}, {$match: {'a.k': 7}}]))
//= reads 4 keys and 4 documents
cost(aggregate([{$unset: 'a.t'}, {$match: {'a.k': 7}}]))
//= reads 4 keys and 4 documents
cost(aggregate([{$set: {'a.z': 1}}, {$match: {'a.k': 7}}]))
//= reads 4 keys and 4 documents
cost(aggregate([{$set: {a: {z: 1}}}, {$match: {$expr: {$eq: ['$a.k', 7]}}}]))
//= reads 4 keys and 4 documents

// A moved sort or limit ends the scan early.
cost(aggregate([{$lookup: {from: 'o', localField: 'k', foreignField: '_id', as: 'j'}}, {$sort: {at: -1}}, {$limit: 4}]))
//= unsharded: reads 4 keys and 4 documents
//= range: reads 6 keys and 6 documents
cost(aggregate([{$graphLookup: {from: 'o', startWith: '$k', connectFromField: 'k', connectToField: '_id', as: 'j'}}, {$lookup: {from: 'o', localField: 'k', foreignField: '_id', as: 'j'}}, {$sort: {at: -1}}, {$limit: 4}]))
//= unsharded: reads 4 keys and 4 documents
//= range: reads 6 keys and 6 documents
cost(aggregate([{$unwind: {path: '$t', preserveNullAndEmptyArrays: true}}, {$limit: 4}]))
//= unsharded: reads 0 keys and 4 documents
//= range: reads 0 keys and 6 documents
cost(aggregate([{$unwind: {path: '$t', preserveNullAndEmptyArrays: true}}, {$sort: {at: -1}}, {$limit: 4}]))
//= unsharded: reads 4 keys and 4 documents
//= range: reads 6 keys and 6 documents
cost(aggregate([{$sort: {s: 1}}, {$sort: {at: -1}}, {$limit: 4}]))
//= unsharded: reads 4 keys and 4 documents
//= range: reads 6 keys and 6 documents
cost(aggregate([{$sort: {s: 1}}, {$lookup: {from: 'o', localField: 'k', foreignField: '_id', as: 'j'}}, {$sort: {at: -1}}, {$limit: 4}]))
//= unsharded: reads 4 keys and 4 documents
//= range: reads 6 keys and 6 documents

// MongoDB reads a batch ahead of these limits.
unsharded: cost(aggregate([{$unwind: '$t'}, {$sort: {at: 1, k: 1}}, {$limit: 4}]))
//= reads 32 keys and 32 documents
unsharded: cost(aggregate([{$unwind: '$t'}, {$unwind: '$t.v'}, {$sort: {at: -1}}, {$limit: 4}]))
//= reads 32 keys and 32 documents
unsharded: cost(aggregate([{$setWindowFields: {partitionBy: '$k', output: {n: {$count: {}}}}}, {$sort: {k: 1}}, {$limit: 4}]))
//= reads 32 keys and 32 documents

// A leading $skip does not fetch the documents that it discards.
unsharded: cost(aggregate([{$sort: {at: 1}}, {$skip: 150}, {$limit: 2}]))
//= reads 152 keys and 2 documents
unsharded: cost(aggregate([{$match: {k: 7}}, {$skip: 3}]))
//= reads 4 keys and 1 documents
aggregate([{$match: {k: {$gt: 5}}}, {$sort: {at: 1}}, {$skip: 150}, {$skip: 1}, {$limit: 2}, {$project: {s: 1}}])
//= [{_id: 183, s: 's183'}, {_id: 156, s: 's156'}]
aggregate([{$match: {at: {$gt: 5}}}, {$sort: {k: 1, at: 1}}, {$skip: 150}, {$limit: 2}, {$project: {s: 1}}])
//= [{_id: 138, s: 's138'}, {_id: 188, s: 's188'}]
