// Pipelines whose stages are moved or begun on the shards, and those that only look as if they could be.
documents({_id: 1, g: 1, n: 5, t: [1, 2], o: [1, {x: 2}], s: 'a'}, {_id: 2, g: Double(1), n: 0, t: [], o: {x: 1, y: [3, 4]}, s: 'A'},
  {_id: 3, g: null, n: 2, t: [2, 3], o: [{x: [1]}], s: 'b'}, {_id: 4, n: 9, t: 7, o: 3, s: 'B'}, {_id: 5, g: [1, 2], n: 4, t: [3], s: 'a'})
other('o', {_id: 1, k: 5}, {_id: 2, k: 5}, {_id: 3, k: 9})

// $match
aggregate([{$sort: {n: 1}}, {$match: {g: 1}}, {$limit: 2}])
//= [{_id: 2, g: Double(1), n: 0, t: [], o: {x: 1, y: [3, 4]}, s: 'A'}, {_id: 5, g: [1, 2], n: 4, t: [3], s: 'a'}]
aggregate([{$sort: {n: 1}}, {$limit: 2}, {$match: {g: 1}}])
//= [{_id: 2, g: Double(1), n: 0, t: [], o: {x: 1, y: [3, 4]}, s: 'A'}]
aggregate([{$set: {n: '$_id', m: '$n'}}, {$match: {m: {$gt: 2}, n: {$lt: 5}}}, {$project: {n: 1, m: 1}}])
//= [{_id: 1, n: 1, m: 5}, {_id: 4, n: 4, m: 9}]
aggregate([{$project: {x: '$o.x'}}, {$match: {x: 1}}])
//= [{_id: 2, x: 1}]
aggregate([{$project: {'o.x': 1}}, {$match: {o: {$size: 1}}}])
//= [{_id: 1, o: [{x: 2}]}, {_id: 3, o: [{x: [1]}]}]
aggregate([{$project: {n: 1}}, {$match: {g: null}}])
//= [{_id: 1, n: 5}, {_id: 2, n: 0}, {_id: 3, n: 2}, {_id: 4, n: 9}, {_id: 5, n: 4}]
aggregate([{$unwind: {path: '$t', includeArrayIndex: 'n'}}, {$match: {t: {$ne: 3}, n: 0, g: 1}}])
//= [{_id: 1, g: 1, n: NumberLong(0), t: 1, o: [1, {x: 2}], s: 'a'}]
aggregate([{$unwind: '$o.y'}, {$match: {'o.y': 4, 'o.x': 1}}])
//= [{_id: 2, g: Double(1), n: 0, t: [], o: {x: 1, y: 4}, s: 'A'}]
aggregate([{$group: {_id: '$g', n: {$sum: '$n'}}}, {$match: {_id: 1, n: {$gt: 4}}}, {$unset: '_id'}])
//= [{n: 5}]
aggregate([{$group: {_id: '$g', n: {$sum: '$n'}}}, {$match: {_id: null}}])
//= [{_id: null, n: 11}]
aggregate([{$group: {_id: {a: '$s', b: '$t'}, n: {$sum: '$n'}}}, {$match: {'_id.a': 'a', '_id.b': {$gt: 2}}}])
//= [{_id: {a: 'a', b: [3]}, n: 4}]
aggregate([{$group: {_id: '$s', n: {$sum: 1}}}, {$match: {_id: 'A'}}, {$unset: '_id'}], {collation: {locale: 'en', strength: 2}})
//= [{n: 3}]
aggregate([{$lookup: {from: 'o', localField: 'n', foreignField: 'k', as: 'r'}}, {$unwind: '$r'}, {$match: {g: 1, 'r._id': 2}}, {$project: {r: 1}}])
//= [{_id: 1, r: {_id: 2, k: 5}}]

