// Updates of fields, replacements, upserts, deletes, findAndModify.
documents({_id: 1, a: 1, b: {c: 1}}, {_id: 2, a: 2, s: 'text'}, {_id: 3, a: 3.5, d: ISODate('2024-01-01')}, {_id: 4, a: NumberLong(4)}, {_id: 5, a: null}, {_id: 'x'})

update({_id: 1}, {$set: {a: 5}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 5, b: {c: 1}}
update({_id: 1}, {$set: {a: 1}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$set: {'b.d': 2, z: 1, e: 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: {c: 1, d: 2}, e: 1, z: 1}
update({_id: 1}, {$set: {'b.c.d': 2}})
//= {nModified: 0, n: 0} error 28 at 0
//: Cannot create field 'd' in element {c: 1}
update({_id: 1}, {$set: {'n.m.o': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: {c: 1}, n: {m: {o: 1}}}
update({_id: 1}, {$unset: {a: ''}})
//= {nModified: 1, n: 1} leaves {_id: 1, b: {c: 1}}
update({_id: 1}, {$unset: {'b.c': 1, none: 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: {}}
update({_id: 1}, {$inc: {a: 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 2, b: {c: 1}}
update({_id: 1}, {$inc: {a: 1.5}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 2.5, b: {c: 1}}
update({_id: 1}, {$inc: {a: NumberLong(1)}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: NumberLong(2), b: {c: 1}}
update({_id: 1}, {$inc: {a: NumberDecimal('0.1')}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: NumberDecimal('1.1'), b: {c: 1}}
update({_id: 1}, {$inc: {new: 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: {c: 1}, new: 1}
update({_id: 1}, {$inc: {a: 2147483647}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: NumberLong(2147483648), b: {c: 1}}
update({_id: 2}, {$inc: {s: 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot apply $inc to a value of non-numeric type. {_id: 2} has the field 's' of non-numeric type string
update({_id: 5}, {$inc: {a: 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot apply $inc to a value of non-numeric type. {_id: 5} has the field 'a' of non-numeric type null
update({_id: 3}, {$mul: {a: 2}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: Double(7), d: ISODate('2024-01-01T00:00:00.000Z')}
update({_id: 3}, {$mul: {none: 2}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: 3.5, d: ISODate('2024-01-01T00:00:00.000Z'), none: 0}
update({_id: 2}, {$min: {a: 1}, $max: {b: 1}})
//= {nModified: 1, n: 1} leaves {_id: 2, a: 1, s: 'text', b: 1}
update({_id: 2}, {$max: {a: 'x'}})
//= {nModified: 1, n: 1} leaves {_id: 2, a: 'x', s: 'text'}
update({_id: 1}, {$rename: {a: 'z'}})
//= {nModified: 1, n: 1} leaves {_id: 1, b: {c: 1}, z: 1}
update({_id: 1}, {$rename: {'b.c': 'c'}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: {}, c: 1}
update({_id: 1}, {$rename: {none: 'z'}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$currentDate: {at: true}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: {c: 1}, at: new Date()}
update({_id: 1}, {$currentDate: {at: {$type: 'timestamp'}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: {c: 1}, at: Timestamp()}
update({_id: 1}, {$bit: {a: {or: 6}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: 7, b: {c: 1}}
update({_id: 1}, {$setOnInsert: {a: 9}})
//= {nModified: 0, n: 1}
updateMany({}, {$inc: {n: 1}})
//= {nModified: 6, n: 6} leaves {_id: 'x', n: 1}, {_id: 1, a: 1, b: {c: 1}, n: 1}, {_id: 2, a: 2, s: 'text', n: 1}, {_id: 3, a: 3.5, d: ISODate('2024-01-01T00:00:00.000Z'), n: 1}, {_id: 4, a: NumberLong(4), n: 1}, {_id: 5, a: null, n: 1}
updateMany({a: {$gt: 1}}, {$set: {big: true}})
//= {nModified: 3, n: 3} leaves {_id: 2, a: 2, s: 'text', big: true}, {_id: 3, a: 3.5, d: ISODate('2024-01-01T00:00:00.000Z'), big: true}, {_id: 4, a: NumberLong(4), big: true}
updateMany({a: {$gt: 100}}, {$set: {big: true}})
//= {nModified: 0, n: 0}

// With a pipeline.
update({_id: 1}, [{$set: {total: {$add: ['$a', '$b.c']}}}])
//= {nModified: 1, n: 1} leaves {_id: 1, a: 1, b: {c: 1}, total: 2}
update({_id: 1}, [{$unset: 'b'}, {$set: {a: {$concat: ['x', 'y']}}}])
//= {nModified: 1, n: 1} leaves {_id: 1, a: 'xy'}
update({_id: 1}, [{$replaceWith: {was: '$a'}}])
//= {nModified: 1, n: 1} leaves {_id: 1, was: 1}
updateMany({_id: {$lt: 3}}, [{$set: {m: '$$NOW'}}])
//= {nModified: 2, n: 2} leaves {_id: 1, a: 1, b: {c: 1}, m: new Date()}, {_id: 2, a: 2, s: 'text', m: new Date()}
update({_id: 1}, [{$set: {a: {$add: ['$b', 1]}}}])
//= {nModified: 0, n: 0} error 14 at 0
//: $add only supports numeric or date types, not object
update({_id: 1}, [{$match: {a: 1}}])
//= {nModified: 0, n: 0} error 72 at 0
//: $match is not allowed to be used within an update

// Replacements.
update({_id: 1}, {z: 1, y: 2})
//= {nModified: 1, n: 1} leaves {_id: 1, z: 1, y: 2}
update({_id: 1}, {})
//= {nModified: 1, n: 1} leaves {_id: 1}
update({_id: 1}, {_id: 1, a: 1, b: {c: 1}})
//= {nModified: 0, n: 1}
update({_id: 1}, {_id: 2})
//= {nModified: 0, n: 0} error 66 at 0
//: After applying the update, the (immutable) field '_id' was found to have been altered to _id: 2
updateMany({_id: 1}, {z: 1})
//= unsharded: {nModified: 0, n: 0} error 9 at 0
//= range, hashed: {nModified: 0, n: 0} error 72 at 0
//: multi update is not supported for replacement-style update

// Upserts.
update({_id: 9}, {$set: {a: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, a: 1}
update({_id: 9, k: 7, m: {$gt: 1}}, {$inc: {a: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, k: 7, a: 1}
update({_id: 9, 'k.l': 7}, {$setOnInsert: {a: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, k: {l: 7}, a: 1}
update({_id: 9, $and: [{k: 1}, {l: {$eq: 2}}]}, {$set: {a: 1}}, {upsert: true})
//= unsharded: {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, k: 1, l: 2, a: 1}
//= range, hashed: {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, l: 2, k: 1, a: 1}
update({_id: 9}, {a: 1}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, a: 1}
update({_id: 9}, [{$set: {a: 1}}], {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, a: 1}
unsharded: update({k: 3}, {$set: {a: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: ObjectId()}]} leaves {_id: ObjectId(), k: 3, a: 1}
updateMany({_id: 9}, {$set: {a: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, a: 1}

// Refused.
update({_id: 1}, {$foo: {a: 1}})
//= {nModified: 0, n: 0} error 9 at 0
//: Unknown modifier: $foo. Expected a valid update modifier or pipeline-style update specified as an array
update({_id: 1}, {$set: {a: 1}, b: 1})
//= unsharded: {nModified: 0, n: 0} error 9 at 0
//= range, hashed: {nModified: 0, n: 0} error 12 at 0
//: Unknown modifier: b. Expected a valid update modifier or pipeline-style update specified as an array
update({_id: 1}, {$set: {a: 1}, $inc: {a: 1}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'a' would create a conflict at 'a'
update({_id: 1}, {$set: {a: 1, 'a.b': 1}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'a.b' would create a conflict at 'a'
update({_id: 1}, {$set: {_id: 2}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$unset: {_id: 1}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 1}, {$set: 1})
//= {nModified: 0, n: 0} error 9 at 0
//: Modifiers operate on fields but we found type int instead. For example: {$mod: {<field>: ...}} not {$set: 1}
update({_id: 1}, {$set: {'a..b': 1}})
//= {nModified: 0, n: 0} error 56 at 0
//: The update path 'a..b' contains an empty field name, which is not allowed.
update({_id: 1}, {$set: {'': 1}})
//= {nModified: 0, n: 0} error 56 at 0
//: An empty update path is not valid.
update({_id: 1}, {$inc: {a: 'x'}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot increment with non-numeric argument: {a: "x"}
update({_id: 1}, {$rename: {a: 'a'}})
//= {nModified: 0, n: 0} error 2 at 0
//: The source and target field for $rename must differ: a: "a"
update({_id: 1}, {$rename: {a: 'a.b'}})
//= {nModified: 0, n: 0} error 2 at 0
//: The source and target field for $rename must not be on the same path: a: "a.b"
update({_id: 1}, {$rename: {a: 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: The 'to' field for $rename must be a string: a: 1
update({_id: 1}, {$bit: {a: {foo: 1}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The $bit modifier only supports 'and', 'or', and 'xor', not 'foo' which is an unknown operator: {foo: 1}
update({_id: 1}, {$currentDate: {a: 'x'}})
//= {nModified: 0, n: 0} error 2 at 0
//: string is not valid type for $currentDate. Please use a boolean ('true') or a $type expression ({$type: 'timestamp/date'}).
update({_id: 1}, {$set: {a: 1}}, {arrayFilters: [{x: 1}]})
//= {nModified: 0, n: 0} error 9 at 0
//: The array filter for identifier 'x' was not used in the update { $set: { a: 1 } }
update({_id: 1, a: {$foo: 1}}, {$set: {a: 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: unknown operator: $foo
update({_id: 9}, {$set: {_id: 8}}, {upsert: true})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'

remove({_id: 1})
//= {n: 1} without 1
remove({a: {$gt: 1}})
//= {n: 3} without 2, 3, 4
remove({})
//= {n: 6} without 'x', 1, 2, 3, 4, 5
remove({_id: 3}, 1)
//= {n: 1} without 3
remove({_id: 77})
//= {n: 0}
remove({a: {$foo: 1}})
//= {n: 0} error 2 at 0
//: unknown operator: $foo
remove({_id: 1}, 2)
//= error 9 FailedToParse
//: The limit field in delete objects must be 0 or 1. Got 2

insert({_id: 10, a: 1})
//= {n: 1} leaves {_id: 10, a: 1}
insert({_id: 10}, {_id: 11})
//= {n: 2} leaves {_id: 10}, {_id: 11}
insert({_id: 1})
//= {n: 0} error 11000 at 0
//: E11000 duplicate key error collection: DB.c index: _id_ dup key: { _id: 1 }
insert({_id: 10}, {_id: 1}, {_id: 11})
//= {n: 1} error 11000 at 1 leaves {_id: 10}
//: E11000 duplicate key error collection: DB.c index: _id_ dup key: { _id: 1 }
run({insert: 'c', documents: [{_id: 10}, {_id: 1}, {_id: 11}], ordered: false})
//= {n: 2} error 11000 at 1 leaves {_id: 10}, {_id: 11}
//: E11000 duplicate key error collection: DB.c index: _id_ dup key: { _id: 1 }
insert({_id: [1]})
//= unsharded: {n: 0} error 53 at 0
//= range, hashed: {n: 0} error 61 at 0
//: The '_id' value cannot be of type array
insert({_id: /a/})
//= {n: 0} error 53 at 0
//: The '_id' value cannot be of type regex
insert({a: 1, _id: 12})
//= {n: 1} leaves {_id: 12, a: 1}
run({insert: 'c', documents: []})
//= error 16 InvalidLength
//: Write batch sizes must be between 1 and 100000. Got 0 operations.
run({insert: 'c', documents: 1})
//= error 14 TypeMismatch
//: BSON field 'insert.documents' is the wrong type 'int', expected type 'array'

findAndModify({query: {_id: 1}, update: {$inc: {a: 1}}})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 1, a: 1, b: {c: 1}}} leaves {_id: 1, a: 2, b: {c: 1}}
findAndModify({query: {_id: 1}, update: {$inc: {a: 1}}, new: true})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 1, a: 2, b: {c: 1}}} leaves {_id: 1, a: 2, b: {c: 1}}
findAndModify({query: {_id: 1}, update: {$inc: {a: 1}}, new: true, fields: {a: 1}})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 1, a: 2}} leaves {_id: 1, a: 2, b: {c: 1}}
findAndModify({query: {_id: 1}, remove: true})
//= {lastErrorObject: {n: 1}, value: {_id: 1, a: 1, b: {c: 1}}} without 1
findAndModify({query: {_id: 99}, remove: true})
//= {lastErrorObject: {n: 0}, value: null}
findAndModify({query: {_id: 99}, update: {$set: {a: 1}}})
//= {lastErrorObject: {n: 0, updatedExisting: false}, value: null}
findAndModify({query: {_id: 99}, update: {$set: {a: 1}}, upsert: true})
//= {lastErrorObject: {n: 1, updatedExisting: false, upserted: 99}, value: null} leaves {_id: 99, a: 1}
findAndModify({query: {_id: 99}, update: {$set: {a: 1}}, upsert: true, new: true})
//= {lastErrorObject: {n: 1, updatedExisting: false, upserted: 99}, value: {_id: 99, a: 1}} leaves {_id: 99, a: 1}
findAndModify({query: {_id: 1}, update: {z: 1}, new: true})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 1, z: 1}} leaves {_id: 1, z: 1}
findAndModify({query: {_id: 1}, update: [{$set: {z: '$a'}}], new: true})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 1, a: 1, b: {c: 1}, z: 1}} leaves {_id: 1, a: 1, b: {c: 1}, z: 1}
findAndModify({query: {_id: 1}, update: {z: 1}, remove: true})
//= error 9 FailedToParse
//: Cannot specify both an update and remove=true
findAndModify({query: {_id: 1}})
//= error 9 FailedToParse
//: Either an update or remove=true must be specified
findAndModify({query: {_id: 1}, remove: true, new: true})
//= error 9 FailedToParse
//: Cannot specify both new=true and remove=true; 'remove' always returns the deleted document
findAndModify({query: {_id: 1}, update: {$foo: 1}})
//= error 9 FailedToParse
//: Unknown modifier: $foo. Expected a valid update modifier or pipeline-style update specified as an array
unsharded: findAndModify({query: {a: {$gt: 0}}, sort: {a: -1}, update: {$set: {first: true}}})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 4, a: NumberLong(4)}} leaves {_id: 4, a: NumberLong(4), first: true}

all(insert({_id: 20, a: 1}), update({_id: 20}, {$inc: {a: 1}}), find({_id: 20}), remove({_id: 20}))
//= {n: 1}; {nModified: 1, n: 1}; [{_id: 20, a: 2}]; {n: 1}

// Routers give documents their _id.
insert({a: 1})
//= {n: 1} leaves {_id: ObjectId(), a: 1}
insert({a: 1}, {a: 2})
//= {n: 2} leaves {_id: ObjectId(), a: 1}, {_id: ObjectId(), a: 2}
updateMany({}, {$set: {'a.0': 1}, $unset: {a: 1}})
//= {nModified: 0, n: 0} error 40 at 0
//: Updating the path 'a' would create a conflict at 'a'
updateMany({}, {$pop: {a: 0}})
//= {nModified: 0, n: 0} error 9 at 0
//: $pop expects 1 or -1, found: 0

// Two shards refuse a statement, each for a reason of its own.
documents({_id: 1, x: true}, {_id: 2, a: 2})
on('range')
updateMany({}, {$mul: {x: -1}, $push: {a: 1}})
//= {nModified: 0, n: 0} error 65 at 0 because of 14, 2
//:  :: and :: The field 'a' must be an array but is of type int in document {_id: 2}Cannot apply $mul to a value of non-numeric type. {_id: 1} has the field 'x' of non-numeric type bool

// Each statement of a batch sees the results of the earlier ones, however its filter spells their values.
documents({_id: 1, k: 1})
on('unsharded')
run({update: 'c', updates: [{q: {_id: 2}, u: {$set: {k: 2}}, upsert: true}, {q: {_id: 3}, u: {$set: {k: 3}}, upsert: true}, {q: {_id: Double(3)}, u: {$inc: {k: 1}}, upsert: true}, {q: {_id: 4}, u: {$set: {k: 7}}, upsert: true}, {q: {k: 7}, u: {$inc: {k: 1}}}]})
//= {nModified: 2, n: 5, upserted: [{index: 0, _id: 2}, {index: 1, _id: 3}, {index: 3, _id: 4}]} leaves {_id: 2, k: 2}, {_id: 3, k: 4}, {_id: 4, k: 8}
run({update: 'c', updates: [{q: {k: 1}, u: {$set: {k: [5, 6]}}}, {q: {k: 6}, u: {$set: {found: true}}}]})
//= {nModified: 2, n: 2} leaves {_id: 1, k: [5, 6], found: true}
run({update: 'c', updates: [{q: {k: 1}, u: {$unset: {k: 1}}}, {q: {k: 9}, u: {$set: {wrong: true}}}, {q: {k: null}, u: {$set: {found: true}}}]})
//= {nModified: 2, n: 2} leaves {_id: 1, found: true}
run({update: 'c', updates: [{q: {k: 1}, u: {$set: {k: 'a'}}}, {q: {k: 'b'}, u: {$set: {wrong: true}}}, {q: {k: 'A'}, u: {$set: {found: true}}, collation: {locale: 'en', strength: 2}}]})
//= {nModified: 2, n: 2} leaves {_id: 1, k: 'a', found: true}
run({update: 'c', updates: [{q: {k: 1}, u: {$set: {k: {a: 1}, t: 1}}}, {q: {'k.a': 2, t: 1}, u: {$set: {wrong: true}}}, {q: {t: NumberLong(1), k: {a: 1}}, u: {$set: {found: true}}}]})
//= {nModified: 2, n: 2} leaves {_id: 1, k: {a: 1}, t: 1, found: true}
