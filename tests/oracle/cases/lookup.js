// $lookup: by fields, by pipelines, both; of an unsharded collection, and of the collection itself in all its forms.
documents({_id: 1, f: 1, g: 'a'}, {_id: 2, f: [1, 2], g: 'b'}, {_id: 3, f: null, g: 'a'}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}})
other('o', {_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}, {_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}, {_id: 14, k: Double(2), t: 'y'}, {_id: 15, k: [], t: 'x'}, {_id: 16, k: [[1, 2]], t: 'w'})

aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$set: {x: {$sortArray: {input: '$x', sortBy: {_id: 1}}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}, {_id: 14, k: Double(2), t: 'y'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: '_id', as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: []}, {_id: 2, f: [1, 2], g: 'b', x: []}, {_id: 3, f: null, g: 'a', x: []}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: []}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'o', localField: 'p.q.r', foreignField: 'k', as: 'x'}}, {$set: {x: {$sortArray: {input: '$x', sortBy: {_id: 1}}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 14, k: Double(2), t: 'y'}]}]
aggregate([{$lookup: {from: 'o', localField: 'p.q.0.r', foreignField: 'k', as: 'x'}}, {$set: {x: {$sortArray: {input: '$x', sortBy: {_id: 1}}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}]
aggregate([{$lookup: {from: 'o', localField: 'f.0', foreignField: 'k', as: 'x'}}, {$set: {x: {$sortArray: {input: '$x', sortBy: {_id: 1}}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}]
aggregate([{$lookup: {from: 'o', localField: 'f.z', foreignField: 'k', as: 'x'}}, {$set: {x: {$sortArray: {input: '$x', sortBy: {_id: 1}}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 12, k: null, t: 'x'}, {_id: 13, t: 'z'}]}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'p.q.z'}}, {$unset: 'p.q.z.t'}, {$match: {_id: {$in: [1, 4]}}}, {$set: {'p.q.z': {$size: {$ifNull: ['$p.q.z', []]}}}}])
//= [{_id: 1, f: 1, g: 'a', p: {q: {z: 2}}}, {_id: 4, g: 'c', p: {q: {z: 2}}}]
aggregate([{$lookup: {from: 'c', localField: 'f', foreignField: '_id', as: 'x'}}, {$set: {x: {$sortArray: {input: '$x', sortBy: {_id: 1}}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 1, f: 1, g: 'a'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 1, f: 1, g: 'a'}, {_id: 2, f: [1, 2], g: 'b'}]}, {_id: 3, f: null, g: 'a', x: []}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: []}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'c', localField: '_id', foreignField: 'f', as: 'x'}}, {$set: {x: {$sortArray: {input: '$x', sortBy: {_id: 1}}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 1, f: 1, g: 'a'}, {_id: 2, f: [1, 2], g: 'b'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 2, f: [1, 2], g: 'b'}]}, {_id: 3, f: null, g: 'a', x: []}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: []}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'c', localField: 'g', foreignField: 'g', as: 'x'}}, {$set: {x: {$sortArray: {input: '$x', sortBy: {_id: 1}}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 1, f: 1, g: 'a'}, {_id: 3, f: null, g: 'a'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 2, f: [1, 2], g: 'b'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 1, f: 1, g: 'a'}, {_id: 3, f: null, g: 'a'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 5, f: [], n: 4, p: {q: {r: [2]}}}]}]
aggregate([{$lookup: {from: 'c', localField: 'g', foreignField: 'p.q.r', as: 'x'}}, {$set: {x: {$size: '$x'}}}])
//= [{_id: 1, f: 1, g: 'a', x: 0}, {_id: 2, f: [1, 2], g: 'b', x: 0}, {_id: 3, f: null, g: 'a', x: 0}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: 0}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: 3}]
aggregate([{$lookup: {from: 'c', localField: 'p.q.r', foreignField: 'p.q.r', as: 'x'}}, {$set: {x: {$map: {input: {$sortArray: {input: '$x', sortBy: {_id: 1}}}, in: '$$this._id'}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [1, 2, 3]}, {_id: 2, f: [1, 2], g: 'b', x: [1, 2, 3]}, {_id: 3, f: null, g: 'a', x: [1, 2, 3]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [4]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [5]}]
aggregate([{$lookup: {from: 'nowhere', localField: 'f', foreignField: '_id', as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: []}, {_id: 2, f: [1, 2], g: 'b', x: []}, {_id: 3, f: null, g: 'a', x: []}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: []}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: '_id', as: 'g'}}])
//= [{_id: 1, f: 1, g: []}, {_id: 2, f: [1, 2], g: []}, {_id: 3, f: null, g: []}, {_id: 4, g: [], p: {q: [{r: 1}, {r: 3}]}}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, g: []}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: '_id', as: '_id'}}])
//= [{_id: [], f: 1, g: 'a'}, {_id: [], f: [1, 2], g: 'b'}, {_id: [], f: [], n: 4, p: {q: {r: [2]}}}, {_id: [], f: null, g: 'a'}, {_id: [], g: 'c', p: {q: [{r: 1}, {r: 3}]}}]

aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$unwind: '$x'}, {$sort: {_id: 1, 'x._id': 1}}])
//= [{_id: 1, f: 1, g: 'a', x: {_id: 10, k: 1, t: 'x'}}, {_id: 1, f: 1, g: 'a', x: {_id: 11, k: [1, 3], t: 'y'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 10, k: 1, t: 'x'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 11, k: [1, 3], t: 'y'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 14, k: Double(2), t: 'y'}}, {_id: 3, f: null, g: 'a', x: {_id: 12, k: null, t: 'x'}}, {_id: 3, f: null, g: 'a', x: {_id: 13, t: 'z'}}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: {_id: 12, k: null, t: 'x'}}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: {_id: 13, t: 'z'}}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: {_id: 12, k: null, t: 'x'}}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: {_id: 13, t: 'z'}}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$unwind: {path: '$x', preserveNullAndEmptyArrays: true}}, {$sort: {_id: 1, 'x._id': 1}}])
//= [{_id: 1, f: 1, g: 'a', x: {_id: 10, k: 1, t: 'x'}}, {_id: 1, f: 1, g: 'a', x: {_id: 11, k: [1, 3], t: 'y'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 10, k: 1, t: 'x'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 11, k: [1, 3], t: 'y'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 14, k: Double(2), t: 'y'}}, {_id: 3, f: null, g: 'a', x: {_id: 12, k: null, t: 'x'}}, {_id: 3, f: null, g: 'a', x: {_id: 13, t: 'z'}}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: {_id: 12, k: null, t: 'x'}}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: {_id: 13, t: 'z'}}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: {_id: 12, k: null, t: 'x'}}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: {_id: 13, t: 'z'}}]
aggregate([{$lookup: {from: 'o', localField: '_id', foreignField: 'k', as: 'x'}}, {$unwind: {path: '$x', preserveNullAndEmptyArrays: true, includeArrayIndex: 'i'}}, {$unset: 'x'}, {$sort: {_id: 1, i: 1}}])
//= [{_id: 1, f: 1, g: 'a', i: NumberLong(0)}, {_id: 1, f: 1, g: 'a', i: NumberLong(1)}, {_id: 2, f: [1, 2], g: 'b', i: NumberLong(0)}, {_id: 3, f: null, g: 'a', i: NumberLong(0)}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, i: null}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, i: null}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$unwind: {path: '$x', includeArrayIndex: 'x'}}, {$sort: {_id: 1, x: 1}}])
//= [{_id: 1, f: 1, g: 'a', x: NumberLong(0)}, {_id: 1, f: 1, g: 'a', x: NumberLong(1)}, {_id: 2, f: [1, 2], g: 'b', x: NumberLong(0)}, {_id: 2, f: [1, 2], g: 'b', x: NumberLong(1)}, {_id: 2, f: [1, 2], g: 'b', x: NumberLong(2)}, {_id: 3, f: null, g: 'a', x: NumberLong(0)}, {_id: 3, f: null, g: 'a', x: NumberLong(1)}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: NumberLong(0)}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: NumberLong(1)}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: NumberLong(0)}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: NumberLong(1)}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$unwind: '$x'}, {$match: {'x.t': 'y'}}, {$sort: {_id: 1, 'x._id': 1}}])
//= [{_id: 1, f: 1, g: 'a', x: {_id: 11, k: [1, 3], t: 'y'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 11, k: [1, 3], t: 'y'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 14, k: Double(2), t: 'y'}}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$match: {'x.t': 'y'}}, {$project: {f: 1}}])
//= [{_id: 1, f: 1}, {_id: 2, f: [1, 2]}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$sort: {_id: -1}}, {$limit: 2}, {$project: {n: {$size: '$x'}}}])
//= [{_id: 5, n: 2}, {_id: 4, n: 2}]
aggregate([{$sort: {_id: 1}}, {$limit: 2}, {$lookup: {from: 'c', localField: 'g', foreignField: 'g', as: 'x'}}, {$project: {n: {$size: '$x'}}}])
//= [{_id: 1, n: 2}, {_id: 2, n: 1}]
aggregate([{$match: {_id: 2}}, {$lookup: {from: 'c', localField: 'f', foreignField: '_id', as: 'x'}}, {$unwind: '$x'}, {$sort: {'x._id': 1}}])
//= [{_id: 2, f: [1, 2], g: 'b', x: {_id: 1, f: 1, g: 'a'}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 2, f: [1, 2], g: 'b'}}]