// $limit, and the fields that leave the shards
aggregate([{$sort: {n: -1}}, {$project: {_id: 0, s: 1}}, {$skip: 1}, {$limit: 2}])
//= [{s: 'a'}, {s: 'a'}]
aggregate([{$sort: {n: -1}}, {$lookup: {from: 'o', let: {v: '$n'}, pipeline: [{$match: {$expr: {$eq: ['$k', '$$v']}}}], as: 'r'}}, {$limit: 2}, {$project: {r: 1}}])
//= [{_id: 4, r: [{_id: 3, k: 9}]}, {_id: 1, r: [{_id: 1, k: 5}, {_id: 2, k: 5}]}]
aggregate([{$sort: {n: -1}}, {$graphLookup: {from: 'o', startWith: '$t', connectFromField: 'k', connectToField: '_id', as: 'r'}}, {$project: {r: {$size: '$r'}}}])
//= [{_id: 1, r: 2}, {_id: 2, r: 0}, {_id: 3, r: 2}, {_id: 4, r: 0}, {_id: 5, r: 1}]
aggregate([{$sort: {n: 1}}, {$project: {v: {$getField: 's'}, w: '$$ROOT.o.x'}}])
//= [{_id: 2, v: 'A', w: 1}, {_id: 3, v: 'b', w: [[1]]}, {_id: 5, v: 'a'}, {_id: 1, v: 'a', w: [2]}, {_id: 4, v: 'B'}]
aggregate([{$skip: 1}, {$unionWith: 'o'}, {$count: 'n'}])
//= [{n: 7}]

// $sort with $first and $last, $facet, $sample
aggregate([{$sort: {n: 1}}, {$group: {_id: '$s', f: {$first: '$_id'}, l: {$last: '$_id'}}}, {$sort: {f: 1}}], {collation: {locale: 'en', strength: 2}})
//= [{_id: 'A', f: 2, l: 1}, {_id: 'b', f: 3, l: 4}]
aggregate([{$sort: {n: -1}}, {$group: {_id: '$g', d: {$first: '$$ROOT'}}}, {$sort: {'d._id': 1}}])
//= [{_id: 1, d: {_id: 1, g: 1, n: 5, t: [1, 2], o: [1, {x: 2}], s: 'a'}}, {_id: null, d: {_id: 4, n: 9, t: 7, o: 3, s: 'B'}}, {_id: [1, 2], d: {_id: 5, g: [1, 2], n: 4, t: [3], s: 'a'}}]
aggregate([{$sort: {n: 1}}, {$facet: {total: [{$count: 'n'}], page: [{$skip: 1}, {$limit: 2}, {$project: {s: 1}}]}}])
//= [{total: [{n: 5}], page: [{_id: 3, s: 'b'}, {_id: 5, s: 'a'}]}]
aggregate([{$facet: {none: [{$match: {n: 77}}, {$count: 'n'}], tags: [{$unwind: '$t'}, {$sortByCount: '$t'}, {$sort: {_id: 1}}]}}])
//= [{none: [], tags: [{_id: 1, count: 1}, {_id: 2, count: 2}, {_id: 3, count: 2}, {_id: 7, count: 1}]}]
aggregate([{$facet: {all: [{$sort: {_id: 1}}, {$project: {n: 1}}], mean: [{$group: {_id: null, n: {$avg: '$n'}}}]}}])
//= [{all: [{_id: 1, n: 5}, {_id: 2, n: 0}, {_id: 3, n: 2}, {_id: 4, n: 9}, {_id: 5, n: 4}], mean: [{_id: null, n: Double(4)}]}]
aggregate([{$sample: {size: 9}}, {$sort: {_id: 1}}, {$unset: ['o', 't']}])
//= [{_id: 1, g: 1, n: 5, s: 'a'}, {_id: 2, g: Double(1), n: 0, s: 'A'}, {_id: 3, g: null, n: 2, s: 'b'}, {_id: 4, n: 9, s: 'B'}, {_id: 5, g: [1, 2], n: 4, s: 'a'}]
aggregate([{$sample: {size: 3}}, {$group: {_id: '$_id'}}, {$count: 'n'}])
//= [{n: 3}]
