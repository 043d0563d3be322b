// The collection system.js, and other names that begin with "system.".

documents({_id: 1})
on('unsharded')
all(run({insert: 'system.js', documents: [{_id: 'f', value: Code('function (x) { return 2 * x }')}]}), run({find: 'system.js'}),
  run({update: 'system.js', updates: [{q: {_id: 'g'}, u: {value: 1}, upsert: true}]}), run({findAndModify: 'system.js', query: {_id: 'g'}, remove: true}),
  run({listCollections: 1, filter: {name: 'system.js'}, nameOnly: true}), run({delete: 'system.js', deletes: [{q: {}, limit: 0}]}), run({drop: 'system.js'}))
//= {n: 1}; [{_id: 'f', value: Code('function (x) { return 2 * x }')}]; {nModified: 0, n: 1, upserted: [{index: 0, _id: 'g'}]}; {lastErrorObject: {n: 1}, value: {_id: 'g', value: 1}}; [{name: 'system.js', type: 'collection'}]; {n: 1}; {}
all(run({create: 'system.js'}), run({createIndexes: 'system.js', indexes: [{key: {a: 1}, name: 'a'}]}), run({count: 'system.js'}), run({drop: 'system.js'}))
//= {}; {numIndexesBefore: 1, numIndexesAfter: 2, createdCollectionAutomatically: false, commitQuorum: 'votingMembers'}; {n: 0}; {}
run({insert: 'system.jsx', documents: [{_id: 1}]})
//= {n: 0} error 73 at 0
//: Invalid system namespace: DB.system.jsx
run({create: 'system.js', viewOn: 'c'})
//= error 73 InvalidNamespace
//: View name cannot start with 'system.', which is reserved for system namespaces
aggregate([{$out: 'system.js'}])
//= error 17385 Location17385
//: Can't $out to special collection: system.js
