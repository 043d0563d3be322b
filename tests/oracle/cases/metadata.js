// Text scores and distances stay with their documents through every stage.
documents({_id: 1, k: 1, t: 'tea and cake', p: [3, 4], l: [2, 1]}, {_id: 2, k: 2, t: 'tea', p: [0, 2], l: [3]}, {_id: 3, k: 1, t: 'tea, tea, tea', p: [0.5, 0]},
  {_id: 4, k: 2, t: 'green tea with milk, sugar', p: [6, 8], l: [0]}, {_id: 5, k: 1, t: 'tea, tea', p: [1, 0]})
other('o', {_id: 11, k: 1}, {_id: 12, k: 1})
index({t: 'text'})
aggregate([{$match: {$text: {$search: 'tea'}}}, {$sort: {k: 1, _id: -1}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 5, m: 1.5}, {_id: 3, m: 1.75}, {_id: 1, m: 0.75}, {_id: 4, m: 0.625}, {_id: 2, m: 1.1}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$set: {z: 1}}, {$sort: {k: 1, _id: -1}}, {$limit: 3}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 5, m: 1.5}, {_id: 3, m: 1.75}, {_id: 1, m: 0.75}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$sort: {m: {$meta: 'textScore'}, _id: 1}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 3, m: 1.75}, {_id: 5, m: 1.5}, {_id: 2, m: 1.1}, {_id: 1, m: 0.75}, {_id: 4, m: 0.625}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$unset: ['t', 'p']}, {$sort: {m: {$meta: 'textScore'}, _id: 1}}, {$limit: 2}])
//= [{_id: 3, k: 1}, {_id: 5, k: 1}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$limit: 9}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$sample: {size: 9}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$unwind: '$l'}, {$sort: {l: 1, _id: 1}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 4, m: 0.625}, {_id: 1, m: 0.75}, {_id: 1, m: 0.75}, {_id: 2, m: 1.1}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$replaceWith: {_id: '$_id'}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}]
// On the other forms MongoDB loses it.
range, hashed: aggregate([{$match: {$text: {$search: 'tea'}}}, {$redact: '$$DESCEND'}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$match: {$expr: {$gt: [{$meta: 'textScore'}, 0.9]}}}, {$project: {k: 1}}])
//= error 40218 Location40218
//: query requires text score metadata, but it is not available
aggregate([{$match: {$text: {$search: 'tea'}}}, {$limit: 9}, {$match: {$expr: {$gt: [{$meta: 'textScore'}, 0.9]}}}, {$project: {m: {$meta: 'textScore'}}}])
//= error 40218 Location40218
//: query requires text score metadata, but it is not available
aggregate([{$match: {$text: {$search: 'tea'}}}, {$group: {_id: '$k', m: {$max: {$meta: 'textScore'}}}}])
//= [{_id: 1, m: 1.75}, {_id: 2, m: 1.1}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$sort: {_id: 1}}, {$group: {_id: '$k', m: {$first: {$meta: 'textScore'}}}}])
//= [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$group: {_id: '$k'}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1}, {_id: 2}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$group: {_id: '$k'}}, {$sort: {m: {$meta: 'textScore'}, _id: 1}}])
//= [{_id: 1}, {_id: 2}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$group: {_id: '$k', m: {$topN: {n: 2, sortBy: {m: {$meta: 'textScore'}, _id: 1}, output: '$_id'}}}}])
//= [{_id: 1, m: [3, 5]}, {_id: 2, m: [2, 4]}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$bucketAuto: {groupBy: '$_id', buckets: 2, output: {m: {$min: {$meta: 'textScore'}}}}}])
//= [{_id: {min: 1, max: 4}, m: 0.75}, {_id: {min: 4, max: 5}, m: 0.625}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$bucketAuto: {groupBy: {$meta: 'textScore'}, buckets: 2}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: {min: 0.625, max: 1.5}}, {_id: {min: 1.5, max: 1.75}}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$facet: {a: [{$project: {m: {$meta: 'textScore'}}}, {$sort: {_id: 1}}], b: [{$count: 'n'}], c: [{$sort: {m: {$meta: 'textScore'}, _id: 1}}, {$limit: 2}, {$project: {m: {$meta: 'textScore'}}}]}}])
//= [{a: [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}], b: [{n: 5}], c: [{_id: 3, m: 1.75}, {_id: 5, m: 1.5}]}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$facet: {a: [{$limit: 1}]}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$setWindowFields: {partitionBy: '$k', sortBy: {_id: 1}, output: {w: {$push: {$meta: 'textScore'}}, s: {$shift: {by: 1, output: {$meta: 'textScore'}}}}}}, {$project: {w: 1, s: 1, m: {$meta: 'textScore'}}}])
//= [{_id: 1, w: [0.75, 1.75, 1.5], s: 1.75, m: 0.75}, {_id: 3, w: [0.75, 1.75, 1.5], s: 1.5, m: 1.75}, {_id: 5, w: [0.75, 1.75, 1.5], s: null, m: 1.5}, {_id: 2, w: [1.1, 0.625], s: 0.625, m: 1.1}, {_id: 4, w: [1.1, 0.625], s: null, m: 0.625}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$setWindowFields: {sortBy: {m: {$meta: 'textScore'}}, output: {w: {$rank: {}}}}}, {$project: {w: 1}}, {$sort: {_id: 1}}])
//= [{_id: 1, w: 4}, {_id: 2, w: 3}, {_id: 3, w: 1}, {_id: 4, w: 5}, {_id: 5, w: 2}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$setWindowFields: {output: {w: {$top: {sortBy: {m: {$meta: 'textScore'}, _id: 1}, output: '$_id'}}}}}, {$project: {w: 1}}, {$sort: {_id: 1}}])
//= [{_id: 1, w: 3}, {_id: 2, w: 3}, {_id: 3, w: 3}, {_id: 4, w: 3}, {_id: 5, w: 3}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$fill: {sortBy: {_id: 1}, output: {l: {method: 'locf'}}}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$densify: {field: '_id', range: {step: 1, bounds: [0, 7]}}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 0}, {_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}, {_id: 6}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$lookup: {from: 'o', localField: 'k', foreignField: 'k', as: 'j'}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$lookup: {from: 'o', localField: 'k', foreignField: 'k', as: 'j'}}, {$unwind: '$j'}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 1, m: 0.75}, {_id: 3, m: 1.75}, {_id: 3, m: 1.75}, {_id: 5, m: 1.5}, {_id: 5, m: 1.5}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$lookup: {from: 'o', let: {m: {$meta: 'textScore'}}, pipeline: [{$limit: 1}, {$project: {_id: '$$m'}}], as: 'j'}}, {$project: {j: 1}}])
//= [{_id: 1, j: [{_id: 0.75}]}, {_id: 2, j: [{_id: 1.1}]}, {_id: 3, j: [{_id: 1.75}]}, {_id: 4, j: [{_id: 0.625}]}, {_id: 5, j: [{_id: 1.5}]}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$graphLookup: {from: 'o', startWith: '$k', connectFromField: 'k', connectToField: 'k', as: 'j'}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$unionWith: 'o'}, {$sort: {_id: -1}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 12}, {_id: 11}, {_id: 5, m: 1.5}, {_id: 4, m: 0.625}, {_id: 3, m: 1.75}, {_id: 2, m: 1.1}, {_id: 1, m: 0.75}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$unionWith: {coll: 'c', pipeline: [{$match: {$text: {$search: 'tea'}}}]}}, {$project: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, m: 0.75}, {_id: 1, m: 0.75}, {_id: 2, m: 1.1}, {_id: 2, m: 1.1}, {_id: 3, m: 1.75}, {_id: 3, m: 1.75}, {_id: 4, m: 0.625}, {_id: 4, m: 0.625}, {_id: 5, m: 1.5}, {_id: 5, m: 1.5}]

