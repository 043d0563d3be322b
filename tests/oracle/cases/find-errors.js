// Queries that are refused.
documents({_id: 1, a: 1, t: ['x', 'y']}, {_id: 2, a: 2, t: ['y']}, {_id: 5})

find({a: {$foo: 1}})
//= error 2 BadValue
//: unknown operator: $foo
find({$foo: 1})
//= error 2 BadValue
//: unknown top level operator: $foo. If you have a field name that starts with a '$' symbol, consider using $getField or $setField.
find({$and: []})
//= error 2 BadValue
//: $and argument must be a non-empty array
find({$or: 1})
//= error 2 BadValue
//: $or argument must be an array
find({$or: [1]})
//= error 2 BadValue
//: $or argument's entries must be objects
find({a: {$in: 1}})
//= error 2 BadValue
//: $in needs an array
find({a: {$in: [{$gt: 1}]}})
//= error 2 BadValue
//: cannot nest $ under $in
find({a: {$not: 1}})
//= error 2 BadValue
//: $not argument must be a regex or an object
find({a: {$not: {}}})
//= error 2 BadValue
//: $not argument must be a non-empty object
find({a: {$mod: [0, 1]}})
//= error 2 BadValue
//: divisor cannot be 0
find({a: {$mod: [2]}})
//= error 2 BadValue
//: malformed mod, not enough elements
find({a: {$size: -1}})
//= error 2 BadValue
//: Failed to parse $size. Expected a non-negative number in: $size: -1
find({a: {$size: 'x'}})
//= error 2 BadValue
//: Failed to parse $size. Expected a number in: $size: "x"
find({a: {$type: 'thing'}})
//= error 2 BadValue
//: Unknown type name alias: thing
find({a: {$type: 99}})
//= error 2 BadValue
//: Invalid numerical type code: 99
find({a: {$all: 1}})
//= error 2 BadValue
//: $all needs an array
find({a: {$elemMatch: 1}})
//= error 2 BadValue
//: $elemMatch needs an Object
find({a: {$regex: '('}})
//= error 51091 Location51091
//: Regular expression is invalid: missing closing parenthesis
find({a: {$regex: 1}})
//= error 2 BadValue
//: $regex has to be a string
find({a: {$options: 'i'}})
//= error 2 BadValue
//: $options needs a $regex
find({a: {$regex: 'a', $options: 'z'}})
//= error 51108 Location51108
//:  invalid flag in regex options: z
find({a: {$exists: 1, $gt: 0}})
//= [{_id: 1, a: 1, t: ['x', 'y']}, {_id: 2, a: 2, t: ['y']}]
find({a: {$gt: 1, b: 1}})
//= error 2 BadValue
//: unknown operator: b
find({a: {b: 1, $gt: 1}})
//= []
find({$expr: {$foo: 1}})
//= error 168 InvalidPipelineOperator
//: Unrecognized expression '$foo'
find({$expr: '$$none'})
//= error 17276 Location17276
//: Use of undefined variable: none
find({}, {projection: {a: 1, b: 0}})
//= error 31254 Location31254
//: Cannot do exclusion on field b in inclusion projection
find({}, {projection: {a: 1, 'a.b': 1}})
//= error 31249 Location31249
//: Path collision at a.b remaining portion b
find({}, {projection: {'': 1}})
//= error 40352 Location40352
//: FieldPath cannot be constructed with empty string
find({}, {projection: {'a.$': 1}})
//= [{_id: 1, a: 1}, {_id: 2, a: 2}, {_id: 5}]
find({}, {projection: {a: {$slice: 'x'}}})
//= error 28667 Location28667
//: Invalid $slice syntax. The given syntax { $slice: "x" } did not match the find() syntax because :: Location31273: $slice only supports numbers and [skip, limit] arrays :: The given syntax did not match the expression $slice syntax. :: caused by :: Expression $slice takes at least 2 arguments, and at most 3, but 1 were passed in.
find({}, {projection: {a: {$foo: 1}}})
//= error 31325 Location31325
//: Unknown expression $foo
find({}, {sort: {a: 2}})
//= error 15975 Location15975
//: $sort key ordering must be 1 (for ascending) or -1 (for descending)
find({}, {sort: {a: 'x'}})
//= error 15974 Location15974
//: Illegal key in $sort specification: a: "x"
find({}, {sort: {$a: 1}})
//= error 16410 Location16410
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$a'.
find({}, {sort: {'': 1}})
//= error 40352 Location40352
//: FieldPath cannot be constructed with empty string
find({}, {limit: -1})
//= error 2 BadValue
//: BSON field 'limit' value must be >= 0, actual value '-1'
find({}, {skip: -1})
//= error 2 BadValue
//: BSON field 'skip' value must be >= 0, actual value '-1'
find({}, {batchSize: -1})
//= error 2 BadValue
//: BSON field 'batchSize' value must be >= 0, actual value '-1'
find({}, {hint: 'none'})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: $and\nSort: {}\nProj: {}\n planner returned error :: caused by :: hint provided does not correspond to an existing index
find({}, {foo: 1})
//= error 40415 IDLUnknownField
//: BSON field 'FindCommandRequest.foo' is an unknown field.
find(1)
//= error 14 TypeMismatch
//: Expected field filterto be of type object
distinct(1)
//= error 14 TypeMismatch
//: BSON field 'distinctCommandRequest.key' is the wrong type 'int', expected type 'string'
distinct('')
//= error 40352 Location40352
//: FieldPath cannot be constructed with empty string
count({a: {$foo: 1}})
//= error 2 BadValue
//: failed on: sh1 :: caused by :: unknown operator: $foo
count({}, {skip: -1})
//= error 2 BadValue
//: BSON field 'skip' value must be >= 0, actual value '-1'
run({find: 1})
//= error 73 InvalidNamespace
//= plain: error 14 TypeMismatch
//: collection name has invalid type int
run({find: ''})
//= error 73 InvalidNamespace
//: Invalid namespace specified 'DB'
run({nothing: 1})
//= error 59 CommandNotFound
//: no such cmd: nothing
run({find: 'c', filter: {}, filter2: {}})
//= error 40415 IDLUnknownField
//: BSON field 'FindCommandRequest.filter2' is an unknown field.
find({}, {projection: {a: 0, b: '$t'}})
//= error 31310 Location31310
//: Cannot use an expression b: "$t" in an exclusion projection
find({}, {projection: {a: 0, b: {$literal: 1}}})
//= error 31252 Location31252
//: Cannot use expression other than $meta in exclusion projection
find({}, {projection: {a: 0, 't.$': 1}})
//= error 31253 Location31253
//: Cannot do inclusion on field t.$ in exclusion projection
find({}, {projection: {b: '$t', a: 0}})
//= error 31254 Location31254
//: Cannot do exclusion on field a in inclusion projection
