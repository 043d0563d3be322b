// Updates of arrays.
documents({_id: 1, a: [1, 2, 3, 2]}, {_id: 2, a: [], n: 1}, {_id: 3, a: [{k: 1, v: 5}, {k: 2, v: 6}, {k: 3, v: 7}]}, {_id: 4}, {_id: 5, a: [[1, 2], [3]]})

update({_id: 1}, {$push: {a: 4}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 2, 3, 2, 4]}
update({_id: 4}, {$push: {a: 4}})
//= {nModified: 1, n: 1} leaves {_id: 4, a: [4]}
update({_id: 2}, {$push: {n: 4}})
//= {nModified: 0, n: 0} error 2 at 0
//: The field 'n' must be an array but is of type int in document {_id: 2}
update({_id: 1}, {$push: {a: {$each: [9, 8]}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 2, 3, 2, 9, 8]}
update({_id: 1}, {$push: {a: {$each: [9, 8], $position: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 9, 8, 2, 3, 2]}
update({_id: 1}, {$push: {a: {$each: [9, 8], $position: -1}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 2, 3, 9, 8, 2]}
update({_id: 1}, {$push: {a: {$each: [9, 0], $sort: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [0, 1, 2, 2, 3, 9]}
update({_id: 1}, {$push: {a: {$each: [9], $slice: -2}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [2, 9]}
update({_id: 1}, {$push: {a: {$each: [], $slice: 2}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 2]}
update({_id: 1}, {$push: {a: {$each: [9, 0], $sort: -1, $slice: 3}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [9, 3, 2]}
update({_id: 3}, {$push: {a: {$each: [{k: 0, v: 9}], $sort: {v: -1}}}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 0, v: 9}, {k: 3, v: 7}, {k: 2, v: 6}, {k: 1, v: 5}]}
update({_id: 1}, {$push: {a: {$each: 1}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The argument to $each in $push must be an array but it was of type: int
update({_id: 1}, {$push: {a: {$each: [1], $foo: 1}}})
//= {nModified: 0, n: 0} error 2 at 0
//: Unrecognized clause in $push: $foo
update({_id: 1}, {$push: {a: {$each: [1], $sort: 2}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The $sort element value must be either 1 or -1
update({_id: 1}, {$push: {a: {$each: [1], $slice: 'x'}}})
//= {nModified: 0, n: 0} error 2 at 0
//: The value for $slice must be an integer value but was given type: string
update({_id: 1}, {$addToSet: {a: 2}})
//= {nModified: 0, n: 1}
update({_id: 1}, {$addToSet: {a: {$each: [2, 5, 5]}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 2, 3, 2, 5]}
update({_id: 3}, {$addToSet: {a: {k: 1, v: 5}}})
//= {nModified: 0, n: 1}
update({_id: 3}, {$addToSet: {a: {v: 5, k: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 1, v: 5}, {k: 2, v: 6}, {k: 3, v: 7}, {v: 5, k: 1}]}
update({_id: 2}, {$addToSet: {n: 5}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot apply $addToSet to non-array field. Field named 'n' has non-array type int
update({_id: 1}, {$pop: {a: 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 2, 3]}
update({_id: 1}, {$pop: {a: -1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [2, 3, 2]}
update({_id: 1}, {$pop: {a: 2}})
//= {nModified: 0, n: 0} error 9 at 0
//: $pop expects 1 or -1, found: 2
update({_id: 2}, {$pop: {a: 1}})
//= {nModified: 0, n: 1}
update({_id: 2}, {$pop: {n: 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Path 'n' contains an element of non-array type 'int'
update({_id: 1}, {$pull: {a: 2}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 3]}
update({_id: 1}, {$pull: {a: {$gte: 2}}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1]}
update({_id: 3}, {$pull: {a: {k: 1}}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 2, v: 6}, {k: 3, v: 7}]}
update({_id: 3}, {$pull: {a: {k: {$in: [1, 2]}, v: 6}}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 1, v: 5}, {k: 3, v: 7}]}
update({_id: 2}, {$pull: {n: 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot apply $pull to a non-array value
update({_id: 1}, {$pullAll: {a: [2, 3]}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1]}
update({_id: 1}, {$pullAll: {a: 1}})
//= {nModified: 0, n: 0} error 2 at 0
//: $pullAll requires an array argument but was given a int
update({_id: 1}, {$set: {'a.1': 'x'}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 'x', 3, 2]}
update({_id: 1}, {$set: {'a.6': 'x'}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 2, 3, 2, null, null, 'x']}
update({_id: 1}, {$unset: {'a.1': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, null, 3, 2]}
update({_id: 1}, {$set: {'a.x': 1}})
//= {nModified: 0, n: 0} error 28 at 0
//: Cannot create field 'x' in element {a: [ 1, 2, 3, 2 ]}
update({_id: 3}, {$inc: {'a.0.v': 1}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 1, v: 6}, {k: 2, v: 6}, {k: 3, v: 7}]}
update({_id: 1, a: 2}, {$set: {'a.$': 'x'}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 'x', 3, 2]}
update({_id: 3, 'a.k': 2}, {$set: {'a.$.v': 'x'}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 1, v: 5}, {k: 2, v: 'x'}, {k: 3, v: 7}]}
update({_id: 3, a: {$elemMatch: {k: 3}}}, {$inc: {'a.$.v': 1}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 1, v: 5}, {k: 2, v: 6}, {k: 3, v: 8}]}
update({_id: 1}, {$set: {'a.$': 'x'}})
//= {nModified: 0, n: 0} error 2 at 0
//: The positional operator did not find the match needed from the query.
update({_id: 1}, {$inc: {'a.$[]': 1}})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [2, 3, 4, 3]}
update({_id: 3}, {$inc: {'a.$[].v': 1}})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 1, v: 6}, {k: 2, v: 7}, {k: 3, v: 8}]}
update({_id: 5}, {$inc: {'a.$[].$[]': 1}})
//= {nModified: 1, n: 1} leaves {_id: 5, a: [[2, 3], [4]]}
update({_id: 1}, {$set: {'a.$[x]': 0}}, {arrayFilters: [{x: {$gt: 1}}]})
//= {nModified: 1, n: 1} leaves {_id: 1, a: [1, 0, 0, 0]}
update({_id: 3}, {$set: {'a.$[x].v': 0}}, {arrayFilters: [{'x.k': {$gt: 1}}]})
//= {nModified: 1, n: 1} leaves {_id: 3, a: [{k: 1, v: 5}, {k: 2, v: 0}, {k: 3, v: 0}]}
update({_id: 3}, {$set: {'a.$[x].v': 0}}, {arrayFilters: [{'y.k': 1}]})
//= {nModified: 0, n: 0} error 2 at 0
//: No array filter found for identifier 'x' in path 'a.$[x].v'
update({_id: 3}, {$set: {'a.$[x].v': 0}}, {arrayFilters: [{'x.k': 1}, {'y.k': 1}]})
//= {nModified: 0, n: 0} error 9 at 0
//: The array filter for identifier 'y' was not used in the update { $set: { a.$[x].v: 0 } }
update({_id: 3}, {$set: {'a.$[x].v': 0}})
//= {nModified: 0, n: 0} error 2 at 0
//: No array filter found for identifier 'x' in path 'a.$[x].v'
update({_id: 4}, {$set: {'a.$[]': 0}})
//= {nModified: 0, n: 0} error 2 at 0
//: The path 'a' must exist in the document in order to apply array updates.
update({_id: 2}, {$set: {'n.$[]': 0}})
//= {nModified: 0, n: 0} error 2 at 0
//: Cannot apply array updates to non-array element n: 1
updateMany({}, {$push: {a: 0}})
//= {nModified: 5, n: 5} leaves {_id: 1, a: [1, 2, 3, 2, 0]}, {_id: 2, a: [0], n: 1}, {_id: 3, a: [{k: 1, v: 5}, {k: 2, v: 6}, {k: 3, v: 7}, 0]}, {_id: 4, a: [0]}, {_id: 5, a: [[1, 2], [3], 0]}
updateMany({a: {$type: 'array'}}, {$push: {a: 0}})
//= {nModified: 4, n: 4} leaves {_id: 1, a: [1, 2, 3, 2, 0]}, {_id: 2, a: [0], n: 1}, {_id: 3, a: [{k: 1, v: 5}, {k: 2, v: 6}, {k: 3, v: 7}, 0]}, {_id: 5, a: [[1, 2], [3], 0]}
update({_id: 9, a: [1]}, {$push: {a: 2}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 9}]} leaves {_id: 9, a: [1, 2]}

// Of two faults that of the first path is told
documents({_id: 1, o: 4, i: {}, a: [1]})
update({}, {$max: {'o.x': 1}, $unset: {'b.$[e]': ''}}, {arrayFilters: [{e: 1}]})
//= {nModified: 0, n: 0} error 2 at 0
//: The path 'b' must exist in the document in order to apply array updates.
update({}, {$bit: {i: {and: 3}}, $mul: {'a.$[].x': 4}})
//= {nModified: 0, n: 0} error 28 at 0
//: Cannot create field 'x' in element {0: 1}
update({}, {$inc: {'o.x': 1, i: 1}})
//= {nModified: 0, n: 0} error 14 at 0
//: Cannot apply $inc to a value of non-numeric type. {_id: 1} has the field 'i' of non-numeric type object
update({}, {$set: {'o.x': 1, a: 2}, $unset: {'z.$[]': ''}})
//= {nModified: 0, n: 0} error 28 at 0
//: Cannot create field 'x' in element {o: 4}