aggregate([{$lookup: {from: 'o', pipeline: [{$sort: {_id: 1}}, {$limit: 2}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}]
aggregate([{$lookup: {from: 'o', let: {v: '$_id'}, pipeline: [{$match: {$expr: {$eq: ['$k', '$$v']}}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 10, k: 1, t: 'x'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 14, k: Double(2), t: 'y'}]}, {_id: 3, f: null, g: 'a', x: []}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: []}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'c', let: {v: '$g'}, pipeline: [{$match: {$expr: {$eq: ['$g', '$$v']}}}, {$sort: {_id: 1}}, {$project: {_id: 1, v: '$$v'}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 1, v: 'a'}, {_id: 3, v: 'a'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 2, v: 'b'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 1, v: 'a'}, {_id: 3, v: 'a'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 4, v: 'c'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 5}]}]
aggregate([{$lookup: {from: 'c', let: {v: '$f', w: '$g'}, pipeline: [{$match: {_id: 1}}, {$project: {v: '$$v', w: '$$w', t: {$type: '$$v'}}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 1, v: 1, w: 'a', t: 'int'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 1, v: [1, 2], w: 'b', t: 'array'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 1, v: null, w: 'a', t: 'null'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 1, w: 'c', t: 'missing'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 1, v: [], t: 'array'}]}]
aggregate([{$lookup: {from: 'c', let: {v: '$$ROOT'}, pipeline: [{$match: {_id: 1}}, {$project: {v: '$$v.g'}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 1, v: 'a'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 1, v: 'b'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 1, v: 'a'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 1, v: 'c'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 1}]}]
aggregate([{$lookup: {from: 'c', let: {v: {$add: ['$_id', 1]}}, pipeline: [{$match: {$expr: {$eq: ['$_id', '$$v']}}}, {$project: {g: 1}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 2, g: 'b'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 3, g: 'a'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 4, g: 'c'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 5}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', let: {g: '$g'}, pipeline: [{$sort: {_id: 1}}, {$project: {t: 1, g: '$$g'}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 10, t: 'x', g: 'a'}, {_id: 11, t: 'y', g: 'a'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 10, t: 'x', g: 'b'}, {_id: 11, t: 'y', g: 'b'}, {_id: 14, t: 'y', g: 'b'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 12, t: 'x', g: 'a'}, {_id: 13, t: 'z', g: 'a'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 12, t: 'x', g: 'c'}, {_id: 13, t: 'z', g: 'c'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 12, t: 'x'}, {_id: 13, t: 'z'}]}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', pipeline: [{$match: {t: 'y'}}, {$sort: {_id: 1}}, {$limit: 1}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 11, k: [1, 3], t: 'y'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 11, k: [1, 3], t: 'y'}]}, {_id: 3, f: null, g: 'a', x: []}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: []}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'c', localField: 'g', foreignField: 'g', pipeline: [{$count: 'n'}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{n: 2}]}, {_id: 2, f: [1, 2], g: 'b', x: [{n: 1}]}, {_id: 3, f: null, g: 'a', x: [{n: 2}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{n: 1}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{n: 1}]}]
aggregate([{$lookup: {from: 'c', localField: 'g', foreignField: 'g', pipeline: [{$group: {_id: '$g', n: {$sum: '$_id'}}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 'a', n: 4}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 'b', n: 2}]}, {_id: 3, f: null, g: 'a', x: [{_id: 'a', n: 4}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 'c', n: 4}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: null, n: 5}]}]
aggregate([{$lookup: {from: 'c', localField: 'g', foreignField: 'g', pipeline: [], as: 'x'}}, {$project: {n: {$size: '$x'}}}])
//= [{_id: 1, n: 2}, {_id: 2, n: 1}, {_id: 3, n: 2}, {_id: 4, n: 1}, {_id: 5, n: 1}]
aggregate([{$lookup: {from: 'o', let: {v: '$_id'}, pipeline: [{$match: {t: 'nothing'}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: []}, {_id: 2, f: [1, 2], g: 'b', x: []}, {_id: 3, f: null, g: 'a', x: []}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: []}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'o', let: {v: '$_id'}, pipeline: [{$sort: {_id: 1}}, {$limit: 2}, {$project: {v: '$$v'}}], as: 'x'}}, {$unwind: '$x'}, {$sort: {_id: 1, 'x._id': 1}}])
//= [{_id: 1, f: 1, g: 'a', x: {_id: 10, v: 1}}, {_id: 1, f: 1, g: 'a', x: {_id: 11, v: 1}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 10, v: 2}}, {_id: 2, f: [1, 2], g: 'b', x: {_id: 11, v: 2}}, {_id: 3, f: null, g: 'a', x: {_id: 10, v: 3}}, {_id: 3, f: null, g: 'a', x: {_id: 11, v: 3}}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: {_id: 10, v: 4}}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: {_id: 11, v: 4}}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: {_id: 10, v: 5}}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: {_id: 11, v: 5}}]
aggregate([{$lookup: {from: 'o', pipeline: [{$match: {$expr: {$eq: ['$_id', '$$outer']}}}], as: 'x'}}], {let: {outer: 12}})
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 12, k: null, t: 'x'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 12, k: null, t: 'x'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 12, k: null, t: 'x'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 12, k: null, t: 'x'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 12, k: null, t: 'x'}]}]
aggregate([{$lookup: {from: 'o', let: {outer: 11}, pipeline: [{$match: {$expr: {$eq: ['$_id', '$$outer']}}}], as: 'x'}}], {let: {outer: 12}})
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 11, k: [1, 3], t: 'y'}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 11, k: [1, 3], t: 'y'}]}, {_id: 3, f: null, g: 'a', x: [{_id: 11, k: [1, 3], t: 'y'}]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [{_id: 11, k: [1, 3], t: 'y'}]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [{_id: 11, k: [1, 3], t: 'y'}]}]
aggregate([{$lookup: {pipeline: [{$documents: [{a: 1}, {a: 2}]}], as: 'x'}}, {$limit: 1}, {$project: {x: 1, _id: 0}}])
//= [{x: [{a: 1}, {a: 2}]}]
aggregate([{$lookup: {let: {v: '$_id'}, pipeline: [{$documents: [{a: 1}, {a: 2}]}, {$match: {$expr: {$eq: ['$a', '$$v']}}}], as: 'x'}}, {$project: {x: 1}}])
//= [{_id: 1, x: [{a: 1}]}, {_id: 2, x: [{a: 2}]}, {_id: 3, x: []}, {_id: 4, x: []}, {_id: 5, x: []}]
aggregate([{$lookup: {localField: '_id', foreignField: 'a', pipeline: [{$documents: [{a: 1}, {a: 2}]}], as: 'x'}}, {$project: {x: 1}}])
//= [{_id: 1, x: [{a: 1}]}, {_id: 2, x: [{a: 2}]}, {_id: 3, x: []}, {_id: 4, x: []}, {_id: 5, x: []}]