documents({_id: 1, k: 1, t: 'tea and cake', p: [3, 4], l: [2, 1]}, {_id: 2, k: 2, t: 'tea', p: [0, 2], l: [3]}, {_id: 3, k: 1, t: 'tea, tea, tea', p: [0.5, 0]},
  {_id: 4, k: 2, t: 'green tea with milk, sugar', p: [6, 8], l: [0]}, {_id: 5, k: 1, t: 'tea, tea', p: [1, 0]})
other('o', {_id: 11, k: 1}, {_id: 12, k: 1})
index({p: '2d'})
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$sort: {k: 1, _id: -1}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 5, m: Double(1)}, {_id: 3, m: 0.5}, {_id: 1, m: Double(5)}, {_id: 4, m: Double(10)}, {_id: 2, m: Double(2)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$set: {z: 1}}, {$sort: {k: 1, _id: -1}}, {$limit: 3}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 5, m: Double(1)}, {_id: 3, m: 0.5}, {_id: 1, m: Double(5)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$sort: {m: {$meta: 'geoNearDistance'}, _id: 1}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 4, m: Double(10)}, {_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 5, m: Double(1)}, {_id: 3, m: 0.5}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$unset: ['t', 'p']}, {$sort: {m: {$meta: 'geoNearDistance'}, _id: 1}}, {$limit: 2}])
//= [{_id: 4, k: 2, l: [0], d: Double(10)}, {_id: 1, k: 1, l: [2, 1], d: Double(5)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$limit: 9}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$sample: {size: 9}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$unwind: '$l'}, {$sort: {l: 1, _id: 1}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 4, m: Double(10)}, {_id: 1, m: Double(5)}, {_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$replaceWith: {_id: '$_id'}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$redact: '$$DESCEND'}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$match: {$expr: {$gt: [{$meta: 'geoNearDistance'}, 0.9]}}}, {$project: {k: 1}}])
//= error 40218 Location40218
//: query requires $geoNear distance metadata, but it is not available
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$limit: 9}, {$match: {$expr: {$gt: [{$meta: 'geoNearDistance'}, 0.9]}}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= error 40218 Location40218
//: query requires $geoNear distance metadata, but it is not available
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$group: {_id: '$k', m: {$max: {$meta: 'geoNearDistance'}}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(10)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$sort: {_id: 1}}, {$group: {_id: '$k', m: {$first: {$meta: 'geoNearDistance'}}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$group: {_id: '$k'}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1}, {_id: 2}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$group: {_id: '$k'}}, {$sort: {m: {$meta: 'geoNearDistance'}, _id: 1}}])
//= [{_id: 1}, {_id: 2}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$group: {_id: '$k', m: {$topN: {n: 2, sortBy: {m: {$meta: 'geoNearDistance'}, _id: 1}, output: '$_id'}}}}])
//= [{_id: 1, m: [1, 5]}, {_id: 2, m: [4, 2]}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$bucketAuto: {groupBy: '$_id', buckets: 2, output: {m: {$min: {$meta: 'geoNearDistance'}}}}}])
//= [{_id: {min: 1, max: 4}, m: 0.5}, {_id: {min: 4, max: 5}, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$bucketAuto: {groupBy: {$meta: 'geoNearDistance'}, buckets: 2}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: {min: 0.5, max: Double(5)}}, {_id: {min: Double(5), max: Double(10)}}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$facet: {a: [{$project: {m: {$meta: 'geoNearDistance'}}}, {$sort: {_id: 1}}], b: [{$count: 'n'}], c: [{$sort: {m: {$meta: 'geoNearDistance'}, _id: 1}}, {$limit: 2}, {$project: {m: {$meta: 'geoNearDistance'}}}]}}])
//= [{a: [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}], b: [{n: 5}], c: [{_id: 4, m: Double(10)}, {_id: 1, m: Double(5)}]}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$facet: {a: [{$limit: 1}]}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$setWindowFields: {partitionBy: '$k', sortBy: {_id: 1}, output: {w: {$push: {$meta: 'geoNearDistance'}}, s: {$shift: {by: 1, output: {$meta: 'geoNearDistance'}}}}}}, {$project: {w: 1, s: 1, m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, w: [Double(5), 0.5, Double(1)], s: 0.5, m: Double(5)}, {_id: 3, w: [Double(5), 0.5, Double(1)], s: Double(1), m: 0.5}, {_id: 5, w: [Double(5), 0.5, Double(1)], s: null, m: Double(1)}, {_id: 2, w: [Double(2), Double(10)], s: Double(10), m: Double(2)}, {_id: 4, w: [Double(2), Double(10)], s: null, m: Double(10)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$setWindowFields: {sortBy: {m: {$meta: 'geoNearDistance'}}, output: {w: {$rank: {}}}}}, {$project: {w: 1}}, {$sort: {_id: 1}}])
//= [{_id: 1, w: 2}, {_id: 2, w: 3}, {_id: 3, w: 5}, {_id: 4, w: 1}, {_id: 5, w: 4}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$setWindowFields: {output: {w: {$top: {sortBy: {m: {$meta: 'geoNearDistance'}, _id: 1}, output: '$_id'}}}}}, {$project: {w: 1}}, {$sort: {_id: 1}}])
//= [{_id: 1, w: 4}, {_id: 2, w: 4}, {_id: 3, w: 4}, {_id: 4, w: 4}, {_id: 5, w: 4}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$fill: {sortBy: {_id: 1}, output: {l: {method: 'locf'}}}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$densify: {field: '_id', range: {step: 1, bounds: [0, 7]}}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 0}, {_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}, {_id: 6}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$lookup: {from: 'o', localField: 'k', foreignField: 'k', as: 'j'}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$lookup: {from: 'o', localField: 'k', foreignField: 'k', as: 'j'}}, {$unwind: '$j'}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 1, m: Double(5)}, {_id: 3, m: 0.5}, {_id: 3, m: 0.5}, {_id: 5, m: Double(1)}, {_id: 5, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$lookup: {from: 'o', let: {m: {$meta: 'geoNearDistance'}}, pipeline: [{$limit: 1}, {$project: {_id: '$$m'}}], as: 'j'}}, {$project: {j: 1}}])
//= [{_id: 1, j: [{_id: Double(5)}]}, {_id: 2, j: [{_id: Double(2)}]}, {_id: 3, j: [{_id: 0.5}]}, {_id: 4, j: [{_id: Double(10)}]}, {_id: 5, j: [{_id: Double(1)}]}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$graphLookup: {from: 'o', startWith: '$k', connectFromField: 'k', connectToField: 'k', as: 'j'}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$unionWith: 'o'}, {$sort: {_id: -1}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 12}, {_id: 11}, {_id: 5, m: Double(1)}, {_id: 4, m: Double(10)}, {_id: 3, m: 0.5}, {_id: 2, m: Double(2)}, {_id: 1, m: Double(5)}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$unionWith: {coll: 'c', pipeline: [{$geoNear: {near: [0, 0], distanceField: 'd'}}]}}, {$project: {m: {$meta: 'geoNearDistance'}}}])
//= [{_id: 1, m: Double(5)}, {_id: 1, m: Double(5)}, {_id: 2, m: Double(2)}, {_id: 2, m: Double(2)}, {_id: 3, m: 0.5}, {_id: 3, m: 0.5}, {_id: 4, m: Double(10)}, {_id: 4, m: Double(10)}, {_id: 5, m: Double(1)}, {_id: 5, m: Double(1)}]
// On the other forms MongoDB loses it.
unsharded: aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$sort: {_id: -1}}, {$project: {m: {$meta: 'geoNearPoint'}}}])
//= [{_id: 5, m: [1, 0]}, {_id: 4, m: [6, 8]}, {_id: 3, m: [0.5, 0]}, {_id: 2, m: [0, 2]}, {_id: 1, m: [3, 4]}]
find({p: {$near: [0, 0]}}, {sort: {m: {$meta: 'geoNearDistance'}}, projection: {m: {$meta: 'geoNearDistance'}, t: 1}})
//= [{_id: 4, t: 'green tea with milk, sugar', m: Double(10)}, {_id: 1, t: 'tea and cake', m: Double(5)}, {_id: 2, t: 'tea', m: Double(2)}, {_id: 5, t: 'tea, tea', m: Double(1)}, {_id: 3, t: 'tea, tea, tea', m: 0.5}]
aggregate([{$geoNear: {near: [0, 0], distanceField: 'd'}}, {$limit: 9}, {$unwind: '$p'}, {$setWindowFields: {output: {w: {$sum: 1}}}},
  {$unwind: '$l'}, {$lookup: {from: 'o', localField: 'k', foreignField: 'k', as: 'j'}}, {$group: {_id: '$_id', m: {$sum: {$meta: 'geoNearDistance'}}}}])
