// Texts by words: what matches, and with which score.
documents(
  {_id: 1, s: 'The quick brown fox jumps over the lazy dog', t: 'fox', k: 1},
  {_id: 2, s: 'Foxes are quick; quick foxes run. Quick!', k: 2},
  {_id: 3, s: 'a lazy afternoon with coffee and cake', t: 'Coffee', k: 1},
  {_id: 4, s: 'Café au lait, CAFÉ noir', t: 'drinks', k: 2},
  {_id: 5, s: 'running runner runs ran run', k: 1},
  {_id: 6, s: ['one brown bear', 'two brown bears'], k: 2},
  {_id: 7, s: 5, t: null, k: 1},
  {_id: 8, k: 2},
  {_id: 9, s: 'non-stop high-quality e-mail don\'t it\'s O\'Reilly', k: 1},
  {_id: 10, s: '', t: 'the and of', k: 1},
  {_id: 11, s: 'brown', t: 'brown', k: 2},
  {_id: 12, s: 'Straße in Köln', t: 'naïve résumé', k: 1})
index({s: 'text', t: 'text'})
on('unsharded', 'range')

find({$text: {$search: 'fox'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 1.6833333333333336}, {_id: 2, score: Double(1)}]
find({$text: {$search: 'quick'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 0.5833333333333334}, {_id: 2, score: 1.3125}]
find({$text: {$search: 'quick fox'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 2.266666666666667}, {_id: 2, score: 2.3125}]
find({$text: {$search: 'quick quick fox'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 2.266666666666667}, {_id: 2, score: 2.3125}]
find({$text: {$search: 'coffee'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 3, score: 1.625}]
find({$text: {$search: 'cafe'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 4, score: 1.0499999999999998}]
find({$text: {$search: 'café', $diacriticSensitive: true}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 4, score: 1.0499999999999998}]
find({$text: {$search: 'cafe', $diacriticSensitive: true}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= []
find({$text: {$search: 'CAFÉ', $diacriticSensitive: true, $caseSensitive: true}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 4, score: 1.0499999999999998}]
find({$text: {$search: 'Quick', $caseSensitive: true}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 2, score: 1.3125}]
find({$text: {$search: 'quick', $caseSensitive: true}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 0.5833333333333334}, {_id: 2, score: 1.3125}]
find({$text: {$search: 'run'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 2, score: 0.5833333333333334}, {_id: 5, score: 1.4000000000000001}]
find({$text: {$search: 'brown'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 0.5833333333333334}, {_id: 11, score: 2.2}, {_id: 6, score: 1.3333333333333333}]
find({$text: {$search: 'brown bear'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 0.5833333333333334}, {_id: 11, score: 2.2}, {_id: 6, score: 2.6666666666666665}]
find({$text: {$search: '"brown bear"'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 6, score: 2.6666666666666665}]
find({$text: {$search: '"quick brown" dog'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 1.75}]
find({$text: {$search: '"Quick Brown"', $caseSensitive: true}}, {projection: {_id: 1}})
//= []
find({$text: {$search: '"quick brown" "lazy dog"'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 2.3333333333333335}]
find({$text: {$search: 'brown -bear'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 0.5833333333333334}, {_id: 11, score: 2.2}]
find({$text: {$search: 'brown -"brown fox"'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 11, score: 2.2}, {_id: 6, score: 1.3333333333333333}]
find({$text: {$search: '-brown'}}, {projection: {_id: 1}})
//= []
find({$text: {$search: '"lazy"'}}, {projection: {_id: 1}})
//= [{_id: 1}, {_id: 3}]
find({$text: {$search: 'the'}}, {projection: {_id: 1}})
//= []
find({$text: {$search: ''}}, {projection: {_id: 1}})
//= []
find({$text: {$search: 'the fox', $language: 'none'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 1.6833333333333336}, {_id: 2, score: Double(1)}]
find({$text: {$search: 'high-quality'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 9, score: 1.1428571428571428}]
find({$text: {$search: 'non -stop'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= []
find({$text: {$search: 'mail'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 9, score: 0.5714285714285714}]
find({$text: {$search: "don't"}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= []
find({$text: {$search: "reilly"}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= []
find({$text: {$search: 'strasse'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= []
find({$text: {$search: 'straße koln'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 12, score: 1.5}]
find({$text: {$search: 'resume naive'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 12, score: 0.75}]
find({$text: {$search: 'brown'}, k: 2}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 6}]
find({$text: {$search: 'brown'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}, sort: {score: {$meta: 'textScore'}, _id: 1}})
//= [{_id: 11, score: 2.2}, {_id: 6, score: 1.3333333333333333}, {_id: 1, score: 0.5833333333333334}]
find({$text: {$search: 'brown'}}, {projection: {_id: 1}, sort: {score: {$meta: 'textScore'}, _id: 1}})
//= [{_id: 11}, {_id: 6}, {_id: 1}]
find({$text: {$search: 'brown fox quick'}}, {projection: {_id: 1}, sort: {_: {$meta: 'textScore'}, _id: 1}, limit: 2})
//= [{_id: 1}, {_id: 2}]
find({$text: {$search: 'brown fox quick'}}, {projection: {_id: 1}, sort: {_: {$meta: 'textScore'}, _id: 1}, skip: 1, limit: 2})
//= [{_id: 2}, {_id: 11}]
find({$text: {$search: 'brown fox quick'}}, {projection: {_id: 1}, sort: {k: 1, _: {$meta: 'textScore'}, _id: 1}})
//= [{_id: 1}, {_id: 2}, {_id: 11}, {_id: 6}]
find({$text: {$search: 'brown'}}, {projection: {_id: 1}, sort: {_id: -1}})
//= [{_id: 11}, {_id: 6}, {_id: 1}]
find({$text: {$search: 'brown'}}, {projection: {k: 1, score: {$meta: 'textScore'}}, sort: {score: {$meta: 'textScore'}, _id: 1}})
//= [{_id: 11, k: 2, score: 2.2}, {_id: 6, k: 2, score: 1.3333333333333333}, {_id: 1, k: 1, score: 0.5833333333333334}]
find({$text: {$search: 'brown'}}, {projection: {s: 0, t: 0, score: {$meta: 'textScore'}}, sort: {score: {$meta: 'textScore'}, _id: 1}})
//= [{_id: 11, k: 2, score: 2.2}, {_id: 6, k: 2, score: 1.3333333333333333}, {_id: 1, k: 1, score: 0.5833333333333334}]
find({$text: {$search: 'brown'}}, {projection: {score: {$meta: 'textScore'}}, sort: {score: {$meta: 'textScore'}, _id: 1}, limit: 1})
//= [{_id: 11, s: 'brown', t: 'brown', k: 2, score: 2.2}]
find({$or: [{$text: {$search: 'cake'}}, {_id: 8}]}, {projection: {_id: 1}})
//= [{_id: 3}, {_id: 8}]
find({$and: [{$text: {$search: 'brown'}}, {k: {$gt: 1}}]}, {projection: {_id: 1}})
//= [{_id: 11}, {_id: 6}]
count({$text: {$search: 'brown'}})
//= {n: 3}
distinct('k', {$text: {$search: 'brown'}})
//= [1, 2]
updateMany({$text: {$search: 'brown'}}, {$set: {hit: 1}})
//= {nModified: 3, n: 3} leaves {_id: 1, s: 'The quick brown fox jumps over the lazy dog', t: 'fox', k: 1, hit: 1}, {_id: 11, s: 'brown', t: 'brown', k: 2, hit: 1}, {_id: 6, s: ['one brown bear', 'two brown bears'], k: 2, hit: 1}
remove({$text: {$search: 'cake'}})
//= {n: 1} without 3
unsharded: findAndModify({query: {$text: {$search: 'cake'}}, update: {$set: {hit: 1}}})
//= {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 3, s: 'a lazy afternoon with coffee and cake', t: 'Coffee', k: 1}} leaves {_id: 3, s: 'a lazy afternoon with coffee and cake', t: 'Coffee', k: 1, hit: 1}
all(update({_id: 3}, {$set: {s: 'brown'}}), find({$text: {$search: 'brown'}}, {projection: {_id: 1}}), find({$text: {$search: 'cake'}}, {projection: {_id: 1}}))
//= {nModified: 1, n: 1}; [{_id: 11}, {_id: 1}, {_id: 3}, {_id: 6}]; [] leaves {_id: 3, s: 'brown', t: 'Coffee', k: 1}
aggregate([{$match: {$text: {$search: 'brown'}}}, {$project: {_id: 1, score: {$meta: 'textScore'}}}])
//= [{_id: 1, score: 0.5833333333333334}, {_id: 11, score: 2.2}, {_id: 6, score: 1.3333333333333333}]
range: aggregate([{$match: {$text: {$search: 'brown'}}}, {$sort: {score: {$meta: 'textScore'}, _id: 1}}, {$project: {_id: 1}}])
//= [{_id: 11}, {_id: 6}, {_id: 1}]
aggregate([{$match: {$text: {$search: 'brown'}}}, {$sort: {score: {$meta: 'textScore'}, _id: 1}}, {$limit: 2}, {$project: {_id: 1, score: {$meta: 'textScore'}}}])
//= [{_id: 11, score: 2.2}, {_id: 6, score: 1.3333333333333333}]
aggregate([{$match: {$text: {$search: 'brown quick'}}}, {$project: {k: 1}}, {$sort: {score: {$meta: 'textScore'}, _id: 1}}, {$skip: 1}])
//= [{_id: 6, k: 2}, {_id: 2, k: 2}, {_id: 1, k: 1}]
aggregate([{$match: {$text: {$search: 'brown'}}}, {$addFields: {score: {$meta: 'textScore'}}}, {$match: {score: {$gt: 1}}}, {$project: {score: 1}}])
//= [{_id: 11, score: 2.2}, {_id: 6, score: 1.3333333333333333}]
aggregate([{$match: {$text: {$search: 'brown'}}}, {$group: {_id: '$k', n: {$sum: 1}, best: {$max: {$meta: 'textScore'}}}}])
//= [{_id: 1, n: 1, best: 0.5833333333333334}, {_id: 2, n: 2, best: 2.2}]
aggregate([{$match: {$text: {$search: 'brown'}}}, {$group: {_id: {$meta: 'textScore'}, n: {$sum: 1}}}])
//= [{_id: 0.5833333333333334, n: 1}, {_id: 1.3333333333333333, n: 1}, {_id: 2.2, n: 1}]
aggregate([{$match: {$text: {$search: 'brown'}, k: 2}}, {$count: 'n'}])
//= [{n: 2}]
aggregate([{$match: {k: 2}}, {$match: {$text: {$search: 'brown'}}}])
//= error 17313 Location17313
//: $match with $text is only allowed as the first pipeline stage
aggregate([{$project: {k: 1}}, {$match: {$text: {$search: 'brown'}}}])
//= error 17313 Location17313
//: $match with $text is only allowed as the first pipeline stage
aggregate([{$project: {score: {$meta: 'textScore'}}}])
//= error 40218 Location40218
//: query requires text score metadata, but it is not available
aggregate([{$sort: {score: {$meta: 'textScore'}}}])
//= error 40218 Location40218
//: Failed to determine whether query system can provide a DISTINCT_SCAN grouping :: caused by :: query requires text score metadata, but it is not available
aggregate([{$match: {$text: {$search: 'brown'}}}, {$group: {_id: '$k'}}, {$project: {score: {$meta: 'textScore'}}}])
//= [{_id: 1}, {_id: 2}]
aggregate([{$limit: 1}, {$lookup: {from: 'c', pipeline: [{$match: {$text: {$search: 'cake'}}}, {$project: {score: {$meta: 'textScore'}}}], as: 'x'}}, {$project: {x: 1, _id: 0}}])
//= [{x: [{_id: 3, score: 0.625}]}]
expression({$meta: 'nope'})
//= error 17308 Location17308
//: Invalid $project :: caused by :: Unsupported $meta field: nope
expression({$meta: 5})
//= error 17307 Location17307
//: Invalid $project :: caused by :: $meta only supports string arguments
expression({$meta: 'textScore'})
//= error 40218 Location40218
//: query requires text score metadata, but it is not available
find({}, {projection: {score: {$meta: 'textScore'}}})
//= error 40218 Location40218
//: query requires text score metadata, but it is not available
find({}, {sort: {score: {$meta: 'textScore'}}})
//= error 40218 Location40218
//: query requires text score metadata, but it is not available
find({$text: {$search: 'brown'}}, {sort: {score: {$meta: 'nope'}}})
//= error 31138 Location31138
//: Illegal $meta sort: $meta: "nope"
find({$text: {$search: 'brown'}}, {sort: {score: {$meta: 'textScore', a: 1}}})
//= error 9 FailedToParse
//: Cannot have additional keys in a $meta sort specification
find({$text: {$search: 'brown'}}, {hint: {s: 'text', t: 'text'}})
//= error 2 BadValue
//: text and hint not allowed in same query
find({$text: {$search: 'brown'}}, {sort: {$natural: 1}})
//= error 2 BadValue
//: text expression not allowed with $natural sort order
find({$text: {}})
//= error 4 NoSuchKey
//: Missing expected field "$search"
find({$text: 5})
//= error 2 BadValue
//: $text expects an object
find({$text: {$search: 5}})
//= error 14 TypeMismatch
//: "$search" had the wrong type. Expected string, found int
find({$text: {$search: 'a', $language: 'klingon'}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: unsupported language: "klingon" for text index version 3
find({$text: {$search: 'a', $language: 5}})
//= error 14 TypeMismatch
//: "$language" had the wrong type. Expected string, found int
find({$text: {$search: 'a', $caseSensitive: 5}})
//= error 14 TypeMismatch
//: "$caseSensitive" had the wrong type. Expected bool, found int
find({$text: {$search: 'a', $diacriticSensitive: 5}})
//= error 14 TypeMismatch
//: "$diacriticSensitive" had the wrong type. Expected bool, found int
find({$text: {$search: 'a', $foo: 5}})
//= error 2 BadValue
//: extra fields in $text
find({$nor: [{$text: {$search: 'brown'}}]})
//= error 2 BadValue
//: text expression not allowed in nor
find({s: {$text: {$search: 'brown'}}})
//= error 2 BadValue
//: unknown operator: $text
find({s: {$elemMatch: {$text: {$search: 'brown'}}}})
//= error 2 BadValue
//: $text can only be applied to the top-level document
find({$and: [{$text: {$search: 'brown'}}, {$text: {$search: 'fox'}}]})
//= error 2 BadValue
//: Too many text expressions
find({$or: [{$text: {$search: 'cake'}}, {s: 'brown'}]})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: $or\n    s $eq "brown"\n    TEXT : query=cake, language=english, caseSensitive=0, diacriticSensitive=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: Failed to produce a solution for TEXT under OR - other non-TEXT clauses under OR have to be indexed as well.
find({$text: {$search: 'fox'}, s: {$near: [0, 0]}})
//= error 2 BadValue
//: text and geoNear not allowed in same query
find({s: 'brown'}, {projection: {_id: 1}})
//= [{_id: 11}]

// Weights, prefixes and suffixes.
documents(
  {_id: 1, k: 1, title: 'apple pie', body: 'a pie of apples'},
  {_id: 2, k: 2, title: 'cherry pie', body: 'no apple in here'},
  {_id: 3, k: 1, title: 'bread', body: {text: 'apple'}, tags: ['pie', 'apple pie']},
  {_id: 4, k: 2, title: 'apple', z: 9})
index({k: 1, title: 'text', body: 'text', tags: 'text', z: 1}, {weights: {title: 10, tags: 3}, name: 'weighted'})
on('unsharded', 'range')

find({k: 1, $text: {$search: 'apple'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 8.25}, {_id: 3, score: 2.25}]
find({k: 2, $text: {$search: 'apple pie'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 2, score: 8.5}, {_id: 4, score: Double(10)}]
find({k: 1, $text: {$search: 'pie -bread'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 8.25}]
find({$text: {$search: 'apple'}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: TEXT : query=apple, language=english, caseSensitive=0, diacriticSensitive=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: failed to use text index to satisfy $text query (if text index is compound, are equality predicates given for all prefix fields?)
find({k: {$gt: 0}, $text: {$search: 'apple'}})
//= error 291 NoQueryExecutionPlans
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: $and\n    k $gt 0\n    TEXT : query=apple, language=english, caseSensitive=0, diacriticSensitive=0\nSort: {}\nProj: {}\n planner returned error :: caused by :: failed to use text index to satisfy $text query (if text index is compound, are equality predicates given for all prefix fields?)
find({k: 2, z: 9, $text: {$search: 'apple'}}, {projection: {_id: 1}})
//= [{_id: 4}]
run({listIndexes: 'c'})
//= [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {k: 1, _fts: 'text', _ftsx: 1, z: 1}, name: 'weighted', weights: {body: 1, tags: 3, title: 10}, default_language: 'english', language_override: 'language', textIndexVersion: 3}]

// Every field, and documents with languages of their own.
documents(
  {_id: 1, a: 'die Häuser und Gärten', language: 'german'},
  {_id: 2, a: 'the houses and gardens', b: {c: 'a house', d: ['garden', {e: 'gardens'}]}},
  {_id: 3, a: 'les maisons', idioma: 'french', language: 'french'},
  {_id: 4, parts: [{language: 'spanish', t: 'las casas'}, {t: 'the houses'}, {language: 'none', t: 'the houses'}]},
  {_id: 5, a: 7, b: 'casa'})
index({'$**': 'text'})
on('unsharded', 'range')

find({$text: {$search: 'house'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 2, score: 1.75}, {_id: 4, score: Double(1)}]
find({$text: {$search: 'houses', $language: 'none'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 4, score: 0.75}]
find({$text: {$search: 'haus', $language: 'german'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 0.75}]
find({$text: {$search: 'Häuser', $language: 'de'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 1, score: 0.75}]
find({$text: {$search: 'maison', $language: 'fr'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 3, score: Double(1)}]
find({$text: {$search: 'casa', $language: 'es'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 4, score: Double(1)}]
find({$text: {$search: 'gardens'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 2, score: 2.85}]
find({$text: {$search: 'german'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= []
find({$text: {$search: '"a house"'}}, {projection: {_id: 1, score: {$meta: 'textScore'}}})
//= [{_id: 2, score: 1.75}]
insert({_id: 20, a: 'x', language: 'klingon'})
//= {n: 0} error 17262 at 0
//: language override unsupported: klingon
insert({_id: 20, a: 'x', language: 5})
//= {n: 0} error 17261 at 0
//: found language override field in document with non-string type
run({listIndexes: 'c'})
//= [{v: 2, key: {_fts: 'text', _ftsx: 1}, name: '$**_text', weights: {'$**': 1}, default_language: 'english', language_override: 'language', textIndexVersion: 3}, {v: 2, key: {_id: 1}, name: '_id_'}]

// Specifications.
documents({_id: 1, a: 'one two', b: 'three'}, {_id: 2, a: 'two', b: 'les maisons'})
on('unsharded', 'range')

all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x'}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: 'x'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_fts: 'text', _ftsx: 1}, name: 'x', weights: {a: 1}, default_language: 'english', language_override: 'language', textIndexVersion: 3}, {v: 2, key: {_id: 1}, name: '_id_'}]; {nIndexesWas: 2}
//= range: {}; [{v: 2, key: {_fts: 'text', _ftsx: 1}, name: 'x', weights: {a: 1}, default_language: 'english', language_override: 'language', textIndexVersion: 3}, {v: 2, key: {_id: 1}, name: '_id_'}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text', b: 'text'}, name: 'x', weights: {a: 5}, default_language: 'french', language_override: 'lang'}]}), run({listIndexes: 'c'}), find({$text: {$search: 'maison'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_fts: 'text', _ftsx: 1}, name: 'x', weights: {a: 5, b: 1}, default_language: 'french', language_override: 'lang', textIndexVersion: 3}, {v: 2, key: {_id: 1}, name: '_id_'}]; [{_id: 2, s: Double(1)}]; {nIndexesWas: 2}
//= range: {}; [{v: 2, key: {_fts: 'text', _ftsx: 1}, name: 'x', weights: {a: 5, b: 1}, default_language: 'french', language_override: 'lang', textIndexVersion: 3}, {v: 2, key: {_id: 1}, name: '_id_'}]; [{_id: 2, s: Double(1)}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'none'}]}), find({$text: {$search: 'two'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{_id: 1, s: 0.75}, {_id: 2, s: 1.1}]; {nIndexesWas: 2}
//= range: {}; [{_id: 1, s: 0.75}, {_id: 2, s: 1.1}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x'}]}), run({createIndexes: 'c', indexes: [{key: {b: 'text'}, name: 'y'}]}), run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x'}]}), run({createIndexes: 'c', indexes: [{key: {a: 'text', b: 'text'}, name: 'x'}]}), run({dropIndexes: 'c', index: 'x'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 85 IndexOptionsConflict; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; error 85 IndexOptionsConflict; {nIndexesWas: 2}
//= range: {}; error 85 IndexOptionsConflict; {}; error 85 IndexOptionsConflict; {}
//: An equivalent index already exists with a different name and options. Requested index: { v: 2, key: { _fts: "text", _ftsx: 1 }, name: "y", weights: { b: 1 }, default_language: "english", language_override: "language", textIndexVersion: 3 }, existing index: { v: 2, key: { _fts: "text", _ftsx: 1 }, name: "x", weights: { a: 1 }, default_language: "english", language_override: "language", textIndexVersion: 3 }; An equivalent index already exists with the same name but different options. Requested index: { v: 2, key: { _fts: "text", _ftsx: 1 }, name: "x", weights: { a: 1, b: 1 }, default_language: "english", language_override: "language", textIndexVersion: 3 }, existing index: { v: 2, key: { _fts: "text", _ftsx: 1 }, name: "x", weights: { a: 1 }, default_language: "english", language_override: "language", textIndexVersion: 3 }
all(run({createIndexes: 'c', indexes: [{key: {a: 1, b: 'text'}, name: 'x'}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: 'x'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1, _fts: 'text', _ftsx: 1}, name: 'x', weights: {b: 1}, default_language: 'english', language_override: 'language', textIndexVersion: 3}]; {nIndexesWas: 2}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1, _fts: 'text', _ftsx: 1}, name: 'x', weights: {b: 1}, default_language: 'english', language_override: 'language', textIndexVersion: 3}]; {}
all(run({createIndexes: 'c', indexes: [{key: {_fts: 'text', _ftsx: 1}, name: 'x', weights: {a: 1}}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: 'x'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_fts: 'text', _ftsx: 1}, name: 'x', weights: {a: 1}, default_language: 'english', language_override: 'language', textIndexVersion: 3}, {v: 2, key: {_id: 1}, name: '_id_'}]; {nIndexesWas: 2}
//= range: {}; [{v: 2, key: {_fts: 'text', _ftsx: 1}, name: 'x', weights: {a: 1}, default_language: 'english', language_override: 'language', textIndexVersion: 3}, {v: 2, key: {_id: 1}, name: '_id_'}]; {}
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'klingon'}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text" }, name: "x", default_language: "klingon", v: 2 } :: caused by :: default_language is not valid
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 5}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: "text" }, name: "x", default_language: 5 } :: caused by :: The field 'default_language' must be a string, but got int
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', weights: {a: 0}}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text" }, name: "x", weights: { a: 0 }, v: 2 } :: caused by :: text index weight must be in the exclusive interval (0,100000) but found: 0
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', weights: {a: 'b'}}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text" }, name: "x", weights: { a: "b" }, v: 2 } :: caused by :: weight for text index needs numeric type
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', weights: {a: 1000000}}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text" }, name: "x", weights: { a: 1000000 }, v: 2 } :: caused by :: text index weight must be in the exclusive interval (0,100000) but found: 1000000
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', weights: 5}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: "text" }, name: "x", weights: 5 } :: caused by :: The field 'weights' must be an object, but got int
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', language_override: 5}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: "text" }, name: "x", language_override: 5 } :: caused by :: The field 'language_override' must be a string, but got int
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', language_override: 'a.b'}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text" }, name: "x", language_override: "a.b", v: 2 } :: caused by :: language_override is not valid
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', textIndexVersion: 5}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text" }, name: "x", textIndexVersion: 5, v: 2 } :: caused by :: bad textIndexVersion: 5
run({createIndexes: 'c', indexes: [{key: {a: 'text', b: 1, c: 'text'}, name: 'x'}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text", b: 1, c: "text" }, name: "x", v: 2 } :: caused by :: 'text' fields in index must all be adjacent
run({createIndexes: 'c', indexes: [{key: {a: 'text', b: '2dsphere'}, name: 'x2'}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text", b: "2dsphere" }, name: "x2" } :: caused by :: Can't use more than one index plugin for a single index.
run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x3', collation: {locale: 'en'}}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: "text" }, name: "x3", v: 2, collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 3, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } } :: caused by :: Index type 'text' does not support collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 3, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" }
find({$text: {$search: 'x'}, _id: 1})
//= error 27 IndexNotFound
//: Encountered non-retryable error during query :: caused by :: text index required for $text query

// The languages, by one word of each.
documents({_id: 1, a: 'x'})
on('unsharded')
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'danish'}]}), insert({_id: 2, a: 'husene og børnene'}), find({$text: {$search: 'husene og børnene'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'husene og børnene', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'husene og børnene'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'dutch'}]}), insert({_id: 2, a: 'de huizen lopende'}), find({$text: {$search: 'de huizen lopende'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'de huizen lopende', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'de huizen lopende'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'english'}]}), insert({_id: 2, a: 'generously relational conditional'}), find({$text: {$search: 'generously relational conditional'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'generously relational conditional', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: Double(2)}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'generously relational conditional'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'finnish'}]}), insert({_id: 2, a: 'talossanikin ja kirjoissa'}), find({$text: {$search: 'talossanikin ja kirjoissa'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'talossanikin ja kirjoissa', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'talossanikin ja kirjoissa'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'french'}]}), insert({_id: 2, a: 'les continuellement heureusement'}), find({$text: {$search: 'les continuellement heureusement'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'les continuellement heureusement', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'les continuellement heureusement'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'german'}]}), insert({_id: 2, a: 'die aufeinanderfolgenden Häuser'}), find({$text: {$search: 'die aufeinanderfolgenden Häuser'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'die aufeinanderfolgenden Häuser', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'die aufeinanderfolgenden Häuser'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'hungarian'}]}), insert({_id: 2, a: 'a házaimban és könyvek'}), find({$text: {$search: 'a házaimban és könyvek'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'a házaimban és könyvek', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'a házaimban és könyvek'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'italian'}]}), insert({_id: 2, a: 'gli abbandonata pronunciamento'}), find({$text: {$search: 'gli abbandonata pronunciamento'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'gli abbandonata pronunciamento', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'gli abbandonata pronunciamento'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'norwegian'}]}), insert({_id: 2, a: 'husene og havnedistriktene'}), find({$text: {$search: 'husene og havnedistriktene'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'husene og havnedistriktene', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'husene og havnedistriktene'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'portuguese'}]}), insert({_id: 2, a: 'as quilométricas boazinhas'}), find({$text: {$search: 'as quilométricas boazinhas'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'as quilométricas boazinhas', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'as quilométricas boazinhas'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'romanian'}]}), insert({_id: 2, a: 'casele și copiilor'}), find({$text: {$search: 'casele și copiilor'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'casele și copiilor', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: Double(2)}]; [{_id: 2, s: 0.6666666666666666}]; {nIndexesWas: 2} leaves {_id: 2, a: 'casele și copiilor'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'russian'}]}), insert({_id: 2, a: 'важнейшими и книгами'}), find({$text: {$search: 'важнейшими и книгами'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'важнейшими и книгами', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'важнейшими и книгами'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'spanish'}]}), insert({_id: 2, a: 'las cheques torneados'}), find({$text: {$search: 'las cheques torneados'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'las cheques torneados', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'las cheques torneados'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'swedish'}]}), insert({_id: 2, a: 'husen och jaktkarlarnes'}), find({$text: {$search: 'husen och jaktkarlarnes'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'husen och jaktkarlarnes', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'husen och jaktkarlarnes'}
all(run({createIndexes: 'c', indexes: [{key: {a: 'text'}, name: 'x', default_language: 'turkish'}]}), insert({_id: 2, a: 'evlerimizden ve kitaplar'}), find({$text: {$search: 'evlerimizden ve kitaplar'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), find({$text: {$search: 'evlerimizden ve kitaplar', $language: 'none'}}, {projection: {_id: 1, s: {$meta: 'textScore'}}}), run({dropIndexes: 'c', index: 'x'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; [{_id: 2, s: 1.5}]; []; {nIndexesWas: 2} leaves {_id: 2, a: 'evlerimizden ve kitaplar'}

// The best scores, which are chosen by the keys of the index.
documents(
  {_id: 1, s: 'red apple', k: 1},
  {_id: 2, s: 'red apple', k: 2},
  {_id: 3, s: 'red red red wine', k: 1},
  {_id: 4, s: 'an apple pie with cream and sugar', k: 2},
  {_id: 5, s: 'Apple', k: 1},
  {_id: 6, s: 'apple red', k: 2},
  {_id: 7, s: 'red', k: 1},
  {_id: 8, s: 'green pear', k: 2},
  {_id: 9, s: 'red apple', k: 1},
  {_id: 10, s: 'a red door in a long white wall', k: 2})
index({s: 'text'})
on('unsharded', 'range')

find({$text: {$search: 'red apple'}}, {projection: {v: {$meta: 'textScore'}}, sort: {v: {$meta: 'textScore'}, _id: -1}, limit: 2})
//= [{_id: 3, s: 'red red red wine', k: 1, v: 1.53125}, {_id: 9, s: 'red apple', k: 1, v: 1.5}]
find({$text: {$search: 'red apple'}}, {projection: {v: {$meta: 'textScore'}}, sort: {v: {$meta: 'textScore'}, _id: 1}, skip: 3, limit: 3})
//= [{_id: 6, s: 'apple red', k: 2, v: 1.5}, {_id: 9, s: 'red apple', k: 1, v: 1.5}, {_id: 7, s: 'red', k: 1, v: 1.1}]
find({$text: {$search: 'red apple'}}, {projection: {_id: 0, s: 0, k: 0, v: {$meta: 'textScore'}}, sort: {v: {$meta: 'textScore'}}, limit: 5})
//= [{v: 1.53125}, {v: 1.5}, {v: 1.5}, {v: 1.5}, {v: 1.5}]
find({$text: {$search: 'red apple'}}, {projection: {_id: 1}, sort: {v: {$meta: 'textScore'}, _id: 1}, limit: 50})
//= [{_id: 3}, {_id: 1}, {_id: 2}, {_id: 6}, {_id: 9}, {_id: 7}, {_id: 5}, {_id: 4}, {_id: 10}]
find({$text: {$search: 'red apple'}}, {projection: {_id: 1}, sort: {k: -1, v: {$meta: 'textScore'}, _id: 1}, limit: 4})
//= [{_id: 2}, {_id: 6}, {_id: 4}, {_id: 10}]
find({$text: {$search: 'red -apple'}}, {projection: {v: {$meta: 'textScore'}}, sort: {v: {$meta: 'textScore'}}, limit: 2})
//= [{_id: 3, s: 'red red red wine', k: 1, v: 1.53125}, {_id: 7, s: 'red', k: 1, v: 1.1}]
find({$text: {$search: 'red "apple pie"'}}, {projection: {v: {$meta: 'textScore'}}, sort: {v: {$meta: 'textScore'}}, limit: 1})
//= [{_id: 4, s: 'an apple pie with cream and sugar', k: 2, v: 1.25}]
find({$text: {$search: 'wine Apple', $caseSensitive: true}}, {projection: {_id: 1}, sort: {v: {$meta: 'textScore'}}, limit: 2})
//= [{_id: 5}, {_id: 3}]
find({$text: {$search: 'red apple'}, k: 2}, {projection: {_id: 1}, sort: {v: {$meta: 'textScore'}, _id: 1}, limit: 3})
//= [{_id: 2}, {_id: 6}, {_id: 4}]
aggregate([{$match: {$text: {$search: 'red apple'}}}, {$sort: {v: {$meta: 'textScore'}, _id: -1}}, {$limit: 3}, {$project: {v: {$meta: 'textScore'}}}])
//= [{_id: 3, v: 1.53125}, {_id: 9, v: 1.5}, {_id: 6, v: 1.5}]
all(update({_id: 8}, {$set: {k: 3}}), update({_id: 8}, {$set: {s: 'red pears'}}), update({_id: 8}, {$set: {language: 'none'}}), find({$text: {$search: 'pears', $language: 'none'}}), find({$text: {$search: 'pear green'}}))
//= {nModified: 1, n: 1}; {nModified: 1, n: 1}; {nModified: 1, n: 1}; [{_id: 8, s: 'red pears', k: 3, language: 'none'}]; [] leaves {_id: 8, s: 'red pears', k: 3, language: 'none'}