aggregate([{$lookup: {from: 'o', let: {v: '$_id'}, pipeline: [{$match: {$expr: {$eq: ['$k', '$$v']}}},
    {$lookup: {from: 'c', localField: 'k', foreignField: '_id', pipeline: [{$project: {g: 1, v: '$$v'}}], as: 'y'}}], as: 'x'}}])
//= [{_id: 1, f: 1, g: 'a', x: [{_id: 10, k: 1, t: 'x', y: [{_id: 1, g: 'a', v: 1}]}]}, {_id: 2, f: [1, 2], g: 'b', x: [{_id: 14, k: Double(2), t: 'y', y: [{_id: 2, g: 'b', v: 2}]}]}, {_id: 3, f: null, g: 'a', x: []}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: []}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: []}]
aggregate([{$lookup: {from: 'c', let: {a: '$_id'}, pipeline: [{$match: {_id: 1}}, {$lookup: {from: 'c', let: {b: '$g'}, pipeline: [{$match: {_id: 4}}, {$project: {a: '$$a', b: '$$b'}}], as: 'y'}}, {$project: {y: 1}}], as: 'x'}}, {$project: {x: 1}}])
//= [{_id: 1, x: [{_id: 1, y: [{_id: 4, a: 1, b: 'a'}]}]}, {_id: 2, x: [{_id: 1, y: [{_id: 4, a: 2, b: 'a'}]}]}, {_id: 3, x: [{_id: 1, y: [{_id: 4, a: 3, b: 'a'}]}]}, {_id: 4, x: [{_id: 1, y: [{_id: 4, a: 4, b: 'a'}]}]}, {_id: 5, x: [{_id: 1, y: [{_id: 4, a: 5, b: 'a'}]}]}]
aggregate([{$group: {_id: '$g'}}, {$lookup: {from: 'c', localField: '_id', foreignField: 'g', pipeline: [{$sort: {_id: 1}}, {$project: {_id: 1}}], as: 'x'}}, {$sort: {_id: 1}}])
//= [{_id: null, x: [{_id: 5}]}, {_id: 'a', x: [{_id: 1}, {_id: 3}]}, {_id: 'b', x: [{_id: 2}]}, {_id: 'c', x: [{_id: 4}]}]
aggregate([{$facet: {a: [{$match: {_id: 1}}, {$lookup: {from: 'o', localField: '_id', foreignField: 'k', pipeline: [{$sort: {_id: 1}}], as: 'x'}}], b: [{$count: 'n'}]}}])
//= [{a: [{_id: 1, f: 1, g: 'a', x: [{_id: 10, k: 1, t: 'x'}, {_id: 11, k: [1, 3], t: 'y'}]}], b: [{n: 5}]}]
aggregate([{$lookup: {from: 'o', pipeline: [{$facet: {a: [{$count: 'n'}], b: [{$sort: {_id: 1}}, {$limit: 1}]}}], as: 'x'}}, {$project: {x: 1}}])
//= [{_id: 1, x: [{a: [{n: 7}], b: [{_id: 10, k: 1, t: 'x'}]}]}, {_id: 2, x: [{a: [{n: 7}], b: [{_id: 10, k: 1, t: 'x'}]}]}, {_id: 3, x: [{a: [{n: 7}], b: [{_id: 10, k: 1, t: 'x'}]}]}, {_id: 4, x: [{a: [{n: 7}], b: [{_id: 10, k: 1, t: 'x'}]}]}, {_id: 5, x: [{a: [{n: 7}], b: [{_id: 10, k: 1, t: 'x'}]}]}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$group: {_id: null, n: {$sum: {$size: '$x'}}}}])
//= [{_id: null, n: 11}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$lookup: {from: 'c', localField: 'x.k', foreignField: '_id', as: 'y'}}, {$project: {n: {$size: '$x'}, m: {$size: '$y'}}}])
//= [{_id: 1, n: 2, m: 2}, {_id: 2, n: 3, m: 3}, {_id: 3, n: 2, m: 0}, {_id: 4, n: 2, m: 0}, {_id: 5, n: 2, m: 0}]

