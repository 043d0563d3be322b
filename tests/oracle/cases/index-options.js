// What createIndexes takes of an index's options, and how listIndexes shows it. Each case takes its indexes away again.

documents({_id: 1, a: 1}, {_id: 2, a: 2}, {_id: 3, a: 3}, {_id: 4, a: 4}, {_id: 5, a: 5})

on('unsharded', 'range')
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 3600}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 3600}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 3600}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 0}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 0}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 0}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: -1}, name: 'x', expireAfterSeconds: 1.5}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: -1}, name: 'x', expireAfterSeconds: 1}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: -1}, name: 'x', expireAfterSeconds: 1}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: NumberLong(7)}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 7}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 7}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: NumberDecimal('7.5')}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 8}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 8}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: Double(NaN)}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: error 67 CannotCreateIndex; [{v: 2, key: {_id: 1}, name: '_id_'}]; {nIndexesWas: 1, msg: 'non-_id indexes dropped for collection'}
//= range: error 67 CannotCreateIndex; [{v: 2, key: {_id: 1}, name: '_id_'}]; {}
//: . Index spec: { key: { a: 1 }, name: "x", expireAfterSeconds: nan.0 } :: caused by :: TTL index 'expireAfterSeconds' option must not be NaN
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 2147483647}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 2147483647}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', expireAfterSeconds: 2147483647}]; {}
all(run({createIndexes: 'c', indexes: [{key: {'a.b': 1}, name: 'x', expireAfterSeconds: 5, sparse: true}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {'a.b': 1}, name: 'x', sparse: true, expireAfterSeconds: 5}, {v: 2, key: {_id: 1}, name: '_id_'}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {'a.b': 1}, name: 'x', sparse: true, expireAfterSeconds: 5}, {v: 2, key: {_id: 1}, name: '_id_'}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 5, partialFilterExpression: {b: 1}}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', partialFilterExpression: {b: 1}, expireAfterSeconds: 5}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', partialFilterExpression: {b: 1}, expireAfterSeconds: 5}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 'hashed'}, name: 'x', expireAfterSeconds: 5}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 'hashed'}, name: 'x', expireAfterSeconds: 5}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 'hashed'}, name: 'x', expireAfterSeconds: 5}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', hidden: true}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', hidden: true}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', hidden: true}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', hidden: false}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x'}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x'}]; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', unique: false, sparse: false}]}), run({listIndexes: 'c'}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', sparse: false}]; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', sparse: false}]; {}
// the same key with another time to live, by the same name and by another
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 5}]}), run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 6}]}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 85 IndexOptionsConflict; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; error 85 IndexOptionsConflict; {}
//: An equivalent index already exists with the same name but different options. Requested index: { v: 2, key: { a: 1 }, name: "x", expireAfterSeconds: 6 }, existing index: { v: 2, key: { a: 1 }, name: "x", expireAfterSeconds: 5 }
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 5}]}), run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'y', expireAfterSeconds: 6}]}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 85 IndexOptionsConflict; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; error 85 IndexOptionsConflict; {}
//: An equivalent index already exists with a different name and options. Requested index: { v: 2, key: { a: 1 }, name: "y", expireAfterSeconds: 6 }, existing index: { v: 2, key: { a: 1 }, name: "x", expireAfterSeconds: 5 }
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 5}]}), run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 5}]}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {numIndexesBefore: 2, numIndexesAfter: 2, commitQuorum: 'votingMembers', note: 'all indexes already exist'}; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; {}; {}
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 5}]}), run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x'}]}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 85 IndexOptionsConflict; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; error 85 IndexOptionsConflict; {}
//: An equivalent index already exists with the same name but different options. Requested index: { v: 2, key: { a: 1 }, name: "x" }, existing index: { v: 2, key: { a: 1 }, name: "x", expireAfterSeconds: 5 }
all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x'}]}), run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', hidden: true}]}), run({dropIndexes: 'c', index: '*'}))
//= unsharded: {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; error 85 IndexOptionsConflict; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//= range: {}; error 85 IndexOptionsConflict; {}
//: An equivalent index already exists with the same name but different options. Requested index: { v: 2, hidden: true, key: { a: 1 }, name: "x" }, existing index: { v: 2, key: { a: 1 }, name: "x" }

