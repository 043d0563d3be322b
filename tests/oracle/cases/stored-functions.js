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
//= plain: error 73 InvalidNamespace
//: Invalid system namespace: DB.system.jsx
run({create: 'system.js', viewOn: 'c'})
//= error 73 InvalidNamespace
//: View name cannot start with 'system.', which is reserved for system namespaces
aggregate([{$out: 'system.js'}])
//= error 17385 Location17385
//: Can't $out to special collection: system.js

// $where and mapReduce load the stored functions. Each case drops system.js, because other cases reuse the database.
documents({_id: 1}, {_id: 2})
on('unsharded')
all(run({insert: 'system.js', documents: [{_id: 'twice', value: Code('function (x) { return 2 * x }')}, {_id: 'k', value: 5}, {_id: 'unused', value: Code('function ( {')}]}),
  find({$where: 'twice(this._id) + k == 7'}),
  expression({$function: {body: 'function () { return typeof twice }', args: [], lang: 'js'}}),
  run({mapReduce: 'c', map: 'function () { emit(1, twice(k)) }', reduce: 'function (key, v) { return twice(Array.sum(v)) }', finalize: 'function (key, v) { return v + k }', out: {inline: 1}}),
  run({mapReduce: 'c', map: 'function () { emit(1, k + n) }', reduce: 'function (key, v) { return Array.sum(v) }', scope: {k: 1, n: 100}, out: {inline: 1}}),
  updateMany({$where: 'twice(this._id) == 4'}, {$set: {a: 1}}),
  findAndModify({query: {$where: 'twice(this._id) == 4'}, update: {$inc: {a: 1}}}),
  remove({$where: 'twice(this._id) == 2'}),
  run({drop: 'system.js'}))
//= {n: 3}; [{_id: 1}]; [{_id: 1, v: 'undefined'}, {_id: 2, v: 'undefined'}]; [{_id: Double(1), value: Double(45)}]; [{_id: Double(1), value: Double(210)}]; {nModified: 1, n: 1}; {lastErrorObject: {n: 1, updatedExisting: true}, value: {_id: 2, a: 1}}; {n: 1}; {} leaves {_id: 2, a: 2} without 1
all(run({insert: 'system.js', documents: [{_id: 1, value: 1}]}), count({$where: 'true'}), run({drop: 'system.js'}))
//= {n: 1}; error 10209 Location10209; {}
//: failed on: sh1 :: caused by :: name has to be a string: _id: 1
all(run({insert: 'system.js', documents: [{_id: 'x'}]}), count({$where: 'true'}), run({drop: 'system.js'}))
//= {n: 1}; error 10210 Location10210; {}
//: failed on: sh1 :: caused by :: value has to be set