// What it refuses.
aggregate([{$lookup: 1}])
//= error 9 FailedToParse
//: the $lookup stage specification must be an object, but found int
aggregate([{$lookup: {}}])
//= error 9 FailedToParse
//: must specify 'pipeline' when 'from' is empty
aggregate([{$lookup: {from: 'o'}}])
//= error 9 FailedToParse
//: must specify 'as' field for a $lookup
aggregate([{$lookup: {from: 'o', as: 'x'}}])
//= error 9 FailedToParse
//: $lookup requires either 'pipeline' or both 'localField' and 'foreignField' to be specified
aggregate([{$lookup: {from: 'o', localField: 'f', as: 'x'}}])
//= error 9 FailedToParse
//: $lookup requires either 'pipeline' or both 'localField' and 'foreignField' to be specified
aggregate([{$lookup: {from: 'o', foreignField: 'f', as: 'x'}}])
//= error 9 FailedToParse
//: $lookup requires either 'pipeline' or both 'localField' and 'foreignField' to be specified
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'f'}}])
//= error 9 FailedToParse
//: must specify 'as' field for a $lookup
aggregate([{$lookup: {localField: 'f', foreignField: 'f', as: 'x'}}])
//= error 9 FailedToParse
//: must specify 'pipeline' when 'from' is empty
aggregate([{$lookup: {from: 1, localField: 'f', foreignField: 'f', as: 'x'}}])
//= error 9 FailedToParse
//: $lookup 'from' field must be a string, but found int
aggregate([{$lookup: {from: '', localField: 'f', foreignField: 'f', as: 'x'}}])
//= error 73 InvalidNamespace
//: invalid $lookup namespace: DB
aggregate([{$lookup: {from: 'o', localField: 1, foreignField: 'f', as: 'x'}}])
//= error 9 FailedToParse
//: $lookup argument 'localField' must be a string, found localField: 1: int
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 1, as: 'x'}}])
//= error 9 FailedToParse
//: $lookup argument 'foreignField' must be a string, found foreignField: 1: int
aggregate([{$lookup: {from: 'o', localField: '$f', foreignField: 'f', as: 'x'}}])
//= error 16410 Location16410
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$f'.
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: '$f', as: 'x'}}])
//= error 16410 Location16410
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$f'.
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'f', as: '$x'}}])
//= error 16410 Location16410
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$x'.
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'f', as: 1}}])
//= error 9 FailedToParse
//: $lookup argument 'as' must be a string, found as: 1: int
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'f', as: ''}}])
//= error 9 FailedToParse
//: must specify 'as' field for a $lookup
aggregate([{$lookup: {from: 'o', localField: '', foreignField: 'f', as: 'x'}}])
//= error 9 FailedToParse
//: $lookup requires either 'pipeline' or both 'localField' and 'foreignField' to be specified
aggregate([{$lookup: {from: 'o', localField: 'f.', foreignField: 'f', as: 'x'}}])
//= error 40353 Location40353
//: FieldPath must not end with a '.'.
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'f', as: 'x', more: 1}}])
//= error 9 FailedToParse
//: $lookup argument 'more' must be a string, found more: 1: int
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'f', as: 'x', let: {a: 1}}}])
//= error 9 FailedToParse
//: $lookup with a 'let' argument must also specify 'pipeline'
aggregate([{$lookup: {from: 'o', let: {a: '$f'}, as: 'x'}}])
//= error 9 FailedToParse
//: $lookup requires either 'pipeline' or both 'localField' and 'foreignField' to be specified
aggregate([{$lookup: {from: 'o', let: 1, pipeline: [], as: 'x'}}])
//= error 9 FailedToParse
//: $lookup argument 'let: 1' must be an object, is type int
aggregate([{$lookup: {from: 'o', let: {A: 1}, pipeline: [], as: 'x'}}])
//= error 9 FailedToParse
//: 'A' starts with an invalid character for a user variable name
aggregate([{$lookup: {from: 'o', let: {a: {$nope: 1}}, pipeline: [], as: 'x'}}])
//= error 168 InvalidPipelineOperator
//: Unrecognized expression '$nope'
aggregate([{$lookup: {from: 'o', pipeline: 1, as: 'x'}}])
//= error 14 TypeMismatch
//: A pipeline must be an array of objects
aggregate([{$lookup: {from: 'o', pipeline: {}, as: 'x'}}])
//= error 14 TypeMismatch
//: A pipeline must be an array of objects
aggregate([{$lookup: {from: 'o', pipeline: [1], as: 'x'}}])
//= error 14 TypeMismatch
//: Each element of the 'pipeline' array must be an object
aggregate([{$lookup: {from: 'o', pipeline: [{$nope: 1}], as: 'x'}}])
//= error 40324 Location40324
//: Unrecognized pipeline stage name: '$nope'
aggregate([{$lookup: {from: 'o', pipeline: [{$match: {$expr: '$$v'}}], as: 'x'}}])
//= error 17276 Location17276
//: Use of undefined variable: v
aggregate([{$lookup: {from: 'o', pipeline: [{$out: 'x'}], as: 'x'}}])
//= error 51047 Location51047
//: $out is not allowed within a $lookup's sub-pipeline
aggregate([{$lookup: {from: 'o', pipeline: [{$merge: 'x'}], as: 'x'}}])
//= error 51047 Location51047
//: $merge is not allowed within a $lookup's sub-pipeline
aggregate([{$lookup: {from: 'o', pipeline: [{$match: {}}, {$collStats: {}}], as: 'x'}}])
//= error 40602 Location40602
//: $collStats is only valid as the first stage in a pipeline
aggregate([{$lookup: {from: {db: 'other', coll: 'o'}, pipeline: [], as: 'x'}}])
//= error 9 FailedToParse
//: $lookup with syntax {from: {db:<>, coll:<>},..} is not supported for db: other and coll: o
aggregate([{$lookup: {from: 'o', let: {v: '$_id'}, pipeline: [{$project: {v: {$divide: [1, {$subtract: ['$$v', 1]}]}}}], as: 'x'}}, {$project: {x: {$size: '$x'}}}])
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: Failed to optimize pipeline :: caused by :: can't $divide by zero
aggregate([{$match: {_id: 99}}, {$lookup: {from: 'o', let: {v: '$_id'}, pipeline: [{$nope: 1}], as: 'x'}}])
//= error 40324 Location40324
//: Unrecognized pipeline stage name: '$nope'

