// $$CLUSTER_TIME: a timestamp, the same for all documents of a command.
documents({_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5})
aggregate([{$group: {_id: '$$CLUSTER_TIME', n: {$sum: 1}}}, {$set: {_id: {$eq: ['$_id', '$$CLUSTER_TIME']}}}])
//= [{_id: true, n: 5}]
find({$expr: {$gt: ['$$CLUSTER_TIME', '$$t']}}, {let: {t: Timestamp(1700000000, 1)}})
//= [{_id: 1}, {_id: 2}, {_id: 3}, {_id: 4}, {_id: 5}]
updateMany({}, [{$set: {t: {$type: '$$CLUSTER_TIME'}}}])
//= {nModified: 5, n: 5} leaves {_id: 1, t: 'timestamp'}, {_id: 2, t: 'timestamp'}, {_id: 3, t: 'timestamp'}, {_id: 4, t: 'timestamp'}, {_id: 5, t: 'timestamp'}
findAndModify({query: {_id: 2}, update: [{$set: {t: {$type: '$$CLUSTER_TIME'}}}]})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 2}} leaves {_id: 2, t: 'timestamp'}
aggregate([{$match: {_id: 1}}, {$lookup: {from: 'c', as: 'j', pipeline: [{$limit: 1}, {$project: {_id: {$type: '$$CLUSTER_TIME'}}}]}}])
//= [{_id: 1, j: [{_id: 'timestamp'}]}]
expression({$let: {vars: {CLUSTER_TIME: 1}, in: 1}})
//= error 9 FailedToParse
//: Invalid $project :: caused by :: 'CLUSTER_TIME' starts with an invalid character for a user variable name

// The constants of an update statement
run({update: 'c', updates: [{q: {_id: 2}, u: [{$set: {v: '$$x', w: '$$y.z'}}], c: {x: '$_id', y: {z: [1]}}}]})
//= {nModified: 1, n: 1} leaves {_id: 2, v: '$_id', w: [1]}
run({update: 'c', updates: [{q: {}, u: [{$set: {v: '$$x'}}], c: {x: 1}, multi: true}]})
//= {nModified: 5, n: 5} leaves {_id: 1, v: 1}, {_id: 2, v: 1}, {_id: 3, v: 1}, {_id: 4, v: 1}, {_id: 5, v: 1}
run({update: 'c', updates: [{q: {k: 1}, u: [{$replaceWith: {_id: '$$x'}}], c: {x: 9}, upsert: true}]})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9}
run({update: 'c', updates: [{q: {k: 1}, u: [{$set: {v: '$$x'}}], c: {x: 9}}]})
//= {nModified: 0, n: 0}
run({update: 'c', updates: [{q: {_id: 2}, u: {$set: {v: 1}}, c: {x: 1}}]})
//= {nModified: 0, n: 0} error 51198 at 0
//: Constant values may only be specified for pipeline updates
run({update: 'c', updates: [{q: {_id: 2}, u: {v: 1}, c: {}}]})
//= {nModified: 0, n: 0} error 51198 at 0
//: Constant values may only be specified for pipeline updates
run({update: 'c', updates: [{q: {_id: 2}, u: [{$set: {v: ['$$x', '$$y']}}], c: {x: 1}}], let: {x: 2, y: 3}})
//= {nModified: 1, n: 1} leaves {_id: 2, v: [1, 3]}
