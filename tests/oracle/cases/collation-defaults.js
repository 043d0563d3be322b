// Collations of collections and of indexes: who inherits them, what is unique under them, and what they answer.

documents({_id: 1, s: 'b', t: 'X'}, {_id: 2, s: 'A', t: 'x'}, {_id: 3, s: 'a', t: 'é'}, {_id: 4, s: 'B', t: 1}, {_id: 5, s: ['c', 'A'], t: null})
on('unsharded', 'range', 'hashed', 'moving')
index({s: 1}, {name: 'ci', collation: {locale: 'en', strength: 2}})

find({s: 'a'}, {sort: {_id: 1}})
//= [{_id: 3, s: 'a', t: 'é'}]
find({s: 'a'}, {collation: {locale: 'en', strength: 2}, sort: {_id: 1}})
//= [{_id: 2, s: 'A', t: 'x'}, {_id: 3, s: 'a', t: 'é'}, {_id: 5, s: ['c', 'A'], t: null}]
find({s: {$gte: 'A', $lt: 'b'}}, {collation: {locale: 'en', strength: 2}, sort: {_id: 1}})
//= [{_id: 2, s: 'A', t: 'x'}, {_id: 3, s: 'a', t: 'é'}, {_id: 5, s: ['c', 'A'], t: null}]
find({s: {$in: ['A', 'B']}}, {collation: {locale: 'en', strength: 2}, sort: {_id: 1}, hint: 'ci'})
//= [{_id: 1, s: 'b', t: 'X'}, {_id: 2, s: 'A', t: 'x'}, {_id: 3, s: 'a', t: 'é'}, {_id: 4, s: 'B', t: 1}, {_id: 5, s: ['c', 'A'], t: null}]
find({s: {$in: ['A', 'B']}}, {sort: {_id: 1}, hint: 'ci'})
//= [{_id: 2, s: 'A', t: 'x'}, {_id: 4, s: 'B', t: 1}, {_id: 5, s: ['c', 'A'], t: null}]
find({s: {$ne: 'A'}}, {collation: {locale: 'en', strength: 2}, sort: {_id: 1}, hint: 'ci'})
//= [{_id: 1, s: 'b', t: 'X'}, {_id: 4, s: 'B', t: 1}]
find({s: /^a/}, {collation: {locale: 'en', strength: 2}, sort: {_id: 1}, hint: 'ci'})
//= [{_id: 3, s: 'a', t: 'é'}]
find({s: /^a/i}, {sort: {_id: 1}, hint: 'ci'})
//= [{_id: 2, s: 'A', t: 'x'}, {_id: 3, s: 'a', t: 'é'}, {_id: 5, s: ['c', 'A'], t: null}]
find({s: ['C', 'a']}, {collation: {locale: 'en', strength: 2}, hint: 'ci'})
//= [{_id: 5, s: ['c', 'A'], t: null}]
find({}, {collation: {locale: 'en', strength: 2}, sort: {s: 1, _id: 1}, hint: 'ci'})
//= [{_id: 2, s: 'A', t: 'x'}, {_id: 3, s: 'a', t: 'é'}, {_id: 5, s: ['c', 'A'], t: null}, {_id: 1, s: 'b', t: 'X'}, {_id: 4, s: 'B', t: 1}]
find({}, {collation: {locale: 'en', strength: 2}, sort: {s: -1, _id: 1}})
//= [{_id: 5, s: ['c', 'A'], t: null}, {_id: 1, s: 'b', t: 'X'}, {_id: 4, s: 'B', t: 1}, {_id: 2, s: 'A', t: 'x'}, {_id: 3, s: 'a', t: 'é'}]
find({}, {sort: {s: 1, _id: 1}, hint: 'ci'})
//= [{_id: 2, s: 'A', t: 'x'}, {_id: 5, s: ['c', 'A'], t: null}, {_id: 4, s: 'B', t: 1}, {_id: 3, s: 'a', t: 'é'}, {_id: 1, s: 'b', t: 'X'}]
find({s: {$gt: 'a'}}, {collation: {locale: 'fr'}, sort: {_id: 1}, hint: 'ci'})
//= [{_id: 1, s: 'b', t: 'X'}, {_id: 2, s: 'A', t: 'x'}, {_id: 4, s: 'B', t: 1}, {_id: 5, s: ['c', 'A'], t: null}]
find({}, {hint: 'ci', min: {s: 'a'}, max: {s: 'b'}})
//= error 51174 Location51174
//: Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: $and\nSort: {}\nProj: {}\n planner returned error :: caused by :: The index chosen is not compatible with min/max
find({}, {hint: 'ci', min: {s: 'A'}, max: {s: 'b'}, collation: {locale: 'en', strength: 2}, sort: {_id: 1}})
//= [{_id: 2, s: 'A', t: 'x'}, {_id: 3, s: 'a', t: 'é'}, {_id: 5, s: ['c', 'A'], t: null}]
find({}, {hint: 'ci', min: {s: 1}, max: {s: 2}})
//= []
run({distinct: 'c', key: '_id', query: {s: 'A'}, collation: {locale: 'en', strength: 2}})
//= [2, 3, 5]
updateMany({s: 'A'}, {$set: {z: 1}}, {collation: {locale: 'en', strength: 2}})
//= {nModified: 3, n: 3} leaves {_id: 2, s: 'A', t: 'x', z: 1}, {_id: 3, s: 'a', t: 'é', z: 1}, {_id: 5, s: ['c', 'A'], t: null, z: 1}
run({delete: 'c', deletes: [{q: {s: 'B'}, limit: 0, collation: {locale: 'en', strength: 2}}]})
//= {n: 2} without 1, 4

