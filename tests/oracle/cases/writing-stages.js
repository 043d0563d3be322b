// $merge and $out: into an unsharded collection, and into the collection itself in all its forms.
documents({_id: 1, v: 1, g: 'a'}, {_id: 2, v: 2, g: 'b'}, {_id: 3, v: 3, g: 'a'}, {_id: 4, v: 4}, {_id: 5, v: 5})
other('t', {_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90})

all(aggregate([{$merge: 't'}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 1, old: true, g: 'a'}, {_id: 2, g: 'b', v: 2}, {_id: 3, v: 3, old: true, g: 'a'}, {_id: 4, v: 4}, {_id: 5, v: 5}, {_id: 9, v: 90}]
all(aggregate([{$merge: {into: 't'}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 1, old: true, g: 'a'}, {_id: 2, g: 'b', v: 2}, {_id: 3, v: 3, old: true, g: 'a'}, {_id: 4, v: 4}, {_id: 5, v: 5}, {_id: 9, v: 90}]
all(aggregate([{$merge: {into: 't', whenMatched: 'replace'}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 1, g: 'a'}, {_id: 2, v: 2, g: 'b'}, {_id: 3, v: 3, g: 'a'}, {_id: 4, v: 4}, {_id: 5, v: 5}, {_id: 9, v: 90}]
all(aggregate([{$merge: {into: 't', whenMatched: 'merge', whenNotMatched: 'discard'}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 1, old: true, g: 'a'}, {_id: 3, v: 3, old: true, g: 'a'}, {_id: 9, v: 90}]
all(aggregate([{$merge: {into: 't', whenMatched: 'keepExisting'}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 10, old: true}, {_id: 2, g: 'b', v: 2}, {_id: 3, v: 30, old: true}, {_id: 4, v: 4}, {_id: 5, v: 5}, {_id: 9, v: 90}]
all(aggregate([{$merge: {into: 't', whenMatched: 'keepExisting', whenNotMatched: 'discard'}}]), run({find: 't', sort: {_id: 1}}))
//= error 51181 Location51181; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: Combination of $merge modes 'whenMatched: keepExisting' and 'whenNotMatched: discard' is not supported
all(aggregate([{$match: {_id: {$in: [1, 2]}}}, {$merge: {into: 't', whenMatched: 'fail'}}]), run({count: 't', query: {_id: 1, v: 10}}))
//= error 11000 DuplicateKey; {n: 1}
//: PlanExecutor error during aggregation :: caused by :: $merge with whenMatched: fail found an existing document with the same values for the 'on' fields :: caused by :: E11000 duplicate key error collection: DB.t index: _id_ dup key: { _id: 1 }
all(aggregate([{$match: {_id: 2}}, {$merge: {into: 't', whenMatched: 'fail'}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 10, old: true}, {_id: 2, v: 2, g: 'b'}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
all(aggregate([{$match: {_id: 1}}, {$merge: {into: 't', whenMatched: 'fail', whenNotMatched: 'discard'}}]), run({find: 't', sort: {_id: 1}}))
//= error 51181 Location51181; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: Combination of $merge modes 'whenMatched: fail' and 'whenNotMatched: discard' is not supported
all(aggregate([{$match: {_id: 2}}, {$merge: {into: 't', whenMatched: 'merge', whenNotMatched: 'fail'}}]), run({find: 't', sort: {_id: 1}}))
//= error 13113 MergeStageNoMatchingDocument; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: PlanExecutor error during aggregation :: caused by :: $merge could not find a matching document in the target collection for at least one document in the source collection
all(aggregate([{$match: {_id: 2}}, {$merge: {into: 't', whenMatched: 'replace', whenNotMatched: 'fail'}}]), run({find: 't', sort: {_id: 1}}))
//= error 13113 MergeStageNoMatchingDocument; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: PlanExecutor error during aggregation :: caused by :: $merge could not find a matching document in the target collection for at least one document in the source collection
all(aggregate([{$match: {_id: 1}}, {$merge: {into: 't', whenMatched: 'replace', whenNotMatched: 'fail'}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 1, g: 'a'}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
all(aggregate([{$match: {_id: 2}}, {$merge: {into: 't', whenMatched: 'keepExisting', whenNotMatched: 'fail'}}]), run({find: 't', sort: {_id: 1}}))
//= error 51181 Location51181; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: Combination of $merge modes 'whenMatched: keepExisting' and 'whenNotMatched: fail' is not supported
all(aggregate([{$match: {_id: 1}}, {$merge: {into: 't', whenMatched: 'replace', whenNotMatched: 'discard'}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 1, g: 'a'}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
all(aggregate([{$merge: {into: 't', whenMatched: [{$set: {sum: {$add: ['$v', '$$new.v']}}}]}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 10, old: true, sum: 11}, {_id: 2, v: 2, g: 'b'}, {_id: 3, v: 30, old: true, sum: 33}, {_id: 4, v: 4}, {_id: 5, v: 5}, {_id: 9, v: 90}]
all(aggregate([{$merge: {into: 't', let: {n: '$v', m: '$nothing'}, whenMatched: [{$set: {n: '$$n', m: '$$m'}}], whenNotMatched: 'discard'}}]), run({find: 't', sort: {_id: 1}}))
//= error 17276 Location17276; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: PlanExecutor error during aggregation :: caused by :: Invalid $set :: caused by :: Use of undefined variable: m
all(aggregate([{$merge: {into: 't', let: {n: '$v'}, whenMatched: [{$set: {n: '$$new'}}]}}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 10, old: true, n: {_id: 1, v: 1, g: 'a'}}, {_id: 2, v: 2, g: 'b'}, {_id: 3, v: 30, old: true, n: {_id: 3, v: 3, g: 'a'}}, {_id: 4, v: 4}, {_id: 5, v: 5}, {_id: 9, v: 90}]
all(aggregate([{$match: {_id: 2}}, {$merge: {into: 't', whenMatched: [{$set: {n: 1}}], whenNotMatched: 'fail'}}]), run({find: 't', sort: {_id: 1}}))
//= error 13113 MergeStageNoMatchingDocument; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: PlanExecutor error during aggregation :: caused by :: $merge could not find a matching document in the target collection for at least one document in the source collection
all(aggregate([{$group: {_id: '$g', n: {$sum: '$v'}}}, {$merge: {into: 't'}}]), run({find: 't', sort: {_id: 1}}))
//= error 51132 Location51132; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: PlanExecutor error during aggregation :: caused by :: $merge write error: 'on' field '_id' cannot be missing, null, undefined or an array
all(aggregate([{$project: {_id: 0, v: 1}}, {$limit: 1}, {$merge: {into: 't'}}]), run({count: 't'}))
//= []; {n: 4}
all(aggregate([{$match: {_id: 77}}, {$merge: {into: 't'}}]), run({count: 't'}))
//= []; {n: 3}
aggregate([{$set: {w: 1}}, {$merge: 'c'}])
//= [] leaves {_id: 1, v: 1, g: 'a', w: 1}, {_id: 2, v: 2, g: 'b', w: 1}, {_id: 3, v: 3, g: 'a', w: 1}, {_id: 4, v: 4, w: 1}, {_id: 5, v: 5, w: 1}
aggregate([{$project: {w: '$v'}}, {$merge: {into: 'c', whenMatched: 'merge'}}])
//= [] leaves {_id: 1, v: 1, g: 'a', w: 1}, {_id: 2, v: 2, g: 'b', w: 2}, {_id: 3, v: 3, g: 'a', w: 3}, {_id: 4, v: 4, w: 4}, {_id: 5, v: 5, w: 5}
aggregate([{$project: {w: '$v'}}, {$merge: {into: 'c', whenMatched: 'replace'}}])
//= [] leaves {_id: 1, w: 1}, {_id: 2, w: 2}, {_id: 3, w: 3}, {_id: 4, w: 4}, {_id: 5, w: 5}
aggregate([{$project: {w: '$v'}}, {$merge: {into: 'c', on: '_id', whenMatched: [{$set: {x: '$$new.w'}}]}}])
//= [] leaves {_id: 1, v: 1, g: 'a', x: 1}, {_id: 2, v: 2, g: 'b', x: 2}, {_id: 3, v: 3, g: 'a', x: 3}, {_id: 4, v: 4, x: 4}, {_id: 5, v: 5, x: 5}
aggregate([{$match: {_id: 1}}, {$set: {_id: 6}}, {$merge: {into: 'c'}}])
//= [] leaves {_id: 6, g: 'a', v: 1}
aggregate([{$match: {_id: 1}}, {$set: {_id: 2}}, {$merge: {into: 'c', whenMatched: 'fail'}}])
//= error 11000 DuplicateKey
//: PlanExecutor error during aggregation :: caused by :: $merge with whenMatched: fail found an existing document with the same values for the 'on' fields :: caused by :: E11000 duplicate key error collection: DB.c index: _id_ dup key: { _id: 2 }
all(aggregate([{$merge: {into: 't', on: 'v'}}]))
//= error 51190 Location51190
//= plain: error 51183 Location51183
//: Cannot find index to verify that join fields will be unique
all(aggregate([{$merge: {into: 't', on: ['_id', 'v']}}]))
//= error 51190 Location51190
//= plain: error 51183 Location51183
//: Cannot find index to verify that join fields will be unique
all(aggregate([{$merge: {into: 't', on: ['_id', '_id']}}]))
//= error 31465 Location31465
//: Found a duplicate field '_id'
aggregate([{$merge: {into: 't', on: []}}])
//= error 51187 Location51187
//: If explicitly specifying $merge 'on', must include at least one field
aggregate([{$merge: {into: 't', on: 1}}])
//= error 51186 Location51186
//: $merge 'on' field  must be either a string or an array of strings, but found int
aggregate([{$merge: {into: 't', on: [1]}}])
//= error 51134 Location51134
//: $merge 'on' array elements must be strings, but found int
aggregate([{$merge: 1}])
//= error 14 TypeMismatch
//: $merge requires a string or object argument, but found int
aggregate([{$merge: {}}])
//= error 40414 IDLFailedToParse
//: BSON field '$merge.into' is missing but a required field
aggregate([{$merge: ''}])
//= error 73 InvalidNamespace
//: Invalid $merge target namespace: 'DB'
aggregate([{$merge: {into: 1}}])
//= error 51178 Location51178
//: $merge 'into' field  must be either a string or an object, but found int
aggregate([{$merge: {into: {db: 'x'}}}])
//= error 5786801 Location5786801
//: $merge 'into' field must specify a 'coll' that is not empty, null or undefined
aggregate([{$merge: {into: 't', more: 1}}])
//= error 40415 IDLUnknownField
//: BSON field '$merge.more' is an unknown field.
aggregate([{$merge: {into: 't', whenMatched: 'nope'}}])
//= error 2 BadValue
//: Enumeration value 'nope' for field 'whenMatched' is not a valid value.
aggregate([{$merge: {into: 't', whenMatched: 1}}])
//= error 51191 Location51191
//: $merge 'whenMatched' field  must be either a string or an array, but found int
aggregate([{$merge: {into: 't', whenNotMatched: 'nope'}}])
//= error 2 BadValue
//: Enumeration value 'nope' for field '$merge.whenNotMatched' is not a valid value.
aggregate([{$merge: {into: 't', whenNotMatched: 1}}])
//= error 14 TypeMismatch
//: BSON field '$merge.whenNotMatched' is the wrong type 'int', expected type 'string'
aggregate([{$merge: {into: 't', let: {a: 1}, whenMatched: 'merge'}}])
//= error 51199 Location51199
//: Cannot use 'let' variables with 'whenMatched: merge' mode
aggregate([{$merge: {into: 't', let: {new: 1}, whenMatched: []}}])
//= error 51273 Location51273
//: 'let' may not define a value for the reserved 'new' variable other than '$$ROOT'
aggregate([{$merge: {into: 't', let: 1, whenMatched: []}}])
//= error 14 TypeMismatch
//: BSON field '$merge.let' is the wrong type 'int', expected type 'object'
aggregate([{$merge: {into: 't', whenMatched: [{$match: {}}]}}])
//= error 72 InvalidOptions
//: PlanExecutor error during aggregation :: caused by :: $match is not allowed to be used within an update
aggregate([{$merge: {into: 't', whenMatched: [{$set: {a: '$$nope'}}]}}])
//= error 17276 Location17276
//: Invalid $set :: caused by :: Use of undefined variable: nope
aggregate([{$merge: 't'}, {$match: {}}])
//= error 40601 Location40601
//: $merge can only be the final stage in the pipeline
aggregate([{$facet: {a: [{$merge: 't'}]}}])
//= error 40600 Location40600
//: $merge is not allowed to be used within a $facet stage
aggregate([{$match: {_id: 3}}, {$set: {_id: [1, 2]}}, {$merge: {into: 't'}}])
//= error 51185 Location51185
//: PlanExecutor error during aggregation :: caused by :: $merge write error: 'on' field '_id' is an array

all(aggregate([{$out: 't'}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: 1, v: 1, g: 'a'}, {_id: 2, v: 2, g: 'b'}, {_id: 3, v: 3, g: 'a'}, {_id: 4, v: 4}, {_id: 5, v: 5}]
all(aggregate([{$match: {_id: 77}}, {$out: 't'}]), run({find: 't', sort: {_id: 1}}))
//= []; []
all(aggregate([{$group: {_id: '$g', n: {$sum: '$v'}}}, {$out: 't'}]), run({find: 't', sort: {_id: 1}}))
//= []; [{_id: null, n: 9}, {_id: 'a', n: 4}, {_id: 'b', n: 2}]
all(aggregate([{$match: {_id: {$lt: 3}}}, {$set: {_id: 1}}, {$out: 't'}]), run({find: 't', sort: {_id: 1}}))
//= error 11000 DuplicateKey; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: PlanExecutor error during aggregation :: caused by :: E11000 duplicate key error collection: DB.tmp.agg_out.8b3c8649-3bca-40ef-bba7-ccf5dc50192e index: _id_ dup key: { _id: 1 }
all(aggregate([{$set: {x: {$divide: [1, {$subtract: ['$_id', 3]}]}}}, {$out: 't'}]), run({find: 't', sort: {_id: 1}}))
//= error 2 BadValue; [{_id: 1, v: 10, old: true}, {_id: 3, v: 30, old: true}, {_id: 9, v: 90}]
//: PlanExecutor error during aggregation :: caused by :: can't $divide by zero
all(aggregate([{$out: 'fresh'}]), run({find: 'fresh', sort: {_id: 1}}), run({drop: 'fresh'}))
//= []; [{_id: 1, v: 1, g: 'a'}, {_id: 2, v: 2, g: 'b'}, {_id: 3, v: 3, g: 'a'}, {_id: 4, v: 4}, {_id: 5, v: 5}]; {}
aggregate([{$match: {_id: 1}}, {$out: 'c'}])
//= unsharded: [] without 2, 3, 4, 5
//= range, hashed: error 28769 NamespaceCannotBeSharded
//: DB.c cannot be sharded: $out to a sharded collection is not allowed
aggregate([{$out: 1}])
//= error 16990 Location16990
//: $out only supports a string or object argument, but found int
aggregate([{$out: {}}])
//= error 40414 IDLFailedToParse
//: BSON field '$out.coll' is missing but a required field
aggregate([{$out: ''}])
//= error 73 InvalidNamespace
//: Invalid $out target namespace, DB
aggregate([{$out: {db: 'x'}}])
//= error 40414 IDLFailedToParse
//: BSON field '$out.coll' is missing but a required field
aggregate([{$out: {coll: 'x'}}])
//= error 40414 IDLFailedToParse
//: BSON field '$out.db' is missing but a required field
aggregate([{$out: {db: 'x', coll: 'y', more: 1}}])
//= error 40415 IDLUnknownField
//: BSON field '$out.more' is an unknown field.
aggregate([{$out: 't'}, {$match: {}}])
//= error 40601 Location40601
//: $out can only be the final stage in the pipeline
aggregate([{$out: 'system.x'}])
//= error 17385 Location17385
//: Can't $out to special collection: system.x
aggregate([{$out: {db: 'admin', coll: 'x'}}])
//= error 31321 Location31321
//: Can't $out to internal database: admin
aggregate([{$out: {db: 'config', coll: 'x'}}])
//= error 31321 Location31321
//: Can't $out to internal database: config
