// Stages with unusual arguments.
documents({_id: 1, i: 2, s: 'abc', o: {x: 1}, a: [1, 2]}, {_id: 2, i: 3, s: 'x'}, {_id: 3})

aggregate([{$addFields: {}}])
//= [{_id: 1, i: 2, s: 'abc', o: {x: 1}, a: [1, 2]}, {_id: 2, i: 3, s: 'x'}, {_id: 3}]
aggregate([{$set: {}}])
//= [{_id: 1, i: 2, s: 'abc', o: {x: 1}, a: [1, 2]}, {_id: 2, i: 3, s: 'x'}, {_id: 3}]
aggregate([{$addFields: {a: 1, 'a.b': 2}}])
//= error 40176 Location40176
//: Invalid $addFields :: caused by :: specification contains two conflicting paths. Cannot specify both 'a.b' and 'a': { a: 1, a.b: 2 }
aggregate([{$addFields: {'a.b': 1, a: 2}}])
//= error 40176 Location40176
//: Invalid $addFields :: caused by :: specification contains two conflicting paths. Cannot specify both 'a' and 'a.b': { a.b: 1, a: 2 }
aggregate([{$addFields: {a: {b: 1}, 'a.b': 2}}])
//= error 40176 Location40176
//: Invalid $addFields :: caused by :: specification contains two conflicting paths. Cannot specify both 'a.b' and 'a.b': { a: { b: 1 }, a.b: 2 }
aggregate([{$addFields: {a: {}}}])
//= [{_id: 1, i: 2, s: 'abc', o: {x: 1}, a: {}}, {_id: 2, i: 3, s: 'x', a: {}}, {_id: 3, a: {}}]
aggregate([{$project: {a: 1, 'a.b': 2}}])
//= error 31249 Location31249
//: Invalid $project :: caused by :: Path collision at a.b remaining portion b
aggregate([{$project: {'a.b': 1, a: 2}}])
//= error 31250 Location31250
//: Invalid $project :: caused by :: Path collision at a
aggregate([{$unset: ['a', 'a.b']}])
//= error 31249 Location31249
//: Invalid $unset :: caused by :: Path collision at a.b remaining portion b
aggregate([{$unset: []}])
//= error 31119 Location31119
//: $unset specification must be a string or an array with at least one field
aggregate([{$sample: {size: 0}}])
//= []
aggregate([{$sample: {size: -1}}])
//= error 28747 Location28747
//: size argument to $sample must not be negative
aggregate([{$sample: {}}])
//= error 28749 Location28749
//: $sample stage must specify a size
aggregate([{$count: ''}])
//= error 40157 Location40157
//: the count field must be a non-empty string
aggregate([{$count: 'a.b'}])
//= error 40160 Location40160
//: the count field cannot contain '.'
aggregate([{$group: {_id: {a: 3, b: '$x'}}}])
//= error 17390 Location17390
//: $group does not support inclusion-style expressions
aggregate([{$group: {_id: {a: {$literal: 3}, b: '$x'}}}])
//= [{_id: {a: 3}}]
aggregate([{$group: {_id: null, a: {$max: [2]}}}])
//= error 40237 Location40237
//: The $max accumulator is a unary operator
aggregate([{$group: {_id: null, a: {$push: ['$i']}}}])
//= error 40237 Location40237
//: The $push accumulator is a unary operator
aggregate([{$group: {_id: null, a: {$mergeObjects: '$i'}}}])
//= error 5911200 Location5911200
//: PlanExecutor error during aggregation :: caused by :: $mergeObjects only supports objects
aggregate([{$group: {_id: {$switch: {branches: [{case: '$none', then: 2}]}}}}])
//= error 7158303 Location7158303
//: PlanExecutor error during aggregation :: caused by :: $switch could not find a matching branch for an input, and no default was specified.
aggregate([{$bucket: {groupBy: '$i', boundaries: [0, 1]}}])
//= error 7158303 Location7158303
//: PlanExecutor error during aggregation :: caused by :: $switch could not find a matching branch for an input, and no default was specified.
aggregate([{$sort: {_id: 1}}, {$group: {_id: MinKey()}}])
//= [{_id: MinKey()}]
run({aggregate: 'c', pipeline: Array(200).fill({$match: {}}), cursor: {}})
//= [{_id: 1, i: 2, s: 'abc', o: {x: 1}, a: [1, 2]}, {_id: 2, i: 3, s: 'x'}, {_id: 3}]
aggregate([], {cursor: {batchSize: -1}})
//= error 2 BadValue
//: BSON field 'batchSize' value must be >= 0, actual value '-1'
aggregate([], {cursor: {batchSize: 'x'}})
//= error 14 TypeMismatch
//: BSON field 'cursor.batchSize' is the wrong type 'string', expected types '[long, double, decimal, int']
aggregate([], {cursor: 1})
//= error 14 TypeMismatch
//: cursor field must be missing or an object
aggregate([{$collStats: {foo: 1}}])
//= error 40415 IDLUnknownField
//: BSON field '$collStats.foo' is an unknown field.
aggregate([{$collStats: 1}])
//= error 5447000 Location5447000
//: $collStats must take a nested object but found: $collStats: 1
aggregate([{$collStats: {count: 1}}])
//= error 14 TypeMismatch
//: BSON field '$collStats.count' is the wrong type 'int', expected type 'object'
aggregate([{$indexStats: {a: 1}}])
//= error 28803 Location28803
//: The $indexStats stage specification must be an empty object
aggregate([{$currentOp: {foo: 1}}])
//= error 73 InvalidNamespace
//: $currentOp must be run against the 'admin' database with {aggregate: 1}
run({aggregate: 1, pipeline: [{$currentOp: {foo: 1}}], cursor: {}})
//= error 73 InvalidNamespace
//: $currentOp must be run against the 'admin' database with {aggregate: 1}
unsharded: aggregate([{$listSessions: {}}])
//= error 73 InvalidNamespace
//: $listSessions may only be run against config.system.sessions
unsharded: aggregate([{$listLocalSessions: {}}])
//= error 73 InvalidNamespace
//: $listLocalSessions must be run against the database with {aggregate: 1}, not a collection
unsharded: run({aggregate: 1, pipeline: [{$listSessions: {}}], cursor: {}})
//= error 73 InvalidNamespace
//: $listSessions may only be run against config.system.sessions
unsharded: run({aggregate: 1, pipeline: [{$listLocalSessions: {users: [{user: 'ann', db: 'shop'}]}}], cursor: {}})
//= []
unsharded: run({aggregate: 1, pipeline: [{$listLocalSessions: {users: [{user: 'ann', db: 'shop'}], allUsers: true}}], cursor: {}})
//= error 12 UnsupportedFormat
//: $listLocalSessions may not specify {allUsers:true} and {users:[...]} at the same time
unsharded: run({aggregate: 1, pipeline: [{$listLocalSessions: {users: [{user: 'ann'}]}}], cursor: {}})
//= error 40414 IDLFailedToParse
//: BSON field '$listLocalSessions.users.db' is missing but a required field
unsharded: run({aggregate: 1, pipeline: [{$listLocalSessions: {users: [{user: 'ann', db: 1}]}}], cursor: {}})
//= error 14 TypeMismatch
//: BSON field '$listLocalSessions.users.db' is the wrong type 'int', expected type 'string'
unsharded: run({aggregate: 1, pipeline: [{$listLocalSessions: {users: ['ann']}}], cursor: {}})
//= error 14 TypeMismatch
//: BSON field '$listLocalSessions.users.0' is the wrong type 'string', expected type 'object'
unsharded: run({aggregate: 1, pipeline: [{$listLocalSessions: {allUsers: 1}}], cursor: {}})
//= error 14 TypeMismatch
//: BSON field '$listLocalSessions.allUsers' is the wrong type 'int', expected type 'bool'
unsharded: run({aggregate: 1, pipeline: [{$listLocalSessions: {all: true}}], cursor: {}})
//= error 40415 IDLUnknownField
//: BSON field '$listLocalSessions.all' is an unknown field.
unsharded: run({aggregate: 1, pipeline: [{$listLocalSessions: 1}], cursor: {}})
//= error 14 TypeMismatch
//: $listLocalSessions options must be specified in an object, but found: int
unsharded: aggregate([{$listSearchIndexes: {}}])
//= error 31082 SearchNotEnabled
//: Using Atlas Search Database Commands and the $listSearchIndexes aggregation stage requires additional configuration. Please connect to Atlas or an AtlasCLI local deployment to enable. For more information on how to connect, see https://dochub.mongodb.org/core/atlas-cli-deploy-local-reqs.
unsharded: aggregate([{$search: {text: {query: 'a', path: 's'}}}])
//= error 31082 SearchNotEnabled
//: Using $search and $vectorSearch aggregation stages requires additional configuration. Please connect to Atlas or an AtlasCLI local deployment to enable.For more information on how to connect, see https://dochub.mongodb.org/core/atlas-cli-deploy-local-reqs.
find({s: /^(a+)+$/})
//= []
aggregate([{$project: {v: {$regexMatch: {input: '$s', regex: /^a/}}}}])
//= [{_id: 1, v: true}, {_id: 2, v: false}, {_id: 3, v: false}]
aggregate([{$project: {a: 0, b: '$i'}}])
//= error 31310 Location31310
//: Invalid $project :: caused by :: Cannot use an expression b: "$i" in an exclusion projection
aggregate([{$project: {a: {$elemMatch: {}}}}])
//= error 168 InvalidPipelineOperator
//: Invalid $project :: caused by :: Cannot use $elemMatch in this context
aggregate([{$project: {'a.$': 1}}])
//= error 31324 Location31324
//: Invalid $project :: caused by :: Cannot use positional projection in aggregation projection
aggregate([{$project: {a: {$slice: 1}}}])
//= error 28667 Location28667
//: Invalid $project :: caused by :: Expression $slice takes at least 2 arguments, and at most 3, but 1 were passed in.