// Unique under a collation.
documents({_id: 1, s: 'b'}, {_id: 2, s: 'A'}, {_id: 3, s: 'é'}, {_id: 4, s: 'E'})
on('unsharded')
index({s: 1}, {unique: true, collation: {locale: 'en', strength: 2}})

insert({_id: 7, s: 'a'})
//= {n: 0} error 11000 at 0
//: E11000 duplicate key error collection: DB.c index: s_1 collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } dup key: { s: "CollationKey(0x290105)" }
insert({_id: 7, s: 'e'})
//= {n: 0} error 11000 at 0
//: E11000 duplicate key error collection: DB.c index: s_1 collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } dup key: { s: "CollationKey(0x310105)" }
insert({_id: 7, s: 'è'})
//= {n: 1} leaves {_id: 7, s: 'è'}
insert({_id: 7, s: ['x', 'X']})
//= {n: 1} leaves {_id: 7, s: ['x', 'X']}
update({_id: 1}, {$set: {s: 'a'}})
//= {nModified: 0, n: 0} error 11000 at 0
//: E11000 duplicate key error collection: DB.c index: s_1 collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } dup key: { s: "CollationKey(0x290105)" }
update({_id: 1}, {$set: {s: 'B'}})
//= {nModified: 1, n: 1} leaves {_id: 1, s: 'B'}
update({_id: 2}, {$set: {s: 'a'}})
//= {nModified: 1, n: 1} leaves {_id: 2, s: 'a'}

// What can be asked for. Each case leaves the indexes as they were.
documents({_id: 1, s: 'a'}, {_id: 2, s: 'A'})
on('unsharded')

