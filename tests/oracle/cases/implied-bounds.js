// The shards and the index ranges that $expr, $exists and empty lists imply.

documents({_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5})
on('range', 'hashed')

shards(find({$expr: {$and: [{$or: [{$eq: ['$_id', {$literal: 2}]}]}, {$ne: ['$_id', '$$REMOVE']}]}}))
//= reaches 1 shard
shards(find({$expr: {$and: [{$or: [{$eq: ['$_id', {$literal: 2}]}, {$eq: ['$_id', {$literal: 3}]}]}, {$ne: ['$_id', '$$REMOVE']}]}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(find({$expr: {$and: [{$or: [{$eq: ['$_id', {$literal: 1}]}, {$eq: ['$_id', {$literal: 2}]}, {$eq: ['$_id', {$literal: 3}]}, {$eq: ['$_id', {$literal: 4}]}, {$eq: ['$_id', {$literal: 5}]}]}, {$ne: ['$_id', '$$REMOVE']}]}}))
//= reaches 2 shards
shards(find({$expr: {$and: [{$or: []}, {$ne: ['$_id', '$$REMOVE']}]}}))
//= reaches 2 shards
shards(find({$expr: {$eq: ['$$ROOT._id', 2]}}))
//= reaches 1 shard
shards(find({$expr: {$eq: ['$_id', null]}}))
//= reaches 1 shard
shards(find({$expr: {$eq: ['$_id', '$$REMOVE']}}))
//= reaches 2 shards
shards(find({$expr: {$eq: ['$_id', [2]]}}))
//= reaches 2 shards
shards(find({$expr: {$eq: ['$_id', /a/]}}))
//= reaches 1 shard
shards(find({$expr: {$lt: ['$_id', 1]}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(find({$expr: {$lt: [4, '$_id']}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(find({$expr: {$lt: ['$_id', null]}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(find({$expr: {$and: [{$gte: ['$_id', 2]}, {$lte: ['$_id', 3]}]}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(find({$expr: {$or: [{$and: [{$eq: ['$_id', 2]}, {$ne: ['$x', 1]}]}, {$eq: ['$_id', 3]}]}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(find({$expr: {$or: [{$lt: ['$_id', 1]}, {$eq: ['$_id', 5]}]}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(find({$expr: {$or: [{$eq: ['$_id', 2]}, {$ne: ['$x', 1]}]}}))
//= reaches 2 shards
shards(find({$expr: {$or: [{$eq: ['$_id', 2]}, {$eq: ['$x', 2]}]}}))
//= reaches 2 shards
shards(find({$expr: {$in: ['$_id', [2]]}}))
//= reaches 2 shards
shards(find({$expr: {$not: {$ne: ['$_id', 2]}}}))
//= reaches 2 shards
shards(find({$expr: {$and: [{$eq: ['$_id', 2]}, true]}}))
//= reaches 2 shards
shards(find({$expr: {$and: [{$eq: ['$_id', 2]}, {$ne: ['$x', 1]}, true]}}))
//= reaches 1 shard
shards(find({$expr: {$and: [{$eq: ['$_id', 2]}, {$ne: ['$x', 1]}, false]}}))
//= reaches 2 shards
shards(find({$expr: {$or: [{$eq: ['$_id', 2]}, false]}}))
//= reaches 2 shards
shards(find({$expr: {$or: [{$eq: ['$_id', 2]}, {$eq: ['$_id', 3]}, false]}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(find({$expr: {$gt: ['$_id', '$$NOW']}}))
//= reaches 2 shards
shards(find({_id: {$exists: false}}))
//= reaches 1 shard
shards(find({_id: {$exists: true}}))
//= reaches 2 shards
shards(find({_id: {$not: {$exists: true}}}))
//= reaches 1 shard
shards(find({$nor: [{_id: {$exists: true}}]}))
//= reaches 1 shard
shards(find({$nor: [{_id: {$ne: 2}}]}))
//= reaches 2 shards
shards(find({$or: [{_id: null}, {_id: {$exists: false}}]}))
//= reaches 1 shard
shards(find({_id: {$in: []}}))
//= reaches 2 shards
shards(find({_id: 2, x: {$in: []}}))
//= reaches 2 shards
shards(count({_id: 2, x: {$all: []}}))
//= reaches 2 shards
shards(updateMany({_id: 2, x: {$elemMatch: {y: {$in: []}}}}, {$set: {x: 1}}))
//= reaches 2 shards
shards(find({_id: 2, $or: [{x: {$in: []}}, {y: 1}]}))
//= reaches 1 shard
update({_id: 2, x: {$in: []}}, {$set: {x: 1}})
//= {nModified: 0, n: 0}
findAndModify({query: {_id: 2, x: {$in: []}}, update: {$set: {x: 1}}})
//= {lastErrorObject: {n: 0, updatedExisting: false}, value: null}
shards(find({x: {$in: []}}))
//= reaches 2 shards
shards(find({$or: [{_id: 2}, {x: {$in: []}}]}))
//= reaches 1 shard
shards(find({_id: {$elemMatch: {$eq: 2}}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(count({$expr: {$and: [{$or: [{$eq: ['$_id', {$literal: 2}]}, {$eq: ['$_id', {$literal: 3}]}]}, {$ne: ['$_id', '$$REMOVE']}]}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(aggregate([{$match: {$expr: {$and: [{$or: [{$eq: ['$_id', {$literal: 2}]}, {$eq: ['$_id', {$literal: 3}]}]}, {$ne: ['$_id', '$$REMOVE']}]}}}]))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(updateMany({$expr: {$and: [{$or: [{$eq: ['$_id', {$literal: 2}]}, {$eq: ['$_id', {$literal: 3}]}]}, {$ne: ['$_id', '$$REMOVE']}]}}, {$set: {x: 1}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(count({$expr: {$gt: ['$_id', '$$NOW']}}))
//= reaches 2 shards
shards(aggregate([{$match: {$expr: {$gt: ['$_id', '$$NOW']}}}]))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(updateMany({$expr: {$gt: ['$_id', '$$NOW']}}, {$set: {x: 1}}))
//= range: reaches 1 shard
//= hashed: reaches 2 shards
shards(count({_id: {$exists: false}}))
//= reaches 1 shard
shards(aggregate([{$match: {_id: {$exists: false}}}]))
//= reaches 1 shard
shards(updateMany({_id: {$exists: false}}, {$set: {x: 1}}))
//= reaches 1 shard
shards(find({$expr: {$eq: ['$_id', '$$o.id']}}, {let: {o: {id: 2}}}))
//= reaches 1 shard
shards(find({$expr: {$and: [{$or: [{$eq: ['$_id', {$literal: 'a'}]}, {$eq: ['$_id', {$literal: 'b'}]}]}, {$ne: ['$_id', '$$REMOVE']}]}}, {collation: {locale: 'fr'}}))
//= reaches 2 shards

documents(...Array.from({length: 200}, (_, i) => ({_id: i, b: i % 67, ...i % 40 && {a: i % 50, h: i % 50}})))
on('unsharded', 'hashed')
index({a: 1})
index({b: 1})
index({h: 'hashed'})

cost(find({$expr: {$and: [{$or: [{$eq: ['$_id', {$literal: 7}]}]}, {$ne: ['$_id', '$$REMOVE']}]}}))
//= reads 1 keys and 1 documents, returns 1
cost(find({$expr: {$and: [{$or: [{$eq: ['$a', {$literal: 1}]}, {$eq: ['$a', {$literal: 2}]}, {$eq: ['$a', {$literal: 3}]}]}, {$ne: ['$a', '$$REMOVE']}]}}))
//= unsharded: reads 13 keys and 12 documents, returns 12
//= hashed: reads 14 keys and 12 documents, returns 12
cost(find({$expr: {$or: Array.from({length: 20}, (_, i) => ({$eq: ['$a', i]}))}}))
//= unsharded: reads 79 keys and 78 documents, returns 78
//= hashed: reads 80 keys and 78 documents, returns 78
cost(find({$expr: {$and: [{$or: [{$eq: ['$h', {$literal: 1}]}, {$eq: ['$h', {$literal: 2}]}]}, {$ne: ['$h', '$$REMOVE']}]}}))
//= unsharded: reads 10 keys and 16 documents, returns 8
//= hashed: reads 12 keys and 16 documents, returns 8
cost(find({$expr: {$or: [{$eq: ['$a', 1]}, {$eq: ['$b', 2]}]}}))
//= reads 7 keys and 7 documents, returns 7
cost(find({$expr: {$or: [{$and: [{$eq: ['$a', 1]}, {$ne: ['$x', 1]}]}, {$and: [{$eq: ['$b', 2]}, {$ne: ['$x', 1]}]}]}}))
//= reads 7 keys and 7 documents, returns 7
cost(find({$expr: {$or: [{$lt: ['$a', 2]}, {$gt: ['$a', 47]}]}}))
//= unsharded: reads 21 keys and 20 documents, returns 20
//= hashed: reads 22 keys and 20 documents, returns 20
cost(find({$expr: {$and: [{$gt: ['$a', 2]}, {$gt: [5, '$a']}]}}))
//= reads 8 keys and 8 documents, returns 8
cost(find({$expr: {$lt: ['$a', null]}}))
//= reads 5 keys and 5 documents, returns 5
cost(find({$expr: {$eq: ['$$CURRENT.a', 1]}}))
//= reads 4 keys and 4 documents, returns 4
cost(find({a: {$exists: false}}))
//= reads 5 keys and 5 documents, returns 5
cost(find({h: {$exists: false}}))
//= reads 5 keys and 5 documents, returns 5
cost(find({$nor: [{a: {$gt: 1}}]}))
//= unsharded: reads 13 keys and 12 documents, returns 12
//= hashed: reads 14 keys and 12 documents, returns 12
cost(find({x: {$in: []}}))
//= reads 0 keys and 0 documents, returns 0
cost(find({$or: [{a: 1}, {x: {$in: []}}]}))
//= reads 4 keys and 4 documents, returns 4
cost(find({$expr: {$eq: ['$a', '$$o.id']}}, {let: {o: {id: 2}}}))
//= reads 4 keys and 4 documents, returns 4

// An $or whose branches are all false makes the whole filter false.
count({a: 1, $or: [{a: {$in: []}}, {a: {$gt: 5, $lt: 3}}]})
//= {n: 0}

// A long list evaluates its branches in their order.
documents({_id: 1, a: 1, zero: 0}, {_id: 2, a: 2, zero: 0})
expression({$or: [...Array.from({length: 9}, (_, i) => ({$eq: ['$a', i]})), {$divide: [1, '$zero']}]})
//= [{_id: 1, v: true}, {_id: 2, v: true}]
expression({$or: [{$divide: [1, '$zero']}, ...Array.from({length: 9}, (_, i) => ({$eq: ['$a', i]}))]})
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: can't $divide by zero

// An empty list beside a condition that needs an index
documents({_id: 1, at: [1, 1], t: 'word'})
index({at: '2dsphere'})
index({t: 'text'})
find({at: {$near: {$geometry: {type: 'Point', coordinates: [1, 1]}}}, x: {$in: []}})
//= []
find({at: {$near: {$geometry: {type: 'Point', coordinates: [1, 1]}}}, $expr: false})
//= []
find({$text: {$search: 'word'}, x: {$in: []}})
//= []
find({$text: {$search: 'word'}, $expr: false})
//= []

// Beside $text, only an equality selects a shard.
documents({_id: 1, s: 'cat'}, {_id: 2, s: 'cat'})
on('range', 'hashed')
index({s: 'text'})

shards(find({$text: {$search: 'cat'}, _id: 2}))
//= reaches 1 shard
shards(find({$text: {$search: 'cat'}, _id: {$in: [2]}}))
//= reaches 1 shard
shards(find({$text: {$search: 'cat'}, _id: {$in: [2, 3]}}))
//= reaches 2 shards
shards(find({$text: {$search: 'cat'}, _id: {$exists: false}}))
//= reaches 2 shards
shards(find({$or: [{$text: {$search: 'cat'}}, {_id: 7}], _id: {$gt: 5}}))
//= reaches 2 shards
shards(aggregate([{$match: {$text: {$search: 'cat'}}}, {$unwind: '$t'}, {$match: {$expr: {$eq: ['$_id', 2]}}}]))
//= reaches 2 shards

// A negation finds a nested array at an indexed position.
documents({_id: 1, a: [[1]]}, {_id: 2, a: [1]})
index({'a.0': 1})
find({$nor: [{'a.0': 1}]})
//= [{_id: 1, a: [[1]]}]
find({'a.0': {$ne: 1}})
//= [{_id: 1, a: [[1]]}]
