// Updates whose result is equal to the old document, and replacements whose _id is equal to the old one but has another type.
documents({_id: 1, a: 1, l: [1, null], e: [], nan: NaN}, {_id: 2, a: 2}, {_id: 3}, {_id: {k: 4}, a: 4})

update({_id: 2}, {a: 2})
//= {nModified: 1, n: 1}
update({_id: 2}, {_id: 2, a: 2})
//= {nModified: 0, n: 1}
update({_id: 2}, {a: 2, _id: 2})
//= {nModified: 1, n: 1}
update({a: 2}, {a: 2})
//= {nModified: 1, n: 1}
update({_id: 3}, {})
//= {nModified: 0, n: 1}
update({_id: 2}, [{$set: {a: 2}}])
//= {nModified: 0, n: 1}
update({_id: 2}, [{$replaceWith: {a: 2}}])
//= {nModified: 1, n: 1}
update({_id: 3}, [{$unset: '_id'}])
//= {nModified: 0, n: 1}
updateMany({}, [{$project: {_id: 0}}])
//= {nModified: 3, n: 4}
update({_id: 1}, {$push: {l: {$each: [3], $slice: 2}}})
//= {nModified: 1, n: 1}
update({_id: 1}, {$push: {l: {$each: [], $slice: 2}}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$push: {l: {$each: [], $sort: -1}}})
//= {nModified: 1, n: 1}
update({_id: 1}, {$push: {e: {$each: [], $sort: -1}}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$unset: {'l.1': 1}})
//= {nModified: 1, n: 1}
update({_id: 1}, {$unset: {'l.2': 1}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$mul: {nan: 2}})
//= {nModified: 1, n: 1}
update({_id: 1}, {$set: {nan: NaN}})
//= {nModified: 0, n: 1}

// MongoDB takes another type for a change of a ranged shard key.
on('unsharded', 'hashed')
update({_id: 2}, {_id: NumberLong(2), a: 5})
//= {nModified: 1, n: 1} leaves {_id: NumberLong(2), a: 5} without 2
update({a: 2}, {a: 5, _id: NumberDecimal('2.0')})
//= {nModified: 1, n: 1} leaves {_id: NumberDecimal('2.0'), a: 5} without 2
update({_id: {k: 4}}, {_id: {k: Double(4)}, a: 5})
//= {nModified: 1, n: 1} leaves {_id: {k: Double(4)}, a: 5} without {k: 4}
update({_id: 2}, [{$set: {_id: {$toLong: '$_id'}}}])
//= {nModified: 1, n: 1} leaves {_id: NumberLong(2), a: 2} without 2
update({_id: 2}, {$set: {_id: NumberLong(2)}})
//= {nModified: 0, n: 0} error 66 at 0
//: Performing an update on the path '_id' would modify the immutable field '_id'
update({_id: 9}, {_id: Double(9)}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: Double(9)}]} leaves {_id: Double(9)}
findAndModify({query: {_id: 2}, update: {_id: Double(2), a: 5}, new: true})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: Double(2), a: 5}} leaves {_id: Double(2), a: 5} without 2
all(update({_id: 2}, {_id: Double(2), a: 5}), find({_id: 2}), insert({_id: 2}), remove({_id: NumberLong(2)}))
//= {nModified: 1, n: 1}; [{_id: Double(2), a: 5}]; {n: 0} error 11000 at 0; {n: 1} without 2
aggregate([{$set: {_id: {$cond: [{$isNumber: '$_id'}, {$toLong: '$_id'}, {k: Double(4)}]}}}, {$sort: {a: 1}}, {$merge: {into: 'c', whenMatched: 'replace'}}])
//= [] leaves {_id: NumberLong(1), a: 1, l: [1, null], e: [], nan: NaN}, {_id: NumberLong(2), a: 2}, {_id: NumberLong(3)}, {_id: {k: Double(4)}, a: 4} without 1, 2, 3, {k: 4}
aggregate([{$match: {_id: 2}}, {$set: {_id: Double(2)}}, {$merge: {into: 'c', whenMatched: [{$replaceWith: '$$new'}]}}])
//= [] leaves {_id: Double(2), a: 2} without 2
aggregate([{$match: {_id: 2}}, {$set: {_id: Double(2)}}, {$merge: {into: 'c'}}])
//= error 66 ImmutableField
//: PlanExecutor error during aggregation :: caused by :: $merge failed to update the matching document, did you attempt to modify the _id or the shard key? :: caused by :: Performing an update on the path '_id' would modify the immutable field '_id'

other('o', {_id: 2, value: 5})
all(run({mapReduce: 'c', query: {_id: 2}, map: 'function() { emit(this.a, 1) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 'o'}}), run({find: 'o'}))
//= {result: 'o'}; [{_id: Double(2), value: Double(1)}]