aggregate([[...Array(20)].reduce(p => ({$lookup: {from: 'nowhere', pipeline: [p], as: 'x'}}), {$match: {}}), {$count: 'n'}])
//= [{n: 5}]
aggregate([[...Array(21)].reduce(p => ({$lookup: {from: 'nowhere', pipeline: [p], as: 'x'}}), {$match: {}}), {$count: 'n'}])
//= error 232 MaxSubPipelineDepthExceeded
//: Maximum number of nested sub-pipelines exceeded. Limit is 20
// Results that are larger than a document may be. Each string has 6 MiB, so three of them exceed a shard's batch.
aggregate([{$match: {_id: 1}}, {$lookup: {from: 'c', pipeline: [{$set: {s: {$reduce: {input: {$range: [0, 21]}, initialValue: 'xyz', in: {$concat: ['$$value', '$$value']}}}}}], as: 'x'}}, {$project: {n: {$size: '$x'}}}])
//= [{_id: 1, n: 5}]
aggregate([{$match: {_id: 1}}, {$lookup: {from: 'c', pipeline: [{$set: {s: {$reduce: {input: {$range: [0, 21]}, initialValue: 'xyz', in: {$concat: ['$$value', '$$value']}}}}}], as: 'x'}}])
//= error 10334 BSONObjectTooLarge
//: PlanExecutor error during aggregation :: caused by :: BSONObj size: 31457603 (0x1E00143) is invalid. Size must be between 0 and 16793600(16MB) First element: _id: 1
aggregate([{$match: {_id: 1}}, {$lookup: {from: 'c', pipeline: [{$set: {s: {$reduce: {input: {$range: [0, 21]}, initialValue: 'xyz', in: {$concat: ['$$value', '$$value']}}}}}], as: 'x'}}, {$unwind: '$x'}, {$project: {n: {$strLenBytes: '$x.s'}}}])
//= [{_id: 1, n: 6291456}, {_id: 1, n: 6291456}, {_id: 1, n: 6291456}, {_id: 1, n: 6291456}, {_id: 1, n: 6291456}]
// Arrays of that size are slow, so this case has only one form.
range: aggregate([{$match: {_id: 1}}, {$lookup: {from: 'c', pipeline: [{$set: {s: {$range: [0, 500000]}}}], as: 'x'}}, {$project: {n: {$size: '$x'}}}])
//= [{_id: 1, n: 5}]

