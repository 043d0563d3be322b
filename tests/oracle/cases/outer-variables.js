// The variables of a $lookup in the stages of its pipeline.

documents({_id: 1, at: {type: 'Point', coordinates: [3, 3]}, pair: [1, 1], r: 1000, k: 1, name: 'v'},
  {_id: 2, at: {type: 'Point', coordinates: [1, 1]}, pair: [3, 3], r: 200000, k: 2, name: 'v'})
index({at: '2dsphere'})
other('o', {_id: 1, v: 1}, {_id: 2, v: 2}, {_id: 3, v: 3})
on('unsharded', 'range')

aggregate([{$lookup: {from: 'c', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$geoNear: {near: '$$p', distanceField: 'd'}}, {$project: {_id: 1}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 1}, {_id: 2}]}, {_id: 2, s: [{_id: 2}, {_id: 1}]}]
aggregate([{$lookup: {from: 'c', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$geoNear: {near: '$$d.at', maxDistance: '$$r', distanceField: 'd'}}, {$project: {_id: 1}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 1}]}, {_id: 2, s: [{_id: 2}]}]
aggregate([{$lookup: {from: 'c', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$geoNear: {near: {type: 'Point', coordinates: '$$pair'}, minDistance: {$multiply: ['$$r', 2]}, distanceField: 'd'}}, {$project: {_id: 1}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 1}]}, {_id: 2, s: []}]
aggregate([{$lookup: {from: 'c', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$geoNear: {near: '$$pair', spherical: true, distanceField: 'd', query: {$expr: {$eq: [{$divide: [2, '$$k']}, '$k']}}}}, {$project: {_id: 1}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 2}]}, {_id: 2, s: [{_id: 1}]}]
aggregate([{$lookup: {from: 'c', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$geoNear: {near: '$$k', distanceField: 'd'}}, {$project: {_id: 1}}]}}, {$project: {s: 1}}])
//= error 5860401 Location5860401
//: PlanExecutor error during aggregation :: caused by :: $geoNear requires near argument to be a GeoJSON object or a legacy point(array)
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$limit: 1}, {$unionWith: {coll: 'c', pipeline: [{$geoNear: {near: '$$p', distanceField: 'd'}}, {$limit: 1}]}}, {$project: {_id: 1}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 1}, {_id: 1}]}, {_id: 2, s: [{_id: 1}, {_id: 2}]}]
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$bucket: {groupBy: '$v', boundaries: [0, '$$k', 9]}}]}}, {$project: {s: 1}}])
//= error 40191 Location40191
//: The $bucket 'boundaries' field must be an array of constant values, but found value: "$$k".
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$bucket: {groupBy: '$v', boundaries: [0, 2], default: '$$r'}}]}}, {$project: {s: 1}}])
//= error 40195 Location40195
//: The $bucket 'default' field must be a constant expression, but found: "$$r".
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$bucket: {groupBy: '$v', boundaries: [0, 2], default: {$add: [2, 3]}}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 0, count: 1}, {_id: 5, count: 2}]}, {_id: 2, s: [{_id: 0, count: 1}, {_id: 5, count: 2}]}]
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$bucketAuto: {groupBy: {$add: ['$v', '$$k']}, buckets: 2}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: {min: 2, max: 4}, count: 2}, {_id: {min: 4, max: 4}, count: 1}]}, {_id: 2, s: [{_id: {min: 3, max: 5}, count: 2}, {_id: {min: 5, max: 5}, count: 1}]}]
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$setWindowFields: {sortBy: {v: 1}, output: {w: {$shift: {output: '$v', by: 1, default: '$$k'}}}}}]}}, {$project: {s: 1}}])
//= error 9 FailedToParse
//: '$shift:default' expression must yield a constant value.
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$setWindowFields: {sortBy: {v: 1}, output: {w: {$sum: '$v', window: {documents: [0, '$$k']}}}}}]}}, {$project: {s: 1}}])
//= error 9 FailedToParse
//: Window bounds must be 'unbounded', 'current', or a number.
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$setWindowFields: {partitionBy: '$$k', sortBy: {v: 1}, output: {w: {$firstN: {n: '$$k', input: '$v'}}}}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 1, v: 1, w: [1]}, {_id: 2, v: 2, w: [1]}, {_id: 3, v: 3, w: [1]}]}, {_id: 2, s: [{_id: 1, v: 1, w: [1, 2]}, {_id: 2, v: 2, w: [1, 2]}, {_id: 3, v: 3, w: [1, 2]}]}]
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$group: {_id: null, p: {$percentile: {input: '$v', p: [{$divide: ['$$k', 2]}], method: 'approximate'}}}}]}}, {$project: {s: 1}}])
//= error 7750300 Location7750300
//: The $percentile 'p' field must be an array of constant values, but found value: [ { $divide: [ "$$k", 2 ] } ].
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$limit: 1}, {$project: {p: {$percentile: {input: [1, 2, 3], p: [{$divide: ['$$k', 2]}], method: 'approximate'}}}}]}}, {$project: {s: 1}}])
//= error 7750300 Location7750300
//: Invalid $project :: caused by :: The $percentile 'p' field must be an array of constant values, but found value: [ { $divide: [ "$$k", 2 ] } ].
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$limit: 1}, {$fill: {output: {z: {value: '$$k'}}}}, {$set: {g: {$getField: '$$name'}}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 1, v: 1, z: 1, g: 1}]}, {_id: 2, s: [{_id: 1, v: 1, z: 2, g: 1}]}]
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$redact: {$cond: [{$eq: ['$v', '$$k']}, '$$KEEP', '$$PRUNE']}}, {$facet: {a: [{$replaceWith: {k: '$$k'}}]}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{a: [{k: 1}]}]}, {_id: 2, s: [{a: [{k: 2}]}]}]
aggregate([{$lookup: {from: 'o', let: {p: '$at', pair: '$pair', r: '$r', k: '$k', d: '$$ROOT', name: '$name'}, as: 's', pipeline: [{$limit: 1}, {$graphLookup: {from: 'o', startWith: '$$k', connectFromField: 'v', connectToField: '_id', as: 'g', restrictSearchWithMatch: {$expr: {$eq: ['$v', '$$k']}}}}]}}, {$project: {s: 1}}])
//= [{_id: 1, s: [{_id: 1, v: 1, g: [{_id: 1, v: 1}]}]}, {_id: 2, s: [{_id: 1, v: 1, g: [{_id: 2, v: 2}]}]}]
aggregate([{$geoNear: {near: '$$p', maxDistance: '$$r', distanceField: 'd'}}, {$project: {_id: 1}}], {let: {p: {type: 'Point', coordinates: [1, 1]}, r: 10}})
//= [{_id: 2}]
aggregate([{$geoNear: {near: [0, 0], spherical: true, distanceField: 'd', includeLocs: 'd'}}, {$group: {_id: null, ids: {$push: '$_id'}}}])
//= [{_id: null, ids: [2, 1]}]
aggregate([{$geoNear: {near: [4, 4], spherical: true, distanceField: 'd', includeLocs: 'd.at'}}, {$limit: 1}, {$project: {d: 1}}])
//= [{_id: 1, d: {at: {type: 'Point', coordinates: [3, 3]}}}]
aggregate([{$merge: {into: 'o', let: null, whenMatched: [{$set: {n: '$$new.k'}}]}}])
//= []
aggregate([{$merge: {into: 'o', let: null}}])
//= []
aggregate([{$merge: {into: 'o', whenMatched: null}}])
//= error 51191 Location51191
//: $merge 'whenMatched' field  must be either a string or an array, but found null
aggregate([{$merge: {into: 'o', whenNotMatched: null}}])
//= []
aggregate([{$merge: {into: 'o', on: null}}])
//= error 51186 Location51186
//: $merge 'on' field  must be either a string or an array of strings, but found null
aggregate([{$unionWith: {coll: 'o', pipeline: null}}, {$count: 'n'}])
//= error 14 TypeMismatch
//: A pipeline must be an array of objects
run({update: 'c', updates: [{q: {$expr: {$eq: ['$k', '$$k']}}, u: [{$set: {n: '$$k'}}], c: {k: 2}, multi: true}]})
//= unsharded: {nModified: 1, n: 1} leaves {_id: 2, at: {type: 'Point', coordinates: [1, 1]}, pair: [3, 3], r: 200000, k: 2, name: 'v', n: 2}
//= range: {nModified: 0, n: 0} error 17276 at 0
//: Could not parse update query { $expr: { $eq: [ "$k", "$$k" ] } } :: caused by :: Use of undefined variable: k
run({update: 'c', updates: [{q: {$expr: {$eq: ['$k', '$$k']}}, u: [{$set: {n: '$$k'}}], c: {k: 2}}]})
//= unsharded: {nModified: 1, n: 1} leaves {_id: 2, at: {type: 'Point', coordinates: [1, 1]}, pair: [3, 3], r: 200000, k: 2, name: 'v', n: 2}
//= range: {nModified: 0, n: 0} error 17276 at 0
//: Could not parse update query { $expr: { $eq: [ "$k", "$$k" ] } } :: caused by :: Use of undefined variable: k
run({update: 'c', updates: [{q: {$expr: {$eq: ['$k', '$$k']}}, u: [{$set: {n: '$$k'}}], c: {k: 2}, multi: true}], let: {k: 1}})
//= {nModified: 1, n: 1} leaves {_id: 2, at: {type: 'Point', coordinates: [1, 1]}, pair: [3, 3], r: 200000, k: 2, name: 'v', n: 2}

