// Rarely used forms of dates, projections, upserts, stages and index options.

documents({_id: 1, rows: [[{v: [1, 2, 3]}], {v: [4, 5], w: [[{v: [6, 7]}]]}], a: [4, 5], b: [{k: 1}]})
on('unsharded')
expression({$dateFromString: {dateString: '2031-03-09 08:15:30.5', format: '%Y-%m-%d %H:%M:%S.%L'}})
//= [{_id: 1, v: ISODate('2031-03-09T08:15:30.500Z')}]
expression({$dateFromString: {dateString: '2031-03-09 08:15:30.05Z', format: '%Y-%m-%d %H:%M:%S.%LZ'}})
//= [{_id: 1, v: ISODate('2031-03-09T08:15:30.050Z')}]
expression({$dateFromString: {dateString: '2031-03-09 08:15:30.1234', format: '%Y-%m-%d %H:%M:%S.%L'}})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Error parsing date string '2031-03-09 08:15:30.1234'; 23: Trailing data '4'
expression({$dateFromString: {dateString: '31-03-09', format: '%Y-%m-%d'}})
//= [{_id: 1, v: ISODate('0031-03-09T00:00:00.000Z')}]
expression({$toDate: '2031-03-09T08:15.30'})
//= [{_id: 1, v: ISODate('2031-03-09T08:15:30.000Z')}]
expression({$toDate: '2031-03-09 08.15.30.25'})
//= [{_id: 1, v: ISODate('2031-03-09T08:15:30.250Z')}]
expression({$toDate: '2031-03-09 08.15'})
//= [{_id: 1, v: ISODate('2031-03-09T08:15:00.000Z')}]
expression({$toDate: '2031-03-09 8:5:3'})
//= [{_id: 1, v: ISODate('2031-03-09T08:05:03.000Z')}]
expression({$toDate: '2031-03-09 08:15.5'})
//= [{_id: 1, v: ISODate('2031-03-09T08:15:05.000Z')}]
expression({$setField: {field: 'role\0x', input: {}, value: 1}})
//= error 9534700 Location9534700
//: Invalid $project :: caused by :: $setField: 'field' cannot contain an embedded null byte
expression({$unsetField: {field: '\0x', input: {}}})
//= error 9534700 Location9534700
//: Invalid $project :: caused by :: $setField: 'field' cannot contain an embedded null byte
expression({$getField: {field: 'a\0x', input: {a: 1}}})
//= [{_id: 1}]
expression({$arrayToObject: [[['a\0x', 1]]]})
//= error 4940400 Location4940400
//: Failed to optimize pipeline :: caused by :: Key field cannot contain an embedded null byte
aggregate([{$project: {x: '$a\0x'}}])
//= error 16411 Location16411
//: Invalid $project :: caused by :: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not contain 'a\u0000x'.
aggregate([{$unset: 'a\0x'}])
//= error 9527900 Location9527900
//: illegal embedded NUL byte
aggregate([{$unwind: '$a\0x'}])
//= error 16419 Location16419
//: field path must not contain embedded null characters
aggregate([{$unwind: {path: '$a', includeArrayIndex: 'i\0x'}}])
//= error 16411 Location16411
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not contain 'i\u0000x'.
aggregate([{$lookup: {from: 'c', localField: '_id', foreignField: '_id', as: 'a\0x'}}])
//= error 16411 Location16411
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not contain 'a\u0000x'.
aggregate([{$graphLookup: {from: 'c', startWith: 1, connectFromField: '_id', connectToField: '_id', as: 'a\0x'}}])
//= error 16411 Location16411
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not contain 'a\u0000x'.
update({_id: 1}, {$rename: {a: 'role\0x'}})
//= {nModified: 0, n: 0} error 9867600 at 0
//: Field name can't contain null bytes
find({}, {projection: {'rows.v': {$slice: -1}}})
//= [{_id: 1, rows: [[{v: [1, 2, 3]}], {v: [5], w: [[{v: [6, 7]}]]}], a: [4, 5], b: [{k: 1}]}]
find({}, {projection: {'rows.w.v': {$slice: 1}, a: 0}})
//= [{_id: 1, rows: [[{v: [1, 2, 3]}], {v: [4, 5], w: [[{v: [6, 7]}]]}], b: [{k: 1}]}]
find({}, {projection: {'rows.v': {$slice: 1}, a: 1}})
//= [{_id: 1, rows: [[{v: [1, 2, 3]}], {v: [4]}], a: [4, 5]}]
find({}, {projection: {'rows.v': {$slice: 1}, 'rows.w': 0}})
//= [{_id: 1, rows: [[{v: [1, 2, 3]}], {v: [4]}], a: [4, 5], b: [{k: 1}]}]
update({$or: [{sku: 'a1'}, {sku: 'a1'}], _id: 7}, {$inc: {n: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 7}]} leaves {_id: 7, sku: 'a1', n: 1}
update({$or: [{_id: 7, k: 1}, {k: 1, _id: 7}]}, {$inc: {n: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: ObjectId()}]} leaves {_id: ObjectId(), n: 1}
update({$or: [{sku: 'a1', k: 1}, {sku: 'a1', k: 2}], _id: 7}, {$inc: {n: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 7}]} leaves {_id: 7, n: 1}
update({$or: [{sku: 'a1'}, {sku: 'a2'}], _id: 7}, {$inc: {n: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 7}]} leaves {_id: 7, n: 1}
update({sku: {$in: ['a1', 'a1']}, _id: 7}, {$inc: {n: 1}}, {upsert: true})
//= {nModified: 0, n: 1, upserted: [{index: 0, _id: 7}]} leaves {_id: 7, sku: 'a1', n: 1}
update({sku: {$all: ['a1', 'a1']}, _id: 7}, {$inc: {n: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 54 at 0
//: cannot infer query fields to set, path 'sku' is matched twice
update({$and: [{sku: 'a1'}, {sku: 'a1'}], _id: 7}, {$inc: {n: 1}}, {upsert: true})
//= {nModified: 0, n: 0} error 54 at 0
//: cannot infer query fields to set, path 'sku' is matched twice
aggregate([{$sort: {r: {$meta: 'randVal'}}}, {$count: 'n'}])
//= [{n: 1}]
aggregate([{$project: {s: {$range: [0, 100]}}}, {$unwind: '$s'}, {$set: {t: {$reduce: {input: {$range: [0, 18]}, initialValue: 'x', in: {$concat: ['$$value', '$$value']}}}}},
  {$facet: {all: [{$match: {}}]}}, {$project: {n: {$size: '$all'}}}])
//= [{n: 100}]
aggregate([{$project: {s: {$range: [0, 100]}}}, {$unwind: '$s'}, {$set: {t: {$reduce: {input: {$range: [0, 18]}, initialValue: 'x', in: {$concat: ['$$value', '$$value']}}}}},
  {$facet: {all: [{$match: {}}]}}])
//= error 10334 BSONObjectTooLarge
//: PlanExecutor error during aggregation :: caused by :: BSONObj size: 26217705 (0x1900CE9) is invalid. Size must be between 0 and 16793600(16MB) First element: all: [ { _id: 1, s: 0, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 1, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 2, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 3, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 4, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 5, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 6, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 7, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 8, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 9, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 10, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 11, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 12, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 13, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 14, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 15, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 16, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 17, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 18, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 19, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 20, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 21, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 22, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 23, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 24, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 25, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 26, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 27, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 28, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 29, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 30, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 31, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 32, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 33, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 34, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 35, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 36, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 37, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 38, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 39, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 40, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 41, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 42, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 43, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 44, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 45, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 46, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 47, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 48, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 49, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 50, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 51, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 52, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 53, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 54, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 55, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 56, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 57, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 58, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 59, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 60, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 61, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 62, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 63, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 64, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 65, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 66, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 67, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 68, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 69, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 70, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 71, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 72, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 73, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 74, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 75, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 76, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 77, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 78, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 79, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 80, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 81, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 82, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 83, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 84, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 85, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 86, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 87, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 88, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 89, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 90, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 91, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 92, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 93, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 94, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 95, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 96, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 97, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 98, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." }, { _id: 1, s: 99, t: "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx..." } ]
all(run({create: 'v', viewOn: 'c'}), run({aggregate: 'v', pipeline: [{$collStats: {latencyStats: {}}}, {$count: 'n'}], cursor: {}}),
  run({aggregate: 'v', pipeline: [{$collStats: {storageStats: {}}}], cursor: {}}), run({aggregate: 'v', pipeline: [{$collStats: {count: {}}}], cursor: {}}),
  run({aggregate: 'v', pipeline: [{$collStats: {queryExecStats: {}}}], cursor: {}}), run({drop: 'v'}))
//= {}; [{n: 1}]; error 166 CommandNotSupportedOnView; error 166 CommandNotSupportedOnView; error 166 CommandNotSupportedOnView; {}
//: PlanExecutor error during aggregation :: caused by :: Namespace DB.v is a view, not a collection; PlanExecutor error during aggregation :: caused by :: Namespace DB.v is a view, not a collection; PlanExecutor error during aggregation :: caused by :: Namespace DB.v is a view, not a collection
all(run({create: 'n', collation: {locale: 'en', numericOrdering: true}}), run({insert: 'n', documents: [{v: '5'}, {v: '30'}, {v: '400'}]}),
  run({aggregate: 'n', pipeline: [{$bucket: {groupBy: '$v', boundaries: ['4', '20', '300'], default: 'other'}}], cursor: {}}),
  run({aggregate: 'n', pipeline: [{$bucket: {groupBy: '$v', boundaries: ['20', '300', '4']}}], cursor: {}}), run({drop: 'n'}))
//= {}; {n: 3}; [{_id: '4', count: 1}, {_id: '20', count: 1}, {_id: 'other', count: 1}]; error 40194 Location40194; {}
//: The 'boundaries' option to $bucket must be sorted, but elements 1 and 2 are not in ascending order ("300" is not less than "4").
all(run({create: 'i'}), run({createIndexes: 'i', indexes: [{key: {t: 'text'}, name: 't', weights: '$**'}]}), run({listIndexes: 'i'}), run({drop: 'i'}))
//= {}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_fts: 'text', _ftsx: 1}, name: 't', weights: {'$**': 1, t: 1}, default_language: 'english', language_override: 'language', textIndexVersion: 3}, {v: 2, key: {_id: 1}, name: '_id_'}]; {}
all(run({create: 'i'}), run({createIndexes: 'i', indexes: [{key: {t: 'text'}, name: 't', weights: 'x'}]}), run({drop: 'i'}))
//= {}; error 67 CannotCreateIndex; {}
//: Error in specification { key: { t: "text" }, name: "t", weights: "x", v: 2 } :: caused by :: text index option 'weights' must be an object
all(run({create: 'i'}), run({createIndexes: 'i', indexes: [{key: {k: 1}, name: 'k', safe: true}], ignoreUnknownIndexOptions: true}), run({listIndexes: 'i'}), run({drop: 'i'}))
//= {}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {k: 1}, name: 'k'}]; {}
all(run({create: 'i'}), run({createIndexes: 'i', indexes: [{key: {t: 'text'}, name: 't'}, {key: {g: '2dsphere'}, name: 'g'}]}),
  run({createIndexes: 'i', indexes: [{key: {t: 'text'}, name: 't', textIndexVersion: 2}]}),
  run({createIndexes: 'i', indexes: [{key: {g: '2dsphere'}, name: 'g', '2dsphereIndexVersion': 2}]}), run({drop: 'i'}))
//= {}; {numIndexesBefore: 1, numIndexesAfter: 3, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 3, numIndexesAfter: 3, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {numIndexesBefore: 3, numIndexesAfter: 3, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {}
all(run({create: 'i'}), run({createIndexes: 'i', indexes: [{key: {n: 1}, name: 'n', unique: true, partialFilterExpression: {g: {$geoWithin: {$centerSphere: [[8, 47], 0.1]}}}}]}),
  run({insert: 'i', documents: [{_id: 1, n: 1, g: [8, 47]}, {_id: 2, n: 1, g: [50, 0]}]}), run({find: 'i', hint: 'n'}), run({count: 'i', query: {n: 1}}), run({drop: 'i'}))
//= {}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 2}; [{_id: 1, n: 1, g: [8, 47]}]; {n: 2}; {}
all(run({create: 'i'}), run({createIndexes: 'i', indexes: [{key: {n: 1}, name: 'n', partialFilterExpression: {g: {$geoIntersects: {$geometry: {type: 'Point', coordinates: [1, 1]}}}}}]}), run({drop: 'i'}))
//= {}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {}

documents({_id: 1, org: {id: 4, lang: 2}, body: 'green tea', tags: {a: 1}}, {_id: 2, org: {id: 4, lang: 3}, body: 'black tea'})
index({'org.id': 1, 'org.lang': 1, body: 'text'})
on('unsharded', 'range')
find({'org.id': 4, 'org.lang': 2, $text: {$search: 'tea'}}, {projection: {_id: 1}})
//= [{_id: 1}]
find({'org.id': 4, $text: {$search: 'tea'}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: $and\n    org.id $eq 4\n    TEXT : query=tea, language=english, caseSensitive=0, diacriticSensitive=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: failed to use text index to satisfy $text query (if text index is compound, are equality predicates given for all prefix fields?)

documents({_id: 1, tenant: 3, attr: {x: 1}}, {_id: 2, attr: {x: 2}}, {_id: 3, tenant: null}, {_id: 4, tenant: 5})
index({tenant: 1, 'attr.$**': 1})
index({'$**': 1})
on('unsharded', 'range')
find({tenant: {$exists: true}}, {projection: {_id: 1}, hint: {tenant: 1, 'attr.$**': 1}})
//= [{_id: 1}, {_id: 3}, {_id: 4}]
find({$or: [{tenant: 3}, {'attr.x': {$gte: 1}}]}, {projection: {_id: 1}, hint: {'$**': 1}})
//= [{_id: 1}, {_id: 2}]
find({$or: [{tenant: 3}, {'attr.x': null}]}, {projection: {_id: 1}, hint: {'$**': 1}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: $or\n    attr.x $eq null\n    tenant $eq 3\nSort: {}\nProj: { _id: 1 }\n planner returned error :: caused by :: No query solutions

documents({_id: 1, kind: 'empty', n: 0, p: [7, 48.0001]}, {_id: 2, kind: 'full', n: 4, p: [7, 47.9999]})
on('unsharded', 'range')
aggregate([{$set: {r: {$divide: [8, '$n']}}}, {$match: {$or: [{kind: 'full', r: {$gt: 1}}]}}, {$project: {r: 1}}])
//= [{_id: 2, r: Double(2)}]
distinct('_id', {p: {$geoWithin: {$center: [[7, 48], 0.0001]}}})
//= [1, 2]
distinct('_id', {p: {$geoWithin: {$center: [[7, 48], 0.00009999]}}})
//= []

documents({_id: 1, y: -Infinity}, {_id: 2, y: 4}, {_id: 3, y: 6}, {_id: 4, y: 9}, {_id: 5, y: Infinity}, {_id: 6, y: NaN})
on('unsharded')
aggregate([{$setWindowFields: {sortBy: {_id: 1}, output: {p: {$covariancePop: ['$_id', '$y'], window: {documents: ['unbounded', 0]}}}}}])
//= [{_id: 1, y: -Infinity, p: null}, {_id: 2, y: 4, p: Double(0)}, {_id: 3, y: 6, p: -Infinity}, {_id: 4, y: 9, p: -Infinity}, {_id: 5, y: Infinity, p: NaN}, {_id: 6, y: NaN, p: NaN}]
aggregate([{$setWindowFields: {sortBy: {_id: 1}, output: {s: {$covarianceSamp: ['$_id', '$y'], window: {documents: [-2, 0]}}}}}])
//= [{_id: 1, y: -Infinity, s: null}, {_id: 2, y: 4, s: null}, {_id: 3, y: 6, s: -Infinity}, {_id: 4, y: 9, s: 2.5}, {_id: 5, y: Infinity, s: Infinity}, {_id: 6, y: NaN, s: null}]

documents({_id: 1, o: {id: 1, at: {type: 'LineString', coordinates: [[5, 5], [9, 9]]}}}, {_id: 2, o: {id: 1, at: {type: 'Point', coordinates: [2, 2]}}},
  {_id: 3, o: {id: 2, at: {type: 'Point', coordinates: [1, 1]}}}, {_id: 4, o: [{id: 1, at: {type: 'Point', coordinates: [40, 40]}}, {id: 2, at: {type: 'Point', coordinates: [30, 30]}}]})
index({'o.id': 1, 'o.at': '2dsphere'})
on('unsharded', 'range')
aggregate([{$geoNear: {near: {type: 'Point', coordinates: [1, 1]}, query: {'o.id': 1}, distanceField: 'd'}}, {$group: {_id: null, ids: {$push: '$_id'}}}])
//= [{_id: null, ids: [2, 1, 4]}]
find({'o.id': 1, 'o.at': {$near: {$geometry: {type: 'Point', coordinates: [1, 1]}, $maxDistance: 200000}}}, {projection: {_id: 1}})
//= [{_id: 2}]