index({g: 1})
aggregate([{$lookup: {from: 'c', localField: 'g', foreignField: 'g', as: 'x'}}, {$set: {x: {$map: {input: {$sortArray: {input: '$x', sortBy: {_id: 1}}}, in: '$$this._id'}}}}])
//= [{_id: 1, f: 1, g: 'a', x: [1, 3]}, {_id: 2, f: [1, 2], g: 'b', x: [2]}, {_id: 3, f: null, g: 'a', x: [1, 3]}, {_id: 4, g: 'c', p: {q: [{r: 1}, {r: 3}]}, x: [4]}, {_id: 5, f: [], n: 4, p: {q: {r: [2]}}, x: [5]}]

// Local and foreign values of all kinds.
documents({_id: 1, f: NumberLong(1)}, {_id: 2, f: NumberDecimal('1.0')}, {_id: 3, f: /a/}, {_id: 4, f: [/a/, 'abc']}, {_id: 5, f: {a: 1, b: 2}})
other('o', {_id: 10, k: 1}, {_id: 11, k: /a/}, {_id: 12, k: 'abc'}, {_id: 13, k: {a: 1, b: 2}}, {_id: 14, k: {b: 2, a: 1}}, {_id: 15, k: [{a: Double(1), b: 2}, 1]})
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$set: {x: {$map: {input: {$sortArray: {input: '$x', sortBy: {_id: 1}}}, in: '$$this._id'}}}}])
//= [{_id: 1, f: NumberLong(1), x: [10, 15]}, {_id: 2, f: NumberDecimal('1.0'), x: [10, 15]}, {_id: 3, f: /a/, x: [11]}, {_id: 4, f: [/a/, 'abc'], x: [11, 12]}, {_id: 5, f: {a: 1, b: 2}, x: [13, 15]}]
documents({_id: 1, f: [[1, 2]]}, {_id: 2, f: [null]}, {_id: 3, f: [[]]}, {_id: 4, f: {}}, {_id: 5, f: [1, null, [3]]})
other('o', {_id: 10, k: [1, 2]}, {_id: 11, k: [[1, 2]]}, {_id: 12}, {_id: 13, k: [null]}, {_id: 14, k: [[]]}, {_id: 15, k: {}}, {_id: 16, k: []}, {_id: 17, k: [3]}, {_id: 18, k: 3})
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k', as: 'x'}}, {$set: {x: {$map: {input: {$sortArray: {input: '$x', sortBy: {_id: 1}}}, in: '$$this._id'}}}}])
//= [{_id: 1, f: [[1, 2]], x: [10, 11]}, {_id: 2, f: [null], x: [12, 13]}, {_id: 3, f: [[]], x: [14, 16]}, {_id: 4, f: {}, x: [15]}, {_id: 5, f: [1, null, [3]], x: [10, 12, 13, 17]}]
aggregate([{$lookup: {from: 'o', localField: 'f', foreignField: 'k.0', as: 'x'}}, {$set: {x: {$map: {input: {$sortArray: {input: '$x', sortBy: {_id: 1}}}, in: '$$this._id'}}}}])
//= [{_id: 1, f: [[1, 2]], x: [11]}, {_id: 2, f: [null], x: [12, 13, 15, 18]}, {_id: 3, f: [[]], x: [14]}, {_id: 4, f: {}, x: []}, {_id: 5, f: [1, null, [3]], x: [10, 12, 13, 15, 18]}]