all(run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'a', collation: {locale: 'en', strength: 2}}]}), run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'b', collation: {locale: 'fr'}}]}),
  run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'a', collation: {locale: 'fr'}}]}), run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'd', collation: {locale: 'fr'}}]}),
  run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'e'}]}), run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'f', collation: {locale: 'simple'}}]}), run({listIndexes: 'c'}),
  find({}, {hint: {s: 1}}), run({dropIndexes: 'c', index: {s: 1}}), run({collMod: 'c', index: {keyPattern: {s: 1}, hidden: true}}), run({dropIndexes: 'c', index: '*'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 3, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 86 IndexKeySpecsConflict; error 85 IndexOptionsConflict; {numIndexesBefore: 3, numIndexesAfter: 4, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 85 IndexOptionsConflict; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {s: 1}, name: 'a', collation: {locale: 'en', caseLevel: false, caseFirst: 'off', strength: 2, numericOrdering: false, alternate: 'non-ignorable', maxVariable: 'punct', normalization: false, backwards: false, version: '57.1'}}, {v: 2, key: {s: 1}, name: 'b', collation: {locale: 'fr', caseLevel: false, caseFirst: 'off', strength: 3, numericOrdering: false, alternate: 'non-ignorable', maxVariable: 'punct', normalization: false, backwards: false, version: '57.1'}}, {v: 2, key: {s: 1}, name: 'e'}]; error 27 IndexNotFound; error 181 AmbiguousIndexKeyPattern; error 181 AmbiguousIndexKeyPattern; {nIndexesWas: 4, msg: 'non-_id indexes dropped for collection'}
//: An existing index has the same name as the requested index. When index names are not specified, they are auto generated and can cause conflicts. Please refer to our documentation. Requested index: { v: 2, key: { s: 1 }, name: "a", collation: { locale: "fr", caseLevel: false, caseFirst: "off", strength: 3, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }, existing index: { v: 2, key: { s: 1 }, name: "a", collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }; Index already exists with a different name: b; Index already exists with a different name: e; Encountered non-retryable error during query :: caused by :: error processing query: ns=DB.cTree: $and\nSort: {}\nProj: {}\n planner returned error :: caused by :: Hint matched multiple indexes, must hint by index name. Matched: kp: { s: 1 } name: '(a, )' io: { v: 2, key: { s: 1 }, name: "a", collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } } and kp: { s: 1 } name: '(b, )' io: { v: 2, key: { s: 1 }, name: "b", collation: { locale: "fr", caseLevel: false, caseFirst: "off", strength: 3, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }; 3 indexes found for key: { s: 1 }, identify by name instead. Conflicting indexes: { v: 2, key: { s: 1 }, name: "a", collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }, { v: 2, key: { s: 1 }, name: "b", collation: { locale: "fr", caseLevel: false, caseFirst: "off", strength: 3, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }; index keyPattern { s: 1 } matches 3 indexes, must use index name. Conflicting indexes:{ v: 2, key: { s: 1 }, name: "a", collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }, { v: 2, key: { s: 1 }, name: "b", collation: { locale: "fr", caseLevel: false, caseFirst: "off", strength: 3, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }
run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'a', collation: {locale: 'xx'}}]})
//= error 2 BadValue
//: failed to add collation information to index spec for index creation: { key: { s: 1 }, name: "a", collation: { locale: "xx" }, v: 2 } :: caused by :: Field 'locale' is invalid in: { locale: "xx" }
run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'a', collation: {}}]})
//= error 2 BadValue
//: Error in specification { key: { s: 1 }, name: "a", collation: {} } :: caused by :: The field 'collation' cannot be an empty object.
run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'a', collation: 1}]})
//= error 14 TypeMismatch
//: Error in specification { key: { s: 1 }, name: "a", collation: 1 } :: caused by :: The field 'collation' must be an object, but got int
run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'a', collation: {strength: 1}}]})
//= error 40414 IDLFailedToParse
//: failed to add collation information to index spec for index creation: { key: { s: 1 }, name: "a", collation: { strength: 1 }, v: 2 } :: caused by :: BSON field 'collation.locale' is missing but a required field
run({createIndexes: 'c', indexes: [{key: {s: 1}, name: 'a', unique: true, collation: {locale: 'en', strength: 1}}]})
//= error 11000 DuplicateKey
//: Index build failed: e43f6f3a-a579-4ffc-ad23-a29c4ed6dbeb: Collection DB.c ( 72187321-8a17-419c-bdad-2557a3aa91e8 ) :: caused by :: E11000 duplicate key error collection: DB.c index: a collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 1, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } dup key: { s: "CollationKey(0x29)" }
run({createIndexes: 'c', indexes: [{key: {_id: 1}, name: '_id_', collation: {locale: 'en'}}]})
//= error 2 BadValue
//: The _id index must have the same collation as the collection. Index collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 3, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" }, collection collation: { locale: "simple" }
run({create: 'd', collation: {locale: 'xx'}})
//= error 2 BadValue
//: Field 'locale' is invalid in: { locale: "xx", caseLevel: false, caseFirst: "off", strength: 3, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false }
run({create: 'd', collation: {locale: 'en', strength: 9}})
//= error 2 BadValue
//: BSON field 'strength' value must be <= 5, actual value '9'
run({create: 'd', collation: 'en'})
//= error 14 TypeMismatch
//: BSON field 'create.collation' is the wrong type 'string', expected type 'object'

