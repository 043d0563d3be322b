// Sorts by paths that lead through several arrays.

documents({_id: 1, o: [{p: [2, 9], q: 1}, {p: [3], q: 0}]}, {_id: 2, o: [{p: [5], q: 7}]}, {_id: 3, o: [{p: 4}]}, {_id: 4, o: [{p: []}, {p: 6}]},
  {_id: 5, o: [{p: [[1], 8]}]}, {_id: 6, o: {p: [1, 7]}}, {_id: 7, o: [[{p: 0}], {p: [3.5]}]}, {_id: 8, o: [{p: [[]]}]})
on('unsharded', 'range')
find({}, {sort: {'o.p': 1, _id: 1}, projection: {_id: 1}})
//= [{_id: 4}, {_id: 7}, {_id: 6}, {_id: 1}, {_id: 3}, {_id: 2}, {_id: 5}, {_id: 8}]
find({}, {sort: {'o.p': -1, _id: 1}, projection: {_id: 1}})
//= [{_id: 5}, {_id: 8}, {_id: 1}, {_id: 6}, {_id: 4}, {_id: 2}, {_id: 3}, {_id: 7}]
find({}, {sort: {'o.q': -1, 'o.p': 1, _id: 1}, projection: {_id: 1}})
//= [{_id: 2}, {_id: 1}, {_id: 4}, {_id: 7}, {_id: 6}, {_id: 3}, {_id: 5}, {_id: 8}]
find({}, {sort: {'o.p.0': 1, _id: 1}, projection: {_id: 1}})
//= [{_id: 8}, {_id: 3}, {_id: 4}, {_id: 7}, {_id: 6}, {_id: 1}, {_id: 2}, {_id: 5}]
find({}, {sort: {'o.0.p': -1, _id: 1}, projection: {_id: 1}})
//= [{_id: 5}, {_id: 8}, {_id: 1}, {_id: 2}, {_id: 3}, {_id: 7}, {_id: 6}, {_id: 4}]
aggregate([{$set: {x: 1}}, {$sort: {'o.p': -1, _id: 1}}, {$limit: 4}, {$project: {_id: 1}}])
//= [{_id: 5}, {_id: 8}, {_id: 1}, {_id: 6}]
aggregate([{$group: {_id: null, ids: {$topN: {n: 8, sortBy: {'o.p': 1, _id: 1}, output: '$_id'}}}}])
//= [{_id: null, ids: [4, 7, 6, 1, 3, 2, 5, 8]}]
index({'o.p': 1})
find({_id: {$ne: 7}}, {sort: {'o.p': 1}, projection: {_id: 1}, hint: {'o.p': 1}, limit: 5})
//= [{_id: 4}, {_id: 6}, {_id: 1}, {_id: 3}, {_id: 2}]

documents({_id: 1, a: [{b: [{c: [7, 1]}, {c: 4}]}]}, {_id: 2, a: [{b: [{c: [3]}]}, {b: {c: [2, 8]}}]}, {_id: 3, a: [{b: [{c: 0}]}]})
on('unsharded', 'range')
find({}, {sort: {'a.b.c': 1}, projection: {_id: 1}})
//= [{_id: 3}, {_id: 1}, {_id: 2}]
find({}, {sort: {'a.b.c': -1}, projection: {_id: 1}})
//= [{_id: 2}, {_id: 1}, {_id: 3}]
find({}, {sort: {a: 1, 'a.b.c': -1}, projection: {_id: 1}})
//= [{_id: 2}, {_id: 3}, {_id: 1}]
find({}, {sort: {'a.b.c': -1, 'a.b': 1}, projection: {_id: 1}})
//= [{_id: 2}, {_id: 1}, {_id: 3}]

documents({_id: 1, a: [{b: [1, 2], c: [3, 4]}]}, {_id: 2, a: []})
on('unsharded')
find({}, {sort: {'a.b': 1, 'a.c': 1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