documents({_id: 1, price: 9, items: [{price: 3}, {price: 4}], one: {price: 5}})
on('unsharded', 'range')
expression({$map: {input: '$items', as: 'CURRENT', in: ['$price', '$$CURRENT.price', '$$ROOT.price', {$getField: 'price'}]}})
//= [{_id: 1, v: [[3, 3, 9, 3], [4, 4, 9, 4]]}]
expression({$filter: {input: '$items', as: 'CURRENT', cond: {$gt: ['$price', 3]}}})
//= [{_id: 1, v: [{price: 4}]}]
expression({$let: {vars: {CURRENT: '$one'}, in: '$price'}})
//= [{_id: 1, v: 5}]
expression({$let: {vars: {CURRENT: '$items'}, in: '$price'}})
//= [{_id: 1, v: [3, 4]}]
expression({$let: {vars: {CURRENT: 1}, in: '$price'}})
//= [{_id: 1}]
expression({$let: {vars: {ROOT: '$one'}, in: '$price'}})
//= error 9 FailedToParse
//: Invalid $project :: caused by :: 'ROOT' starts with an invalid character for a user variable name
aggregate([{$set: {price: 0}}, {$match: {$expr: {$let: {vars: {CURRENT: '$one'}, in: {$eq: ['$price', 5]}}}}}, {$count: 'n'}])
//= [{n: 1}]