// Collections with a default.
all(run({create: 'd', collation: {locale: 'en', strength: 2}}), run({create: 'd', collation: {locale: 'en', strength: 2}}), run({create: 'd', collation: {locale: 'en'}}), run({create: 'd'}),
  run({createIndexes: 'd', indexes: [{key: {s: 1}, name: 's'}, {key: {t: 1}, name: 't', collation: {locale: 'simple'}}, {key: {u: 1}, name: 'u', unique: true, sparse: true}]}),
  run({insert: 'd', documents: [{_id: 'A', s: 'x', t: 'x', u: 'x'}, {_id: 'b', s: 'X', t: 'X'}, {_id: 'c', s: 'y', t: 'y', u: 'y'}]}),
  run({insert: 'd', documents: [{_id: 'a'}]}), run({insert: 'd', documents: [{_id: 'd', u: 'X'}]}), run({find: 'd', filter: {_id: 'B'}}), run({find: 'd', filter: {_id: 'B'}, collation: {locale: 'simple'}}),
  run({find: 'd', filter: {_id: {$in: ['a', 'C']}}, sort: {_id: -1}}), run({find: 'd', filter: {s: 'x'}, sort: {_id: 1}}), run({find: 'd', filter: {t: 'x'}, sort: {_id: 1}}), run({find: 'd', filter: {s: 'x'}, collation: {locale: 'simple'}}),
  run({count: 'd', query: {s: 'x'}}), run({distinct: 'd', key: 's'}), run({distinct: 'd', key: 's', collation: {locale: 'simple'}}), run({aggregate: 'd', pipeline: [{$match: {s: 'x'}}, {$sort: {_id: 1}}], cursor: {}}),
  run({aggregate: 'd', pipeline: [{$group: {_id: '$s', n: {$sum: 1}}}, {$sort: {_id: 1}}], cursor: {}}), run({update: 'd', updates: [{q: {s: 'x'}, u: {$set: {z: 1}}, multi: true}]}), run({delete: 'd', deletes: [{q: {_id: 'B'}, limit: 1}]}),
  run({findAndModify: 'd', query: {_id: 'C'}, update: {$set: {z: 2}}, new: true}), run({update: 'd', updates: [{q: {_id: 'a'}, u: {$set: {z: 3}}, upsert: true}]}), run({find: 'd', sort: {_id: 1}}),
  run({aggregate: 'c', pipeline: [{$lookup: {from: 'd', localField: 's', foreignField: '_id', as: 'd'}}, {$sort: {_id: 1}}], cursor: {}}),
  run({aggregate: 'd', pipeline: [{$lookup: {from: 'c', localField: '_id', foreignField: 's', as: 'c'}}, {$project: {'c._id': 1}}, {$sort: {_id: 1}}], cursor: {}}),
  run({aggregate: 'c', pipeline: [{$unionWith: {coll: 'd', pipeline: [{$match: {_id: 'a'}}]}}], cursor: {}}), run({listIndexes: 'd'}), run({drop: 'd'}))