// --- refused ---
run({createIndexes: 'c', indexes: [{key: {a: 1, b: 1}, name: 'x', expireAfterSeconds: 5}]})
//= error 67 CannotCreateIndex
//: TTL indexes are single-field indexes, compound indexes do not support TTL. Index spec: { key: { a: 1, b: 1 }, name: "x", expireAfterSeconds: 5 }
run({createIndexes: 'c', indexes: [{key: {_id: 1}, name: 'x', expireAfterSeconds: 5}]})
//= error 197 InvalidIndexSpecificationOption
//: The field 'expireAfterSeconds' is not valid for an _id index specification. Specification: { key: { _id: 1 }, name: "x", expireAfterSeconds: 5, v: 2 }
run({createIndexes: 'c', indexes: [{key: {_id: -1}, name: 'x', expireAfterSeconds: 5}]})
//= error 197 InvalidIndexSpecificationOption
//: The field 'expireAfterSeconds' is not valid for an _id index specification. Specification: { key: { _id: -1 }, name: "x", expireAfterSeconds: 5, v: 2 }
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: -1}]})
//= error 67 CannotCreateIndex
//: . Index spec: { key: { a: 1 }, name: "x", expireAfterSeconds: -1 } :: caused by :: TTL index 'expireAfterSeconds' option cannot be less than 0
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 2147483648}]})
//= error 67 CannotCreateIndex
//: . Index spec: { key: { a: 1 }, name: "x", expireAfterSeconds: 2147483648.0 } :: caused by :: TTL index 'expireAfterSeconds' must be within the range of a 32-bit integer
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: NumberLong('9223372036854775807')}]})
//= error 67 CannotCreateIndex
//: . Index spec: { key: { a: 1 }, name: "x", expireAfterSeconds: 9223372036854775807 } :: caused by :: TTL index 'expireAfterSeconds' must be within the range of a 32-bit integer
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: 'x'}]})
//= error 67 CannotCreateIndex
//: . Index spec: { key: { a: 1 }, name: "x", expireAfterSeconds: "x" } :: caused by :: TTL index 'expireAfterSeconds' option must be numeric, but received a type of 'string
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: null}]})
//= error 67 CannotCreateIndex
//: . Index spec: { key: { a: 1 }, name: "x", expireAfterSeconds: null } :: caused by :: TTL index 'expireAfterSeconds' option must be numeric, but received a type of 'null
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', expireAfterSeconds: true}]})
//= error 67 CannotCreateIndex
//: . Index spec: { key: { a: 1 }, name: "x", expireAfterSeconds: true } :: caused by :: TTL index 'expireAfterSeconds' option must be numeric, but received a type of 'bool
run({createIndexes: 'c', indexes: [{key: {_id: 1}, name: 'x', hidden: true}]})
//= error 197 InvalidIndexSpecificationOption
//: The field 'hidden' is not valid for an _id index specification. Specification: { key: { _id: 1 }, name: "x", hidden: true, v: 2 }
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', hidden: 'yes'}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: 1 }, name: "x", hidden: "yes" } :: caused by :: The field 'name' must be a bool, but got string
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', sparse: null}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: 1 }, name: "x", sparse: null } :: caused by :: The field 'sparse has value sparse: null, which is not convertible to bool
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', unique: null}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: 1 }, name: "x", unique: null } :: caused by :: The field 'unique has value unique: null, which is not convertible to bool
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', background: null}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: 1 }, name: "x", background: null } :: caused by :: The field 'background has value background: null, which is not convertible to bool
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', v: null}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: 1 }, name: "x", v: null } :: caused by :: The field 'v' must be a number, but got null
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', collation: null}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: 1 }, name: "x", collation: null } :: caused by :: The field 'collation' must be an object, but got null
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: null}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: 1 }, name: null } :: caused by :: The field 'name' must be a string, but got null
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', partialFilterExpression: null}]})
//= error 14 TypeMismatch
//: Error in specification { key: { a: 1 }, name: "x", partialFilterExpression: null } :: caused by :: The field 'partialFilterExpression' must be an object, but got null
run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', nothing: 1}]})
//= error 197 InvalidIndexSpecificationOption
//: Error in specification { key: { a: 1 }, name: "x", nothing: 1 } :: caused by :: The field 'nothing' is not valid for an index specification. Specification: { key: { a: 1 }, name: "x", nothing: 1 }
unsharded: all(run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', prepareUnique: true}]}), run({listIndexes: 'c'}), insert({_id: 9, a: 1}), run({dropIndexes: 'c', index: '*'}))
//= {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'x', prepareUnique: true}]; {n: 0} error 11000 at 0; {nIndexesWas: 2, msg: 'non-_id indexes dropped for collection'}
//: E11000 duplicate key error collection: DB.c index: x dup key: { a: 1 }
unsharded: run({createIndexes: 'c', indexes: [{key: {a: 1}, name: 'x', unique: true, prepareUnique: true}]})
//= error 67 CannotCreateIndex
//: Error in specification { key: { a: 1 }, name: "x", unique: true, prepareUnique: true } :: caused by :: Invalid index specification { key: { a: 1 }, name: "x", unique: true, prepareUnique: true }; cannot create an index with the 'unique' option and the 'prepareUnique' option
documents({_id: 1})
on('unsharded')
index({a: 1}, {background: false})
index({b: 1}, {background: 1})
run({listIndexes: 'c'})
//= [{v: 2, key: {_id: 1}, name: '_id_'}, {v: 2, key: {a: 1}, name: 'a_1', background: false}, {v: 2, key: {b: 1}, name: 'b_1', background: true}]
run({validate: 'c', background: true, full: true})
//= error 72 InvalidOptions
//: Running the validate command with both { background: true } and { full: true } is not supported.
