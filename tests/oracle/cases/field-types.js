// Fields of commands with values that they cannot have.

documents({_id: 1, t: 1})
on('unsharded', 'range')
update({}, {$set: {x: 1}}, {upsert: 1})
//= error 14 TypeMismatch
//: BSON field 'update.updates.upsert' is the wrong type 'int', expected type 'bool'
run({update: 'c', updates: [{q: {}, u: {$set: {x: 1}}, multi: 1}]})
//= error 14 TypeMismatch
//: BSON field 'update.updates.multi' is the wrong type 'int', expected type 'bool'
update({}, {$set: {x: 1}}, {upsert: null})
//= {nModified: 1, n: 1} leaves {_id: 1, t: 1, x: 1}
update({}, {$set: {x: 1}}, {upsert: 'x'})
//= error 14 TypeMismatch
//: BSON field 'update.updates.upsert' is the wrong type 'string', expected type 'bool'
update(null, {$set: {x: 1}})
//= error 40414 IDLFailedToParse
//: BSON field 'update.updates.q' is missing but a required field
update({}, null)
//= error 9 FailedToParse
//: Update argument must be either an object or an array
update({}, 5)
//= error 9 FailedToParse
//: Update argument must be either an object or an array
run({update: 'c', updates: [{q: {}, u: {$set: {x: 1}}, bad: 1}]})
//= error 40415 IDLUnknownField
//: BSON field 'update.updates.bad' is an unknown field.
update({}, {$set: {x: 1}}, {arrayFilters: 5})
//= error 14 TypeMismatch
//: BSON field 'update.updates.arrayFilters' is the wrong type 'int', expected type 'array'
run({update: 'c', updates: [{q: {}, u: {$set: {x: 1}}, hint: 5}]})
//= error 9 FailedToParse
//: Hint must be a string or an object
run({update: 'c', updates: [{q: {}, u: {$set: {x: 1}}, collation: 5}]})
//= error 14 TypeMismatch
//: BSON field 'update.updates.collation' is the wrong type 'int', expected type 'object'
find({})
//= [{_id: 1, t: 1}]
find(5)
//= error 14 TypeMismatch
//: Expected field filterto be of type object
find({}, {projection: null})
//= error 14 TypeMismatch
//: Expected field projectionto be of type object
find({}, {projection: 5})
//= error 14 TypeMismatch
//: Expected field projectionto be of type object
find({}, {sort: null})
//= error 14 TypeMismatch
//: Expected field sortto be of type object
find({}, {limit: null})
//= [{_id: 1, t: 1}]
find({}, {limit: 'x'})
//= error 14 TypeMismatch
//: BSON field 'FindCommandRequest.limit' is the wrong type 'string', expected types '[double, int, decimal, long']
find({}, {skip: 'x'})
//= error 14 TypeMismatch
//: BSON field 'FindCommandRequest.skip' is the wrong type 'string', expected types '[double, int, decimal, long']
find({}, {batchSize: 'x'})
//= error 14 TypeMismatch
//: BSON field 'FindCommandRequest.batchSize' is the wrong type 'string', expected types '[double, int, decimal, long']
find({}, {singleBatch: 1})
//= error 14 TypeMismatch
//: Field 'singleBatch' should be a boolean value, but found: int
find({}, {singleBatch: null})
//= error 14 TypeMismatch
//: Field 'singleBatch' should be a boolean value, but found: null
find({}, {hint: 5})
//= error 9 FailedToParse
//: Hint must be a string or an object
find({}, {x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'FindCommandRequest.x' is an unknown field.
find({}, {comment: {a: 1}})
//= [{_id: 1, t: 1}]
find({}, {let: 5})
//= error 14 TypeMismatch
//: BSON field 'FindCommandRequest.let' is the wrong type 'int', expected type 'object'
find({}, {maxTimeMS: 'x'})
//= error 2 BadValue
//= plain: error 14 TypeMismatch
//: maxTimeMS must be a number
find({}, {maxTimeMS: -1})
//= error 2 BadValue
//: -1 value for maxTimeMS is out of range [0, 2147483647]
find({}, {maxTimeMS: 1.5})
//= error 2 BadValue
//: maxTimeMS has non-integral value
find({}, {maxTimeMS: null})
//= error 2 BadValue
//: maxTimeMS must be a number
find({}, {maxTimeMS: 1000000000000})
//= error 2 BadValue
//: 1000000000000 value for maxTimeMS is out of range [0, 2147483647]
find({}, {allowDiskUse: 1})
//= error 14 TypeMismatch
//: Field 'allowDiskUse' should be a boolean value, but found: int
find({}, {collation: 5})
//= error 14 TypeMismatch
//: Expected field collationto be of type object
find({}, {readConcern: 5})
//= error 14 TypeMismatch
//: BSON field 'request.readConcern' is the wrong type 'int', expected type 'object'
find({}, {batchSize: null})
//= [{_id: 1, t: 1}]
find({}, {noCursorTimeout: 1})
//= error 14 TypeMismatch
//: Field 'noCursorTimeout' should be a boolean value, but found: int
find({}, {min: 5})
//= error 14 TypeMismatch
//: Expected field minto be of type object
find({}, {limit: Double(1.5)})
//= [{_id: 1, t: 1}]
find({}, {limit: Double(2)})
//= [{_id: 1, t: 1}]
find({}, {limit: true})
//= error 14 TypeMismatch
//: BSON field 'FindCommandRequest.limit' is the wrong type 'bool', expected types '[double, int, decimal, long']

documents({_id: 0, a: 0, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 6, a: 6, b: 0})
on('unsharded', 'range')
find({}, {limit: -1})
//= error 2 BadValue
//: BSON field 'limit' value must be >= 0, actual value '-1'
find({}, {limit: Double(-1)})
//= error 2 BadValue
//: BSON field 'limit' value must be >= 0, actual value '-1'
find({}, {limit: NumberLong('-5')})
//= error 2 BadValue
//: BSON field 'limit' value must be >= 0, actual value '-5'
find({}, {skip: -1})
//= error 2 BadValue
//: BSON field 'skip' value must be >= 0, actual value '-1'
find({}, {skip: Double(-1)})
//= error 2 BadValue
//: BSON field 'skip' value must be >= 0, actual value '-1'
find({}, {skip: NumberLong('-5')})
//= error 2 BadValue
//: BSON field 'skip' value must be >= 0, actual value '-5'
find({}, {batchSize: -1})
//= error 2 BadValue
//: BSON field 'batchSize' value must be >= 0, actual value '-1'
find({}, {batchSize: Double(-1)})
//= error 2 BadValue
//: BSON field 'batchSize' value must be >= 0, actual value '-1'
find({}, {batchSize: NumberLong('-5')})
//= error 2 BadValue
//: BSON field 'batchSize' value must be >= 0, actual value '-5'
run({count: 'c', limit: -2})
//= {n: 2}
run({count: 'c', skip: -1})
//= error 2 BadValue
//: BSON field 'skip' value must be >= 0, actual value '-1'
run({count: 'c', limit: 'x'})
//= error 2 BadValue
//: limit value is not a valid number
run({count: 'c', query: 5})
//= error 14 TypeMismatch
//: BSON field 'count.query' is the wrong type 'int', expected type 'object'
run({count: 'c', query: null})
//= {n: 7}
aggregate([])
//= [{_id: 0, a: 0, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 6, a: 6, b: 0}]
run({aggregate: 'c', pipeline: []})
//= error 9 FailedToParse
//: The 'cursor' option is required, except for aggregate with the explain argument
run({aggregate: 'c', pipeline: 5, cursor: {}})
//= error 14 TypeMismatch
//: A pipeline must be an array of objects
run({aggregate: 'c', pipeline: [], cursor: {}, bad: 1})
//= error 40415 IDLUnknownField
//: BSON field 'aggregate.bad' is an unknown field.
aggregate([{$limit: -1}])
//= error 5107201 Location5107201
//: invalid argument to $limit stage: Expected a non-negative number in: $limit: -1
aggregate([{$limit: 0}])
//= error 15958 Location15958
//: the limit must be positive
aggregate([{$skip: -1}])
//= error 5107200 Location5107200
//: invalid argument to $skip stage: Expected a non-negative number in: $skip: -1
run({getMore: NumberLong('5'), collection: 'c'})
//= error 43 CursorNotFound
//: Cursor not found (id: 5).
run({getMore: 5, collection: 'c'})
//= error 14 TypeMismatch
//: BSON field 'getMore.getMore' is the wrong type 'int', expected type 'long'
run({getMore: Double(5), collection: 'c'})
//= error 14 TypeMismatch
//: BSON field 'getMore.getMore' is the wrong type 'double', expected type 'long'
run({getMore: NumberLong('5'), collection: 5})
//= error 14 TypeMismatch
//: BSON field 'getMore.collection' is the wrong type 'int', expected type 'string'
run({getMore: NumberLong('5')})
//= error 40414 IDLFailedToParse
//: BSON field 'getMore.collection' is missing but a required field
run({getMore: NumberLong('5'), collection: 'c', batchSize: -1})
//= error 2 BadValue
//: BSON field 'batchSize' value must be >= 0, actual value '-1'