//= {}; {}; error 48 NamespaceExists; error 48 NamespaceExists; {numIndexesBefore: 1, numIndexesAfter: 4, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 3}; {n: 0} error 11000 at 0; {n: 0} error 11000 at 0; [{_id: 'b', s: 'X', t: 'X'}]; []; [{_id: 'c', s: 'y', t: 'y', u: 'y'}, {_id: 'A', s: 'x', t: 'x', u: 'x'}]; [{_id: 'A', s: 'x', t: 'x', u: 'x'}, {_id: 'b', s: 'X', t: 'X'}]; [{_id: 'A', s: 'x', t: 'x', u: 'x'}, {_id: 'b', s: 'X', t: 'X'}]; [{_id: 'A', s: 'x', t: 'x', u: 'x'}]; {n: 2}; ['x', 'y']; ['X', 'x', 'y']; [{_id: 'A', s: 'x', t: 'x', u: 'x'}, {_id: 'b', s: 'X', t: 'X'}]; [{_id: 'x', n: 2}, {_id: 'y', n: 1}]; {nModified: 2, n: 2}; {n: 1}; {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 'c', s: 'y', t: 'y', u: 'y', z: 2}}; {nModified: 1, n: 1}; [{_id: 'A', s: 'x', t: 'x', u: 'x', z: 3}, {_id: 'c', s: 'y', t: 'y', u: 'y', z: 2}]; [{_id: 1, s: 'a', d: []}, {_id: 2, s: 'A', d: [{_id: 'A', s: 'x', t: 'x', u: 'x', z: 3}]}]; [{_id: 'A', c: [{_id: 1}, {_id: 2}]}, {_id: 'c', c: []}]; [{_id: 1, s: 'a'}, {_id: 2, s: 'A'}]; [{v: 2, key: {_id: 1}, name: '_id_', collation: {locale: 'en', caseLevel: false, caseFirst: 'off', strength: 2, numericOrdering: false, alternate: 'non-ignorable', maxVariable: 'punct', normalization: false, backwards: false, version: '57.1'}}, {v: 2, key: {s: 1}, name: 's', collation: {locale: 'en', caseLevel: false, caseFirst: 'off', strength: 2, numericOrdering: false, alternate: 'non-ignorable', maxVariable: 'punct', normalization: false, backwards: false, version: '57.1'}}, {v: 2, key: {t: 1}, name: 't'}, {v: 2, key: {u: 1}, name: 'u', unique: true, sparse: true, collation: {locale: 'en', caseLevel: false, caseFirst: 'off', strength: 2, numericOrdering: false, alternate: 'non-ignorable', maxVariable: 'punct', normalization: false, backwards: false, version: '57.1'}}]; {}
//: namespace DB.d already exists, but with different options: { uuid: UUID("f49382c9-a259-492b-b1a2-8207595cc576"), collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }; namespace DB.d already exists, but with different options: { uuid: UUID("f49382c9-a259-492b-b1a2-8207595cc576"), collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } }; E11000 duplicate key error collection: DB.d index: _id_ collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } dup key: { _id: "CollationKey(0x290105)" }; E11000 duplicate key error collection: DB.d index: u collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } dup key: { u: "CollationKey(0x570105)" }
all(run({create: 'd', collation: {locale: 'simple'}}), run({create: 'd'}), run({insert: 'd', documents: [{_id: 'a'}, {_id: 'A'}]}), run({listIndexes: 'd'}), run({drop: 'd'}))
//= {}; {}; {n: 2}; [{v: 2, key: {_id: 1}, name: '_id_'}]; {}

// Validators follow the collection's collation, and $merge needs an index that has the request's.
all(run({create: 'd', collation: {locale: 'en', strength: 2}, validator: {$or: [{s: 'x'}, {t: {$in: ['y', 'z']}}, {$expr: {$eq: ['$u', 'v']}}]}}),
  run({insert: 'd', documents: [{_id: 1, s: 'X'}, {_id: 2, t: 'Z'}, {_id: 3, u: 'V'}], ordered: false}), run({insert: 'd', documents: [{_id: 4, s: 'xx'}]}), run({insert: 'd', documents: [{_id: 5, s: 'é'}]}), run({drop: 'd'}))