//= [{_id: 1, m: Double(20)}, {_id: 2, m: Double(4)}, {_id: 4, m: Double(20)}]

// A stored field can have the name under which the daemons send a sort key.
documents(...[1, 2, 3, 4].map(_id => ({_id, t: 'tea', $sortValues: 5 - _id})))
other('o', {_id: 11, $sortValues: 'own'})
index({t: 'text'})
aggregate([{$match: {$text: {$search: 'tea'}}}, {$sort: {_id: 1}}, {$set: {m: {$meta: 'textScore'}}}])
//= [{_id: 1, t: 'tea', $sortValues: 4, m: 1.1}, {_id: 2, t: 'tea', $sortValues: 3, m: 1.1}, {_id: 3, t: 'tea', $sortValues: 2, m: 1.1}, {_id: 4, t: 'tea', $sortValues: 1, m: 1.1}]
aggregate([{$sort: {_id: -1}}, {$limit: 3}, {$set: {m: {$meta: 'sortKey'}}}])
//= [{_id: 4, t: 'tea', $sortValues: 1, m: [4]}, {_id: 3, t: 'tea', $sortValues: 2, m: [3]}, {_id: 2, t: 'tea', $sortValues: 3, m: [2]}]
aggregate([{$match: {$text: {$search: 'tea'}}}, {$unionWith: 'o'}, {$set: {m: {$meta: 'textScore'}}}])
//= error 40218 Location40218
//: PlanExecutor error during aggregation :: caused by :: query requires text score metadata, but it is not available
run({find: 'c', let: {x: {$meta: 'textScore'}}})
//= error 4890500 Location4890500
//: Command let Expression tried to access a field, but this is not allowed becauseCommand let Expressions run before the query examines any documents.
aggregate([{$set: {x: '$$x'}}], {let: {x: {$meta: 'geoNearDistance'}}})
//= error 4890500 Location4890500
//: Command let Expression tried to access a field, but this is not allowed becauseCommand let Expressions run before the query examines any documents.
