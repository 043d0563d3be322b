// Where the path of an update leads, and what may be stored.

documents({_id: 1, a: 1, x: 1})
update({_id: 1}, {a: 1, _id: 1})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1}
update({_id: 1}, {a: 1, b: 2, _id: 1, c: 3})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: 2, c: 3}
update({_id: 1}, {a: 1, _id: 2})
//= {nModified: 0, n: 0} error 66 at 0
//: After applying the update, the (immutable) field '_id' was found to have been altered to _id: 2
update({_id: 1}, [{$replaceWith: {a: 1, _id: 1}}])
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1}
update({_id: 1}, [{$project: {a: 1}}])
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1}
update({_id: 1}, [{$replaceWith: {a: 1, q: 1}}])
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, q: 1}
update({_id: 1}, [{$replaceWith: {a: 1, _id: 7}}])
//= {nModified: 0, n: 0} error 66 at 0
//: After applying the update, the (immutable) field '_id' was found to have been altered to _id: 7
update({_id: 1}, [{$unset: '_id'}])
//= {nModified: 1, n: 1}
run({findAndModify: 'c', query: {_id: 1}, update: {a: 1, n: 1, _id: 1}, new: true})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 1, a: 1, n: 1}} leaves {_id: 1, a: 1, n: 1}
update({_id: 9}, {a: 9, n: 1, _id: 9}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, a: 9, n: 1}
insert({a: 1, _id: 22})
//= {n: 1} leaves {_id: 22, a: 1}
update({_id: 1}, {$set: {_id: 1}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$set: {_id: Double(1)}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$set: {_id: NumberLong('1')}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$unset: {_id: 1}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'

documents({_id: 1, t: [1, 2, 2], u: [5, 6], n: 1, p: [{w: 'A', k: [1, 2]}, {w: 'B', k: [3, 4]}]})
update({$or: [{t: 1}, {t: 2}]}, {$set: {'t.$': 9}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [9, 2, 2], u: [5, 6], n: 1, p: [{w: 'A', k: [1, 2]}, {w: 'B', k: [3, 4]}]}
update({$or: [{t: 77}, {t: 2}]}, {$set: {'t.$': 8}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 8, 2], u: [5, 6], n: 1, p: [{w: 'A', k: [1, 2]}, {w: 'B', k: [3, 4]}]}
update({t: 2, u: 6}, {$set: {'t.$': 7}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 7, 2], u: [5, 6], n: 1, p: [{w: 'A', k: [1, 2]}, {w: 'B', k: [3, 4]}]}
update({u: 6, t: 2}, {$set: {'u.$': 7}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 2], u: [5, 7], n: 1, p: [{w: 'A', k: [1, 2]}, {w: 'B', k: [3, 4]}]}
update({n: 1}, {$set: {'t.$': 7}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The positional operator did not find the match needed from the query.
update({$and: [{$or: [{u: 7}]}, {n: 1}]}, {$set: {'u.$': 17}})
//= {nModified: 0, n: 0}
update({'p.k': 4}, {$set: {'p.$.z': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 2], u: [5, 6], n: 1, p: [{w: 'A', k: [1, 2]}, {w: 'B', k: [3, 4], z: 1}]}
update({'p.w': 'B'}, {$inc: {'p.$.c': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 2], u: [5, 6], n: 1, p: [{w: 'A', k: [1, 2]}, {w: 'B', k: [3, 4], c: 1}]}
update({$nor: [{n: 2}]}, {$set: {'t.$': 7}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The positional operator did not find the match needed from the query.
update({t: {$ne: 100}}, {$set: {'t.$': 7}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The positional operator did not find the match needed from the query.
update({$or: [{n: 1}, {u: 17}]}, {$set: {'u.$': 71}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The positional operator did not find the match needed from the query.
update({u: {$not: {$gt: 1000}}}, {$set: {'u.$': 71}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The positional operator did not find the match needed from the query.
update({p: {$elemMatch: {w: 'B'}}, u: 5}, {$set: {'p.$.q': 71}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 2], u: [5, 6], n: 1, p: [{w: 'A', k: [1, 2], q: 71}, {w: 'B', k: [3, 4]}]}

documents({_id: 1, d: 1, s: {x: 1}, arr: [1, [2], {x: [1, 2]}], n: null})
update({}, {$pull: {'d.x': 5}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (d.x) to traverse the element ({d: 1})
update({}, {$pop: {'d.x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (d.x) to traverse the element ({d: 1})
update({}, {$pullAll: {'d.x': [1]}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (d.x) to traverse the element ({d: 1})
update({}, {$unset: {'d.x': 1}})
//= {nModified: 0, n: 1}
update({}, {$pull: {d: 5}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply $pull to a non-array value
update({}, {$pop: {d: 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Path 'd' contains an element of non-array type 'int'
update({}, {$pullAll: {d: [1]}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply $pull to a non-array value
update({}, {$pull: {'s.y.z': 5}})
//= {nModified: 0, n: 1}
update({}, {$pull: {'s.x.z': 5}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (z) of (s.x.z) to traverse the element ({x: 1})
update({}, {$pull: {'arr.x': 5}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (arr.x) to traverse the element ({arr: [ 1, [ 2 ], { x: [ 1, 2 ] } ]})
update({}, {$pop: {'arr.x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (arr.x) to traverse the element ({arr: [ 1, [ 2 ], { x: [ 1, 2 ] } ]})
update({}, {$unset: {'arr.x': 1}})
//= {nModified: 0, n: 1}
update({}, {$pull: {'arr.9': 5}})
//= {nModified: 0, n: 1}
update({}, {$pop: {'arr.9.x': 1}})
//= {nModified: 0, n: 1}
update({}, {$pull: {'arr.0.x': 5}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (arr.0.x) to traverse the element ({0: 1})
update({}, {$pull: {'n.x': 5}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (n.x) to traverse the element ({n: null})
update({}, {$pull: {n: 5}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply $pull to a non-array value
update({}, {$pop: {n: 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Path 'n' contains an element of non-array type 'null'
update({}, {$rename: {'d.x': 'q'}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: cannot use the part (d of d.x) to traverse the element ({d: 1})
update({}, {$rename: {'arr.0': 'q'}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The source field cannot be an array element, 'arr.0' in doc with _id: 1 has an array field called 'arr'
update({}, {$rename: {d: 'arr.0'}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The destination field cannot be an array element, 'arr.0' in doc with _id: 1 has an array field called 'arr'
update({}, {$rename: {d: 's.x.y'}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'y' in element {x: 1}
update({}, {$addToSet: {'d.x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'x' in element {d: 1}
update({}, {$push: {'arr.x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'x' in element {arr: [ 1, [ 2 ], { x: [ 1, 2 ] } ]}
update({}, {$bit: {'d.x': {and: NumberInt(1)}}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'x' in element {d: 1}
update({}, {$inc: {'d.x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'x' in element {d: 1}
update({}, {$mul: {'d.x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'x' in element {d: 1}
update({}, {$min: {'d.x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'x' in element {d: 1}
update({}, {$currentDate: {'d.x': true}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'x' in element {d: 1}

documents({_id: 1, n: 5, s: {}, k: [1, 2]})
update({}, {$pull: {'e.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The path 'e' must exist in the document in order to apply array updates.
update({}, {$pop: {'e.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The path 'e' must exist in the document in order to apply array updates.
update({}, {$unset: {'e.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The path 'e' must exist in the document in order to apply array updates.
update({}, {$pullAll: {'e.$[]': [1]}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The path 'e' must exist in the document in order to apply array updates.
update({}, {$set: {'e.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The path 'e' must exist in the document in order to apply array updates.
update({}, {$pull: {'n.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element n: 5
update({}, {$pop: {'n.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element n: 5
update({}, {$unset: {'n.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element n: 5
update({}, {$pullAll: {'n.$[]': [1]}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element n: 5
update({}, {$set: {'n.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element n: 5
update({}, {$pull: {'s.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element s: {}
update({}, {$pop: {'s.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element s: {}
update({}, {$unset: {'s.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element s: {}
update({}, {$pullAll: {'s.$[]': [1]}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element s: {}
update({}, {$set: {'s.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply array updates to non-array element s: {}
update({}, {$pull: {'k.$[].x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (k.0.x) to traverse the element ({0: 1})
update({}, {$pop: {'k.$[].x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (k.0.x) to traverse the element ({0: 1})
update({}, {$unset: {'k.$[].x': 1}})
//= {nModified: 0, n: 1}
update({}, {$pullAll: {'k.$[].x': [1]}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot use the part (x) of (k.0.x) to traverse the element ({0: 1})
update({}, {$set: {'k.$[].x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field 'x' in element {0: 1}
update({}, {$pull: {'k.$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply $pull to a non-array value
update({}, {$pop: {'k.$[]': 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Path 'k.0' contains an element of non-array type 'int'
update({}, {$unset: {'k.$[]': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, n: 5, s: {}, k: [null, null]}
update({}, {$pullAll: {'k.$[]': [1]}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot apply $pull to a non-array value
update({}, {$set: {'k.$[]': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, n: 5, s: {}, k: [1, 1]}
update({}, {$unset: {'e.$[i]': 1}}, {arrayFilters: [{i: 1}]})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The path 'e' must exist in the document in order to apply array updates.
update({}, {$unset: {'e.$': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The positional operator did not find the match needed from the query.
update({k: 1}, {$unset: {'e.$': 1}})
//= {nModified: 0, n: 1}
update({k: 1}, {$unset: {'n.$': 1}})
//= {nModified: 0, n: 1}
update({k: 1}, {$set: {'e.$': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, n: 5, s: {}, k: [1, 2], e: {'0': 1}}
update({k: 1}, {$set: {'n.$': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Cannot create field '0' in element {n: 5}
update({k: 1}, {$unset: {'e.$.x': 1}})
//= {nModified: 0, n: 1}
update({}, {$rename: {'e.$[]': 'x'}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The source field for $rename may not be dynamic: e.$[]
update({}, {$rename: {e: 'x.$[]'}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The destination field for $rename may not be dynamic: x.$[]
update({}, {$rename: {e: 'x.$'}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The destination field for $rename may not be dynamic: x.$

documents()
update({a: 5, _id: 5, $expr: {$eq: ['$a', 5]}}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 224 at 0
//: $expr is not allowed in the query predicate for an upsert
run({findAndModify: 'c', query: {a: 5, _id: 5, $expr: {$eq: ['$a', 5]}}, update: {$set: {x: 1}}, upsert: true})
//= error 224 QueryFeatureNotAllowed
//: $expr is not allowed in the query predicate for an upsert
update({a: 5, _id: 5, $and: [{$expr: {$eq: ['$a', 5]}}]}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 224 at 0
//: $expr is not allowed in the query predicate for an upsert
update({a: 5, _id: 5, $or: [{$expr: {$eq: ['$a', 5]}}]}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 224 at 0
//: $expr is not allowed in the query predicate for an upsert
update({a: 5, _id: 5, $expr: {$eq: ['$a', 5]}}, {a: 5}, {upsert: true})
//= {nModified: 0, n: 0} error 224 at 0
//: $expr is not allowed in the query predicate for an upsert
update({a: 5, _id: 5, $expr: true}, {a: 5}, {upsert: true})
//= {nModified: 0, n: 0} error 224 at 0
//: $expr is not allowed in the query predicate for an upsert

documents()
update({a: 1, _id: 1, $or: [{b: 5}]}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 1}]} leaves {_id: 1, a: 1, b: 5, x: 1}
//= plain: {nModified: 0, n: 1, upserted: [{index: 0, _id: 1}]} leaves {_id: 1, b: 5, a: 1, x: 1}
update({a: 1, _id: 2, $or: [{b: 5}, {b: 6}]}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 2}]} leaves {_id: 2, a: 1, x: 1}
update({a: 1, _id: 3, b: {$in: [7]}}, {$set: {x: 1}}, {upsert: true})
//= unsharded, hashed: {nModified: 0, n: 1, upserted: [{index: 0, _id: 3}]} leaves {_id: 3, a: 1, b: 7, x: 1}
//= range: {nModified: 0, n: 1, upserted: [{index: 0, _id: 3}]} leaves {_id: 3, b: 7, a: 1, x: 1}
//= plain: {nModified: 0, n: 1, upserted: [{index: 0, _id: 3}]} leaves {_id: 3, b: 7, a: 1, x: 1}
update({a: 1, _id: 4, b: {$all: [7]}}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 4}]} leaves {_id: 4, a: 1, b: 7, x: 1}
//= plain: {nModified: 0, n: 1, upserted: [{index: 0, _id: 4}]} leaves {_id: 4, b: 7, a: 1, x: 1}
update({a: 1, _id: 5, b: {$all: [7, 8]}}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 54 at 0
//: cannot infer query fields to set, path 'b' is matched twice
update({a: 1, _id: 6, b: {$elemMatch: {x: 1}}}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 6}]} leaves {_id: 6, a: 1, x: 1}
update({a: 1, _id: 7, 'b.c': 1, 'b.d': 2}, {$set: {x: 1}}, {upsert: true})
//= unsharded, hashed: {nModified: 0, n: 1, upserted: [{index: 0, _id: 7}]} leaves {_id: 7, a: 1, b: {c: 1, d: 2}, x: 1}
//= range: {nModified: 0, n: 1, upserted: [{index: 0, _id: 7}]} leaves {_id: 7, a: 1, b: {d: 2, c: 1}, x: 1}
//= plain: {nModified: 0, n: 1, upserted: [{index: 0, _id: 7}]} leaves {_id: 7, b: {c: 1, d: 2}, a: 1, x: 1}
update({a: 1, _id: 8, b: 1, 'b.d': 2}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 54 at 0
//: cannot infer query fields to set, both paths 'b.d' and 'b' are matched
update({a: 1, _id: 9, $and: [{b: 1}, {b: 1}]}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 54 at 0
//: cannot infer query fields to set, path 'b' is matched twice
update({a: 1, _id: 10, b: /x/}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 10}]} leaves {_id: 10, a: 1, x: 1}
update({a: 1, _id: 11, b: {$not: {$eq: 1}}}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 11}]} leaves {_id: 11, a: 1, x: 1}
update({a: 1, _id: 12, b: {$eq: {x: 1}}}, {$set: {'b.y': 1}}, {upsert: true})
//= unsharded, range: {nModified: 0, n: 1, upserted: [{index: 0, _id: 12}]} leaves {_id: 12, b: {x: 1, y: 1}, a: 1}
//= hashed: {nModified: 0, n: 1, upserted: [{index: 0, _id: 12}]} leaves {_id: 12, a: 1, b: {x: 1, y: 1}}
update({a: 1, _id: 13, 'b.0': 2}, {$set: {x: 1}}, {upsert: true})
//= unsharded, hashed: {nModified: 0, n: 1, upserted: [{index: 0, _id: 13}]} leaves {_id: 13, a: 1, b: {'0': 2}, x: 1}
//= range: {nModified: 0, n: 1, upserted: [{index: 0, _id: 13}]} leaves {_id: 13, b: {'0': 2}, a: 1, x: 1}
//= plain: {nModified: 0, n: 1, upserted: [{index: 0, _id: 13}]} leaves {_id: 13, b: {'0': 2}, a: 1, x: 1}
update({a: 1, _id: 14, b: null}, {$set: {x: 1}}, {upsert: true})
//= unsharded, hashed: {nModified: 0, n: 1, upserted: [{index: 0, _id: 14}]} leaves {_id: 14, a: 1, b: null, x: 1}
//= range: {nModified: 0, n: 1, upserted: [{index: 0, _id: 14}]} leaves {_id: 14, b: null, a: 1, x: 1}
update({a: 1, _id: 15, 'b.$id': 1}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 15}]} leaves {_id: 15, a: 1, b: {$id: 1}, x: 1}
//= plain: {nModified: 0, n: 1, upserted: [{index: 0, _id: 15}]} leaves {_id: 15, b: {$id: 1}, a: 1, x: 1}
update({a: 1, _id: 16, b: {$all: [7], $gt: 1}}, {$set: {b: 1}}, {upsert: true})
//= unsharded, hashed: {nModified: 0, n: 1, upserted: [{index: 0, _id: 16}]} leaves {_id: 16, a: 1, b: 1}
//= range: {nModified: 0, n: 1, upserted: [{index: 0, _id: 16}]} leaves {_id: 16, b: 1, a: 1}
update({a: 1, _id: 17, b: {$size: 2}}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 17}]} leaves {_id: 17, a: 1, x: 1}
update({a: 1, _id: 18, b: {$in: [/x/]}}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 18}]} leaves {_id: 18, a: 1, x: 1}
update({a: 1, _id: 19, b: {$elemMatch: {$eq: 1}}}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 19}]} leaves {_id: 19, a: 1, x: 1}

documents({_id: 1, t: [1, 2, 3, 'x', null, {x: 1}, {x: 2, y: 1}, [3]]})
update({}, {$pull: {t: {$not: {$eq: 3}}}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: unknown top level operator: $not. If you are trying to negate an entire expression, use $nor.
update({}, {$pull: {t: {$nor: [{x: 1}]}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 3, 'x', null, {x: 1}, [3]]}
update({}, {$pull: {t: {$eq: 3}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 'x', null, {x: 1}, {x: 2, y: 1}]}
update({}, {$pull: {t: {$gt: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 'x', null, {x: 1}, {x: 2, y: 1}]}
update({}, {$pull: {t: {x: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 3, 'x', null, {x: 2, y: 1}, [3]]}
update({}, {$pull: {t: /x/}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 3, null, {x: 1}, {x: 2, y: 1}, [3]]}
update({}, {$pull: {t: {$ne: null}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [null]}
update({}, {$pull: {t: {$bad: 1}}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: unknown top level operator: $bad. If you have a field name that starts with a '$' symbol, consider using $getField or $setField.
update({}, {$pull: {t: {$exists: true}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: []}
update({}, {$pull: {t: {$or: [{x: 1}]}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 3, 'x', null, {x: 2, y: 1}, [3]]}
update({}, {$pull: {t: {$expr: 1}}})
//= {nModified: 0, n: 0} error 224 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: $expr is not allowed in this context
update({}, {$pull: {t: {$and: [{x: 1}]}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 3, 'x', null, {x: 2, y: 1}, [3]]}
update({}, {$pull: {t: {$in: [1], x: 5}}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: unknown operator: x
update({}, {$pull: {t: {x: {$not: {$gt: 1}}}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 3, 'x', null, {x: 2, y: 1}, [3]]}
update({}, {$pull: {t: {$elemMatch: {$eq: 3}}}})
//= {nModified: 1, n: 1} leaves {_id: 1, t: [1, 2, 3, 'x', null, {x: 1}, {x: 2, y: 1}]}
update({}, {$pull: {t: {$not: /x/}}})
//= {nModified: 0, n: 0} error 2 at 0
//: unknown top level operator: $not. If you are trying to negate an entire expression, use $nor.

documents()
insert({_id: {x: {$y: 1}}, a: 1})
//= {n: 0} error 52 at 0
//: _id fields may not contain '$'-prefixed fields: $y is not valid for storage.
insert({_id: {$y: 1}, a: 1})
//= {n: 0} error 52 at 0
//: _id fields may not contain '$'-prefixed fields: $y is not valid for storage.
insert({_id: 1, a: 1, $x: 1})
//= {n: 1} leaves {_id: 1, a: 1, $x: 1}
insert({_id: 2, a: 1, b: {$x: 1}})
//= {n: 1} leaves {_id: 2, a: 1, b: {$x: 1}}
insert({_id: {$ref: 'x', $id: 1}, a: 1})
//= {n: 1} leaves {_id: {$ref: 'x', $id: 1}, a: 1}
insert({_id: {x: {$ref: 'x', $id: 1}}, a: 1})
//= {n: 1} leaves {_id: {x: {$ref: 'x', $id: 1}}, a: 1}
insert({_id: {x: [{$y: 1}]}, a: 1})
//= {n: 0} error 52 at 0
//: _id fields may not contain '$'-prefixed fields: $y is not valid for storage.
insert({_id: 3, a: 1, 'b.c': 1})
//= {n: 1} leaves {_id: 3, a: 1, 'b.c': 1}
insert({_id: 4, a: 1, '': 1})
//= {n: 1} leaves {_id: 4, a: 1, '': 1}
insert({_id: {'x.y': 1}, a: 1})
//= {n: 1} leaves {_id: {'x.y': 1}, a: 1}
insert({_id: {'': 1}, a: 1})
//= {n: 1} leaves {_id: {'': 1}, a: 1}

documents()
insert({_id: [1], a: 1})
//= unsharded: {n: 0} error 53 at 0
//= range, hashed: {n: 0} error 61 at 0
//: Shard key cannot contain array values or array descendants.
insert({_id: /x/, a: 1})
//= {n: 0} error 53 at 0
//: The '_id' value cannot be of type regex
insert({_id: null, a: 1})
//= {n: 1} leaves {_id: null, a: 1}
insert({_id: MinKey(), a: 1})
//= {n: 1} leaves {_id: MinKey(), a: 1}
update({_id: [1], a: 1}, {$set: {x: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 53 at 0
//: The '_id' value cannot be of type array
update({a: 1}, {$set: {_id: [1]}}, {upsert: true})
//= unsharded: {nModified: 0, n: 0} error 53 at 0
//= range, hashed: {nModified: 0, n: 0} error 61 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: Shard key cannot contain array values or array descendants.
update({a: 1}, {a: 1, _id: /x/}, {upsert: true})
//= {nModified: 0, n: 0} error 53 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The '_id' value cannot be of type regex
update({a: 1}, {a: 1, _id: {$x: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 52 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: _id fields may not contain '$'-prefixed fields: $x is not valid for storage.
update({a: 1}, {$set: {_id: {$x: 1}}}, {upsert: true})
//= {nModified: 0, n: 0} error 52 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: _id fields may not contain '$'-prefixed fields: $x is not valid for storage.
update({a: 1, _id: 77}, {$set: {_id: 78}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({a: 1, _id: {$in: [5, 6]}}, {$set: {x: 78}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: ObjectId()}]} leaves {_id: ObjectId(), a: 1, x: 78}

documents({_id: 1, o: {}, arr: [{}, {}], n: 5})
update({}, {$set: {'o.$x': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {$x: 1}, arr: [{}, {}], n: 5}
update({}, {$inc: {'o.$c': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {$c: 1}, arr: [{}, {}], n: 5}
update({}, {$unset: {'o.$x': 1}})
//= {nModified: 0, n: 1}
update({}, {$rename: {n: 'a$b'}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {}, arr: [{}, {}], a$b: 5}
update({}, {$rename: {a$b: 'o.$z'}})
//= {nModified: 0, n: 1}
update({}, {$rename: {'o.$z': 'n'}})
//= {nModified: 0, n: 1}
update({}, {$rename: {n: '$m'}})
//= {nModified: 0, n: 0} error 52 at 0
//: The dollar ($) prefixed field '$m' in '$m' is not allowed in the context of an update's replacement document. Consider using an aggregation pipeline with $replaceWith.
update({}, {$set: {'arr.$[e].$b': 1}}, {arrayFilters: [{e: {}}]})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {}, arr: [{$b: 1}, {$b: 1}], n: 5}
update({}, {$set: {'arr.$[].$b': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {}, arr: [{$b: 1}, {$b: 1}], n: 5}
update({}, {$set: {$k: 1}})
//= {nModified: 0, n: 0} error 52 at 0
//: The dollar ($) prefixed field '$k' in '$k' is not allowed in the context of an update's replacement document. Consider using an aggregation pipeline with $replaceWith.
update({}, {$set: {'$k.x': 1}})
//= {nModified: 0, n: 0} error 52 at 0
//: The dollar ($) prefixed field '$k' in '$k' is not allowed in the context of an update's replacement document. Consider using an aggregation pipeline with $replaceWith.
update({}, {$inc: {$k: 1}})
//= {nModified: 0, n: 0} error 52 at 0
//: The dollar ($) prefixed field '$k' in '$k' is not allowed in the context of an update's replacement document. Consider using an aggregation pipeline with $replaceWith.
update({}, {$unset: {$k: 1}})
//= {nModified: 0, n: 1}
update({}, {$set: {o: {$v: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {$v: 1}, arr: [{}, {}], n: 5}
update({}, {$set: {'o.$$x': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {$$x: 1}, arr: [{}, {}], n: 5}
update({}, {$set: {'o.$[': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {'$[': 1}, arr: [{}, {}], n: 5}
update({}, {$set: {'o.$[x': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {'$[x': 1}, arr: [{}, {}], n: 5}
update({}, {$set: {'o.$[]x': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {'$[]x': 1}, arr: [{}, {}], n: 5}
update({}, {$set: {'o.$[x]y': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {'$[x]y': 1}, arr: [{}, {}], n: 5}
update({}, {$set: {'o.$1': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {$1: 1}, arr: [{}, {}], n: 5}
update({}, {$set: {'$[]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot have array filter identifier (i.e. '$[<id>]') element in the first position in path '$[]'
update({}, {$set: {$: 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot have positional (i.e. '$') element in the first position in path '$'
update({}, {$set: {'$.x': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot have positional (i.e. '$') element in the first position in path '$.x'
update({}, {$set: {'$[x]': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot have array filter identifier (i.e. '$[<id>]') element in the first position in path '$[x]'
update({}, {$set: {'o.$ref': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {$ref: 1}, arr: [{}, {}], n: 5}
update({}, {$set: {'o.$id': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {$id: 1}, arr: [{}, {}], n: 5}
update({}, {$push: {'o.$l': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {$l: [1]}, arr: [{}, {}], n: 5}
update({}, {$set: {'arr.0.$b': 7}})
//= {nModified: 1, n: 1} leaves {_id: 1, o: {}, arr: [{$b: 7}, {}], n: 5}
update({_id: 1}, {$set: {'': 1}})
//= {nModified: 0, n: 0} error 56 at 0
//: An empty update path is not valid.
update({_id: 1}, {$set: {'a.': 1}})
//= {nModified: 0, n: 0} error 56 at 0
//: The update path 'a.' contains an empty field name, which is not allowed.
update({_id: 1}, {$set: {'.a': 1}})
//= {nModified: 0, n: 0} error 56 at 0
//: The update path '.a' contains an empty field name, which is not allowed.
update({_id: 1}, {$set: {'a..b': 1}})
//= {nModified: 0, n: 0} error 56 at 0
//: The update path 'a..b' contains an empty field name, which is not allowed.

documents()
update({_id: 1, a: 1}, {$set: {$k: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 1}]} leaves {_id: 1, a: 1, $k: 1}
update({_id: 2, a: 1}, {$set: {'x.$k': 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 2}]} leaves {_id: 2, a: 1, x: {$k: 1}}
update({_id: 3, a: 1}, {$setOnInsert: {$k: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 3}]} leaves {_id: 3, a: 1, $k: 1}
update({_id: 4, a: 1, x: {$k: 1}}, {$set: {m: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 2 at 0
//: Could not parse update query { _id: 4, a: 1, x: { $k: 1 } } :: caused by :: unknown operator: $k

documents({_id: 1, x: 1, y: {z: 2}})
update({}, {$rename: {x: 'x'}})
//= {nModified: 0, n: 0} error 2 at 0
//: Write results unavailable from failing to target a host in the shard sh2 :: caused by :: Command error committing internal transaction :: caused by :: The source and target field for $rename must differ: x: "x"
update({}, {$rename: {x: 'x.y'}})
//= {nModified: 0, n: 0} error 2 at 0
//: The source and target field for $rename must not be on the same path: x: "x.y"
update({}, {$rename: {'y.z': 'y'}})
//= {nModified: 0, n: 0} error 2 at 0
//: The source and target field for $rename must not be on the same path: y.z: "y"
update({}, {$rename: {x: ''}})
//= {nModified: 0, n: 0} error 56 at 0
//: An empty update path is not valid.
update({}, {$rename: {x: 5}})
//= {nModified: 0, n: 0} error 2 at 0
//: The 'to' field for $rename must be a string: x: 5
update({}, {$rename: {x: 'a.'}})
//= {nModified: 0, n: 0} error 56 at 0
//: The update path 'a.' contains an empty field name, which is not allowed.
update({}, {$rename: {_id: 'q'}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({}, {$rename: {x: '_id'}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({}, {$rename: {x: 'w', w: 'v'}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'w' would create a conflict at 'w'
update({}, {$rename: {none: 'c'}})
//= {nModified: 0, n: 1}
update({}, {$rename: {x: 'y.$b'}})
//= {nModified: 1, n: 1} leaves {_id: 1, y: {z: 2, $b: 1}}

documents({_id: 1, k: [{x: 1}, {x: 2}]})
update({}, {$set: {'k.$[e].y': 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: No array filter found for identifier 'e' in path 'k.$[e].y'
update({}, {$set: {'k.$[e].y': 1}}, {arrayFilters: [{'e.x': 1, 'f.x': 2}]})
//= {nModified: 0, n: 0} error 9 at 0
//: Error parsing array filter :: caused by :: Expected a single top-level field name, found 'e' and 'f'
update({}, {$set: {'k.$[e].y': 1}}, {arrayFilters: [{}]})
//= {nModified: 0, n: 0} error 9 at 0
//: Cannot use an expression without a top-level field name in arrayFilters
update({}, {$set: {'k.$[e].y': 1}}, {arrayFilters: [{'e.x': 1}, {'e.y': 2}]})
//= {nModified: 0, n: 0} error 9 at 0
//: Found multiple array filters with the same top-level field name e
update({}, {$set: {'k.$[e].y': 1}}, {arrayFilters: [{'e.x': 1}, {'f.y': 2}]})
//= {nModified: 0, n: 0} error 9 at 0
//: The array filter for identifier 'f' was not used in the update { $set: { k.$[e].y: 1 } }
update({}, {$set: {'k.$[E].y': 1}}, {arrayFilters: [{'E.x': 1}]})
//= {nModified: 0, n: 0} error 2 at 0
//: Error parsing array filter :: caused by :: The top-level field name must be an alphanumeric string beginning with a lowercase letter, found 'E'
update({}, {$set: {'k.$[e].y': 1}}, {arrayFilters: [5]})
//= error 14 TypeMismatch
//: BSON field 'update.updates.arrayFilters.0' is the wrong type 'int', expected type 'object'
update({}, {$set: {'k.$[e].y': 1}}, {arrayFilters: [{$or: [{'e.x': 1}, {'e.x': 2}]}]})
//= {nModified: 1, n: 1} leaves {_id: 1, k: [{x: 1, y: 1}, {x: 2, y: 1}]}
update({}, {$set: {'k.$[e].y': 1}}, {arrayFilters: [{$expr: 1}]})
//= {nModified: 0, n: 0} error 224 at 0
//: Error parsing array filter :: caused by :: $expr is not allowed in this context
update({}, {$set: {'k.$[e].y': 1}}, {arrayFilters: [{'e.$bad': 1}]})
//= {nModified: 0, n: 1}
update({}, {x: 1}, {arrayFilters: [{'e.x': 1}]})
//= {nModified: 1, n: 1} leaves {_id: 1, x: 1}

documents({_id: 1, k: [3, 1], n: 5, s: 'x'})
update({}, {$push: {k: {$each: 5}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The argument to $each in $push must be an array but it was of type: int
update({}, {$push: {k: {$each: [1], $bad: 1}}})
//= {nModified: 0, n: 0} error 2 at 0
//: Unrecognized clause in $push: $bad
update({}, {$push: {k: {$slice: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 1, k: [3, 1, {$slice: 1}], n: 5, s: 'x'}
update({}, {$push: {k: {$each: [1], $slice: 'x'}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The value for $slice must be an integer value but was given type: string
update({}, {$push: {k: {$each: [1], $sort: 2}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The $sort element value must be either 1 or -1
update({}, {$push: {k: {$each: [1], $sort: 'x'}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The $sort is invalid: use 1/-1 to sort the whole element, or {field:1/-1} to sort embedded fields
update({}, {$push: {k: {$each: [1], $sort: {x: 2}}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The sort element value must be either 1 or -1
update({}, {$push: {k: {$each: [1], $position: 'x'}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The value for $position must be an integer value, not of type: string
update({}, {$push: {k: {$each: [1], $sort: 1.5}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The $sort element value must be either 1 or -1
update({}, {$push: {k: {$each: [1], $sort: {}}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The sort pattern is empty when it should be a set of fields.
update({}, {$push: {n: 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: The field 'n' must be an array but is of type int in document {_id: 1}
update({}, {$addToSet: {n: 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot apply $addToSet to non-array field. Field named 'n' has non-array type int
update({}, {$addToSet: {k: {$each: 5}}})
//= {nModified: 0, n: 0} error 14 at 0
//: The argument to $each in $addToSet must be an array but it was of type int
update({}, {$addToSet: {k: {$each: [1], x: 1}}})
//= {nModified: 0, n: 0} error 2 at 0
//: Found unexpected fields after $each in $addToSet: { $each: [ 1 ], x: 1 }
update({}, {$pop: {k: 2}})
//= {nModified: 0, n: 0} error 9 at 0
//: $pop expects 1 or -1, found: 2
update({}, {$pop: {k: 'x'}})
//= {nModified: 0, n: 0} error 9 at 0
//: Expected a number in: k: "x"
update({}, {$pullAll: {k: 5}})
//= {nModified: 0, n: 0} error 2 at 0
//: $pullAll requires an array argument but was given a int
update({}, {$pullAll: {n: [5]}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot apply $pull to a non-array value
update({}, {$inc: {s: 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot apply $inc to a value of non-numeric type. {_id: 1} has the field 's' of non-numeric type string
update({}, {$inc: {n: 'x'}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot increment with non-numeric argument: {n: "x"}
update({}, {$mul: {s: 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot apply $mul to a value of non-numeric type. {_id: 1} has the field 's' of non-numeric type string
update({}, {$mul: {n: 'x'}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot multiply with non-numeric argument: {n: "x"}
update({}, {$bit: {n: {and: Double(1)}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The $bit modifier field must be an Integer(32/64 bit); a 'double' is not supported here: {and: 1.0}
update({}, {$bit: {s: {and: NumberInt(1)}}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot apply $bit to a value of non-integral type._id: 1 has the field s of non-integer type string
update({}, {$bit: {n: {bad: NumberInt(1)}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The $bit modifier only supports 'and', 'or', and 'xor', not 'bad' which is an unknown operator: {bad: 1}
update({}, {$bit: {n: 5}})
//= {nModified: 0, n: 0} error 2 at 0
//: The $bit modifier is not compatible with a int. You must pass in an embedded document: {$bit: {field: {and/or/xor: #}}
update({}, {$bit: {n: {}}})
//= {nModified: 0, n: 0} error 2 at 0
//: You must pass in at least one bitwise operation. The format is: {$bit: {field: {and/or/xor: #}}
update({}, {$set: 5})
//= {nModified: 0, n: 0} error 9 at 0
//: Modifiers operate on fields but we found type int instead. For example: {$mod: {<field>: ...}} not {$set: 5}
update({}, {$set: {}})
//= {nModified: 0, n: 1}
update({}, {$bad: {x: 1}})
//= {nModified: 0, n: 0} error 9 at 0
//: Unknown modifier: $bad. Expected a valid update modifier or pipeline-style update specified as an array
update({}, {$inc: {}})
//= {nModified: 0, n: 1}
update({}, {$unset: {}})
//= {nModified: 0, n: 1}
update({}, {$setOnInsert: {x: 1}})
//= {nModified: 0, n: 1}
update({}, {$pushAll: {k: [1]}})
//= {nModified: 0, n: 0} error 9 at 0
//: Unknown modifier: $pushAll. Expected a valid update modifier or pipeline-style update specified as an array
update({}, {$isolated: 1})
//= {nModified: 0, n: 0} error 9 at 0
//: Unknown modifier: $isolated. Expected a valid update modifier or pipeline-style update specified as an array
update({}, {$min: {n: 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, k: [3, 1], n: 1, s: 'x'}
update({}, {$max: {n: 10}})
//= {nModified: 1, n: 1} leaves {_id: 1, k: [3, 1], n: 10, s: 'x'}
update({}, {$inc: {n: null}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot increment with non-numeric argument: {n: null}
update({}, {$push: {k: {$each: [1], $slice: 1.5}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The value for $slice must be an integer value but was given type: double
update({}, {$push: {k: {$each: [1], $slice: Double(2)}}})
//= {nModified: 1, n: 1}
update({}, {$set: {x: 1}, $inc: {x: 1}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'x' would create a conflict at 'x'
update({}, {$set: {x: 1, 'x.y': 1}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'x.y' would create a conflict at 'x'
update({}, {$set: {x: 1}, y: 1})
//= unsharded: {nModified: 0, n: 0} error 9 at 0
//= range, hashed: {nModified: 0, n: 0} error 12 at 0
//: Unknown modifier: y. Expected a valid update modifier or pipeline-style update specified as an array
update({}, {y: 1, $set: {x: 1}})
//= unsharded: {nModified: 0, n: 0} error 52 at 0
//= range, hashed: {nModified: 0, n: 0} error 12 at 0
//: The dollar ($) prefixed field '$set' in '$set' is not allowed in the context of an update's replacement document. Consider using an aggregation pipeline with $replaceWith.
run({update: 'c', updates: [{q: {}, u: {a: 5}, multi: true}]})
//= unsharded: {nModified: 0, n: 0} error 9 at 0
//= range, hashed: {nModified: 0, n: 0} error 72 at 0
//: multi update is not supported for replacement-style update

documents({_id: 1, x: 1})
update({}, [{$bad: 1}])
//= error 40324 Location40324
//: Unrecognized pipeline stage name: '$bad'
update({}, [{$match: {}}])
//= {nModified: 0, n: 0} error 72 at 0
//: $match is not allowed to be used within an update
update({}, [{$set: 5}])
//= {nModified: 0, n: 0} error 40272 at 0
//: $set specification stage must be an object, got int
update({}, [{$set: {}}])
//= {nModified: 0, n: 1}
update({}, [{}])
//= error 40323 Location40323
//: A pipeline stage specification object must contain exactly one field.
update({}, [5])
//= error 14 TypeMismatch
//: Each element of the 'pipeline' array must be an object
update({}, [{$set: {x: 1}, $unset: 'y'}])
//= error 40323 Location40323
//: A pipeline stage specification object must contain exactly one field.
update({}, [])
//= {nModified: 0, n: 1}
update({}, [{$group: {_id: 1}}])
//= {nModified: 0, n: 0} error 72 at 0
//: $group is not allowed to be used within an update
update({}, [{$limit: 1}])
//= {nModified: 0, n: 0} error 72 at 0
//: $limit is not allowed to be used within an update
update({}, [{$addFields: {y: '$nope'}}])
//= {nModified: 0, n: 1}
update({}, [{$set: {y: {$bad: 1}}}])
//= {nModified: 0, n: 0} error 168 at 0
//: Invalid $set :: caused by :: Unrecognized expression '$bad'
update({}, [{$unset: 5}])
//= {nModified: 0, n: 0} error 31002 at 0
//: $unset specification must be a string or an array
update({}, [{$unset: []}])
//= {nModified: 0, n: 0} error 31119 at 0
//: $unset specification must be a string or an array with at least one field
update({}, [{$unset: '$x'}])
//= {nModified: 0, n: 0} error 16410 at 0
//: Invalid $unset :: caused by :: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$x'.
update({}, [{$replaceWith: 5}])
//= {nModified: 0, n: 0} error 40228 at 0
//: 'replacement document'  must evaluate to an object, but resulting value was: 5. Type of resulting value: 'int'. Input document: {_id: 1, x: 1}
update({}, [{$replaceRoot: {newRoot: '$x'}}])
//= {nModified: 0, n: 0} error 40228 at 0
//: 'newRoot' expression  must evaluate to an object, but resulting value was: 1. Type of resulting value: 'int'. Input document: {_id: 1, x: 1}
update({}, [{$replaceRoot: {}}])
//= {nModified: 0, n: 0} error 40414 at 0
//: BSON field '$replaceRoot.newRoot' is missing but a required field
update({}, [{$project: {}}])
//= {nModified: 0, n: 0} error 51272 at 0
//: Invalid $project :: caused by :: projection specification must have at least one field
run({findAndModify: 'c', query: {}, update: [{$bad: 1}]})
//= error 40324 Location40324
//: Unrecognized pipeline stage name: '$bad'
run({findAndModify: 'c', query: {}, update: [{$match: {}}]})
//= error 72 InvalidOptions
//: $match is not allowed to be used within an update
update({}, [{$set: {y: 1}}], {arrayFilters: [{x: 1}]})
//= {nModified: 0, n: 0} error 9 at 0
//: arrayFilters may not be specified for pipeline-style updates
update({}, [{$set: {y: {$divide: [1, 0]}}}])
//= {nModified: 0, n: 0} error 2 at 0
//: can't $divide by zero
update({}, [{$set: {$y: 1}}])
//= {nModified: 0, n: 0} error 16410 at 0
//: Invalid $set :: caused by :: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$y'.
update({}, [{$set: {'y.$z': 1}}])
//= {nModified: 0, n: 0} error 16410 at 0
//: Invalid $set :: caused by :: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$z'.
update({}, [{$set: {y: {$literal: {$q: 1}}}}])
//= {nModified: 1, n: 1} leaves {_id: 1, x: 1, y: {$q: 1}}