//= {}; {n: 3}; {n: 0} error 121 at 0 because {failingDocumentId: 4, details: {operatorName: '$or', clausesNotSatisfied: [{index: 0, details: {operatorName: '$eq', specifiedAs: {s: 'x'}, reason: 'comparison failed', consideredValue: 'xx'}}, {index: 1, details: {operatorName: '$in', specifiedAs: {t: {$in: ['y', 'z']}}, reason: 'field was missing'}}, {index: 2, details: {operatorName: '$expr', specifiedAs: {$expr: {$eq: ['$u', 'v']}}, reason: 'expression did not match', expressionResult: false}}]}}; {n: 0} error 121 at 0 because {failingDocumentId: 5, details: {operatorName: '$or', clausesNotSatisfied: [{index: 0, details: {operatorName: '$eq', specifiedAs: {s: 'x'}, reason: 'comparison failed', consideredValue: 'é'}}, {index: 1, details: {operatorName: '$in', specifiedAs: {t: {$in: ['y', 'z']}}, reason: 'field was missing'}}, {index: 2, details: {operatorName: '$expr', specifiedAs: {$expr: {$eq: ['$u', 'v']}}, reason: 'expression did not match', expressionResult: false}}]}}; {}
//: Document failed validation; Document failed validation
all(run({create: 'd', collation: {locale: 'en', strength: 2}, validator: {$jsonSchema: {properties: {s: {enum: ['x']}}}}}), run({insert: 'd', documents: [{_id: 1, s: 'x'}]}), run({insert: 'd', documents: [{_id: 2, s: 'X'}]}), run({drop: 'd'}))
//= {}; {n: 1}; {n: 0} error 121 at 0 because {failingDocumentId: 2, details: {operatorName: '$jsonSchema', schemaRulesNotSatisfied: [{operatorName: 'properties', propertiesNotSatisfied: [{propertyName: 's', details: [{operatorName: 'enum', specifiedAs: {enum: ['x']}, reason: 'value was not found in enum', consideredValue: 'X'}]}]}]}}; {}
//: Document failed validation
all(run({create: 'd'}), run({createIndexes: 'd', indexes: [{key: {s: 1}, name: 's', unique: true, collation: {locale: 'en', strength: 2}}]}), run({insert: 'd', documents: [{_id: 9, s: 'A'}]}),
  run({aggregate: 'c', pipeline: [{$match: {_id: 1}}, {$project: {_id: 0, s: 1, n: {$literal: 1}}}, {$merge: {into: 'd', on: 's'}}], cursor: {}}),
  run({aggregate: 'c', pipeline: [{$match: {_id: 1}}, {$project: {_id: 0, s: 1, n: {$literal: 2}}}, {$merge: {into: 'd', on: 's'}}], cursor: {}, collation: {locale: 'en', strength: 2}}),
  run({aggregate: 'c', pipeline: [{$match: {_id: 1}}, {$project: {_id: 0, s: 1, n: {$literal: 3}}}, {$merge: {into: 'd', on: 's'}}], cursor: {}, collation: {locale: 'en', strength: 1}}),
  run({find: 'd'}), run({drop: 'd'}))
//= {}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; error 51190 Location51190; error 11000 DuplicateKey; error 51190 Location51190; [{_id: 9, s: 'A'}]; {}
//= plain: {}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 1}; error 51183 Location51183; error 11000 DuplicateKey; error 51183 Location51183; [{_id: 9, s: 'A'}]; {}
//: Cannot find index to verify that join fields will be unique; PlanExecutor error during aggregation :: caused by :: $merge failed due to a DuplicateKey error :: caused by :: E11000 duplicate key error collection: DB.d index: s collation: { locale: "en", caseLevel: false, caseFirst: "off", strength: 2, numericOrdering: false, alternate: "non-ignorable", maxVariable: "punct", normalization: false, backwards: false, version: "57.1" } dup key: { s: "CollationKey(0x290105)" }; Cannot find index to verify that join fields will be unique
