// Sorts by parallel arrays and by ambiguous paths in writes and accumulators.

documents({_id: 0, a: [{x: [1, 2], y: [1, 2]}], x: [1, 2], y: [1, 2], p: [{b: [{0: 1}]}, {b: [0]}]}, {_id: 1, a: [{x: 5, y: 5}], x: 5, y: 5, p: [{b: [5]}]})

findAndModify({query: {}, sort: {'a.x': 1, 'a.y': 1}, remove: true})
//= error 2 BadValue
//: Plan executor error during findAndModify :: caused by :: cannot sort with keys that are parallel arrays
findAndModify({query: {}, sort: {x: 1, y: 1}, update: {$set: {z: 1}}})
//= error 2 BadValue
//: Plan executor error during findAndModify :: caused by :: cannot sort with keys that are parallel arrays
findAndModify({query: {}, sort: {'p.b.0': 1}, remove: true})
//= error 16746 Location16746
//: Plan executor error during findAndModify :: caused by :: Ambiguous field name found in array (do not use numeric field names in embedded elements in an array), field: '0' for array: { 0: { 0: 1 } }
unsharded: findAndModify({query: {_id: 0}, sort: {x: 1, y: 1}, remove: true, fields: {_id: 1}})
//= {lastErrorObject: {n: 1}, value: {_id: 0}} without 0
aggregate([{$group: {_id: 0, t: {$top: {sortBy: {'a.x': 1, 'a.y': 1}, output: '$_id'}}}}])
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: cannot sort with keys that are parallel arrays
aggregate([{$group: {_id: 0, t: {$bottomN: {n: 1, sortBy: {x: 1, y: 1}, output: '$_id'}}}}])
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: cannot sort with keys that are parallel arrays
aggregate([{$group: {_id: 0, t: {$top: {sortBy: {'p.b.0': 1}, output: '$_id'}}}}])
//= [{_id: 0, t: 0}]
