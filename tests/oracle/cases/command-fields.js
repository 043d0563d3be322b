// What every command says to a field that it does not know, a time limit that is none, a collation of null.

documents({_id: 1, t: 1})
on('unsharded', 'range')
find({}, {x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'FindCommandRequest.x' is an unknown field.
run({aggregate: 'c', pipeline: [], cursor: {}, x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'aggregate.x' is an unknown field.
run({count: 'c', x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'count.x' is an unknown field.
run({distinct: 'c', key: 'a', x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'distinctCommandRequest.x' is an unknown field.
run({insert: 'c', documents: [{_id: 9}], x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'insert.x' is an unknown field.
run({update: 'c', updates: [{q: {}, u: {$set: {x: 1}}}], x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'update.x' is an unknown field.
run({delete: 'c', deletes: [{q: {}, limit: 1}], x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'delete.x' is an unknown field.
run({delete: 'c', deletes: [{q: {}, limit: 1, x: 1}]})
//= error 40415 IDLUnknownField
//: BSON field 'delete.deletes.x' is an unknown field.
run({findAndModify: 'c', query: {}, remove: true, x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'findAndModify.x' is an unknown field.
run({getMore: NumberLong(1), collection: 'c', x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'getMore.x' is an unknown field.
run({killCursors: 'c', cursors: [], x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'killCursors.x' is an unknown field.
run({create: 'c', x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'create.x' is an unknown field.
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'a'}], x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'createIndexes.x' is an unknown field.
run({dropIndexes: 'c', index: 'a', x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'dropIndexes.x' is an unknown field.
run({listIndexes: 'c', x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'listIndexes.x' is an unknown field.
run({collMod: 'c', x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'collMod.x' is an unknown field.
run({drop: 'c', x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'drop.x' is an unknown field.
run({listCollections: 1, x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'listCollections.x' is an unknown field.
run({dropDatabase: 1, x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'dropDatabase.x' is an unknown field.
run({explain: {find: 'c'}, x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'explain.x' is an unknown field.
run({explain: {find: 'c', x: 1}})
//= error 40415 IDLUnknownField
//: BSON field 'FindCommandRequest.x' is an unknown field.
run({aggregate: 'c', pipeline: [], cursor: {x: 1}})
//= error 40415 IDLUnknownField
//: BSON field 'cursor.x' is an unknown field.
run({listIndexes: 'c', cursor: {x: 1}})
//= error 40415 IDLUnknownField
//: BSON field 'listIndexes.cursor.x' is an unknown field.

run({find: 'c', maxTimeMS: 'x'})
//= error 2 BadValue
//= plain: error 14 TypeMismatch
//: maxTimeMS must be a number
run({aggregate: 'c', pipeline: [], cursor: {}, maxTimeMS: 'x'})
//= error 14 TypeMismatch
//: BSON field 'aggregate.maxTimeMS' is the wrong type 'string', expected types '[double, int, decimal, long']
run({count: 'c', maxTimeMS: 'x'})
//= error 2 BadValue
//: maxTimeMS must be a number
run({distinct: 'c', key: 'a', maxTimeMS: 'x'})
//= error 2 BadValue
//: maxTimeMS must be a number
run({insert: 'c', documents: [{_id: 9}], maxTimeMS: 'x'})
//= error 2 BadValue
//: maxTimeMS must be a number
run({update: 'c', updates: [{q: {}, u: {$set: {x: 1}}}], maxTimeMS: 'x'})
//= error 2 BadValue
//: maxTimeMS must be a number
run({findAndModify: 'c', query: {}, remove: true, maxTimeMS: 'x'})
//= error 2 BadValue
//: maxTimeMS must be a number
run({listIndexes: 'c', maxTimeMS: 'x'})
//= error 2 BadValue
//: maxTimeMS must be a number
run({ping: 1, maxTimeMS: 'x'})
//= error 2 BadValue
//: maxTimeMS must be a number
run({ping: 1, maxTimeMS: true})
//= error 2 BadValue
//: maxTimeMS must be a number
run({ping: 1, maxTimeMS: null})
//= error 2 BadValue
//: maxTimeMS must be a number
run({count: 'c', maxTimeMS: null})
//= error 2 BadValue
//: maxTimeMS must be a number
run({insert: 'c', documents: [{_id: 9}], maxTimeMS: null})
//= error 2 BadValue
//: maxTimeMS must be a number
run({ping: 1, maxTimeMS: {}})
//= error 2 BadValue
//: maxTimeMS must be a number
run({ping: 1, maxTimeMS: Double(1.5)})
//= error 2 BadValue
//: maxTimeMS has non-integral value
run({ping: 1, maxTimeMS: -1})
//= error 2 BadValue
//: -1 value for maxTimeMS is out of range [0, 2147483647]

find({}, {collation: null})
//= error 14 TypeMismatch
//: Expected field collationto be of type object
run({aggregate: 'c', pipeline: [], cursor: {}, collation: null})
//= [{_id: 1, t: 1}]
run({count: 'c', collation: null})
//= {n: 1}
run({distinct: 'c', key: 't', collation: null})
//= [1]
run({update: 'c', updates: [{q: {}, u: {$set: {x: 1}}, collation: null}]})
//= {nModified: 1, n: 1} leaves {_id: 1, t: 1, x: 1}
run({delete: 'c', deletes: [{q: {}, limit: 1, collation: null}]})
//= {n: 1} without 1
unsharded: run({findAndModify: 'c', query: {}, update: {$set: {x: 1}}, collation: null})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 1, t: 1}} leaves {_id: 1, t: 1, x: 1}
find({}, {collation: {}})
//= [{_id: 1, t: 1}]
run({count: 'c', collation: {}})
//= {n: 1}

insert({_id: [1]})
//= unsharded: {n: 0} error 53 at 0
//= range: {n: 0} error 61 at 0
//: The '_id' value cannot be of type array
insert({_id: /x/})
//= {n: 0} error 53 at 0
//: The '_id' value cannot be of type regex
insert({_id: 8}, {_id: [1]}, {_id: 9})
//= unsharded: {n: 1} error 53 at 1 leaves {_id: 8}
//= range: {n: 1} error 61 at 1 leaves {_id: 8}
//: The '_id' value cannot be of type array
run({insert: 'c', documents: [{_id: [1]}, {_id: 9}], ordered: false})
//= unsharded: {n: 1} error 53 at 0 leaves {_id: 9}
//= range: {n: 1} error 61 at 0 leaves {_id: 9}
//: The '_id' value cannot be of type array
update({_id: 7}, {_id: [1]}, {upsert: true})
//= {nModified: 0, n: 0} error 54 at 0
//: After applying the update to the document, the (immutable) field '_id' was found to be an array or array descendant.
update({x: 7}, {_id: [1]}, {upsert: true})
//= {nModified: 0, n: 0} error 54 at 0
//: After applying the update to the document, the (immutable) field '_id' was found to be an array or array descendant.
update({x: 7}, {_id: /x/}, {upsert: true})
//= {nModified: 0, n: 0} error 53 at 0
//: The '_id' value cannot be of type regex
findAndModify({query: {x: 7}, update: {_id: [1]}, upsert: true})
//= error 54 NotSingleValueField
//: Plan executor error during findAndModify :: caused by :: After applying the update to the document, the (immutable) field '_id' was found to be an array or array descendant.
update({_id: 1}, {_id: [1]})
//= {nModified: 0, n: 0} error 53 at 0
//: The '_id' value cannot be of type array
update({_id: 1}, {$set: {_id: [1]}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, [{$set: {_id: [1]}}])
//= {nModified: 0, n: 0} error 53 at 0
//: The '_id' value cannot be of type array
run({killCursors: 'c', cursors: [1]})
//= error 14 TypeMismatch
//: BSON field 'killCursors.cursors.0' is the wrong type 'int', expected type 'long'
run({count: 'c', query: {_id: 1}, help: false})
//= {n: 1}
run({count: 'c', help: 'x'})
//= error 14 TypeMismatch
//: BSON field 'request.help' is the wrong type 'string', expected types '[bool, int, long, decimal, double']
