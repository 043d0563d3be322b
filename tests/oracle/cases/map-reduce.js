// mapReduce, inline and into collections.
documents({_id: 1, a: 1, k: 'x', l: [1, 2]}, {_id: 2, a: 2, k: 'y', l: []}, {_id: 3, a: 3, k: 'x', l: [2]}, {_id: 4, a: 4.5, k: 'y', l: [3, 1]}, {_id: 5, a: 5, k: 'z', l: []})
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= [{_id: 'x', value: Double(4)}, {_id: 'y', value: 6.5}, {_id: 'z', value: Double(5)}]
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, query: {a: {$gt: 1}}, sort: {a: -1}, limit: 3, finalize: 'function(k, v) { return k + v }'})
//= [{_id: 'x', value: 'x3'}, {_id: 'y', value: 'y4.5'}, {_id: 'z', value: 'z5'}]
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, query: {$or: [{a: 1}, {$where: 'this.a > 4'}]}})
//= error 2 BadValue
//: MapReduce internal error :: caused by :: $where is not allowed in this context
run({mapReduce: 'c', map: Code('function() { this.l.forEach(function(x) { emit({x: x}, f) }) }'), reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, scope: {f: 10}, finalize: 'function(k, v) { return v + f }'})
//= [{_id: {x: Double(1)}, value: Double(30)}, {_id: {x: Double(2)}, value: Double(30)}, {_id: {x: Double(3)}, value: Double(20)}]
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, query: {k: 'X'}, collation: {locale: 'en', strength: 1}})
//= [{_id: 'x', value: Double(4)}]
all(run({insert: 'o', documents: [{_id: 'x', value: 100}, {_id: 'old', value: 1}]}),
  run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: 'o'}),
  run({find: 'o'}), run({delete: 'o', deletes: [{q: {}, limit: 0}]}))
//= {n: 2}; {result: 'o'}; [{_id: 'x', value: Double(4)}, {_id: 'y', value: 6.5}, {_id: 'z', value: Double(5)}]; {n: 3}
all(run({insert: 'o', documents: [{_id: 'x', value: 100}, {_id: 'old', value: 1}]}),
  run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 'o'}}),
  run({find: 'o'}), run({delete: 'o', deletes: [{q: {}, limit: 0}]}))
//= {n: 2}; {result: 'o'}; [{_id: 'old', value: 1}, {_id: 'x', value: Double(4)}, {_id: 'y', value: 6.5}, {_id: 'z', value: Double(5)}]; {n: 4}
all(run({insert: 'o', documents: [{_id: 'x', value: 100}, {_id: 'old', value: 1}]}),
  run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {reduce: 'o'}, finalize: 'function(k, v) { return k + v }'}),
  run({find: 'o'}), run({delete: 'o', deletes: [{q: {}, limit: 0}]}))
//= {n: 2}; {result: 'o'}; [{_id: 'old', value: 1}, {_id: 'x', value: 'x100x4'}, {_id: 'y', value: 'y6.5'}, {_id: 'z', value: 'z5'}]; {n: 4}

on('range')
all(run({insert: 'o', documents: [{_id: 'x', value: 100}, {_id: 'old', value: 1}]}),
  run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {replace: 'o'}}),
  run({find: 'o'}), run({delete: 'o', deletes: [{q: {}, limit: 0}]}))
//= {n: 2}; {result: 'o'}; [{_id: 'x', value: Double(4)}, {_id: 'y', value: 6.5}, {_id: 'z', value: Double(5)}]; {n: 3}
all(run({mapReduce: 'c', map: 'function() { emit(NumberInt(this._id), 1) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 'c', sharded: true}}), find())
//= {result: 'c'}; [{_id: 1, value: Double(1)}, {_id: 2, value: Double(1)}, {_id: 3, value: Double(1)}, {_id: 4, value: Double(1)}, {_id: 5, value: Double(1)}] leaves {_id: 1, value: Double(1)}, {_id: 2, value: Double(1)}, {_id: 3, value: Double(1)}, {_id: 4, value: Double(1)}, {_id: 5, value: Double(1)}
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: 'c'})
//= error 20 IllegalOperation
//: MapReduce internal error xxx :: caused by :: PlanExecutor error during aggregation :: caused by :: failed while running command { internalRenameIfOptionsAndIndexesMatch: 1, from: "DB.tmp.agg_out.021e7254-6eb8-453d-8cd0-9f4e64ba755e", to: "DB.c", collectionOptions: {}, indexes: [ { v: 2, key: { _id: 1 }, name: "_id_" } ], writeConcern: { w: 1, wtimeout: 0, provenance: "customDefault" } } :: caused by :: cannot rename to sharded collection 'DB.c'

on('unsharded')
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return v.length + k }', out: {inline: 1}})
//= [{_id: 'x', value: '2x'}, {_id: 'y', value: '2y'}, {_id: 'z', value: '1z'}]
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return v.join() }', out: {inline: 1}, sort: {a: 1}})
//= [{_id: 'x', value: '3,1'}, {_id: 'y', value: '4.5,2'}, {_id: 'z', value: '5'}]
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) {}', out: {inline: 1}})
//= [{_id: 'x', value: null}, {_id: 'y', value: null}, {_id: 'z', value: null}]
run({mapReduce: 'c', map: 'emit(this.no, this.no)', reduce: 'function(k, v) { return v }', out: {inline: 1}})
//= [{_id: null, value: [undefined, undefined, undefined, undefined, undefined]}]
run({mapReduce: 'c', map: 'emit(n++, twice(1))', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, scope: {n: 0, twice: Code('function(x) { return 2 * x }')}})
//= [{_id: Double(0), value: Double(2)}, {_id: Double(1), value: Double(2)}, {_id: Double(2), value: Double(2)}, {_id: Double(3), value: Double(2)}, {_id: Double(4), value: Double(2)}]
run({mapReduce: 'c', map: 'var o = {n: 1}; emit(1, o); o.n++; emit(2, o)', reduce: 'function(k, v) { return v[0] }', out: {inline: 1}})
//= [{_id: Double(1), value: {n: Double(1)}}, {_id: Double(2), value: {n: Double(2)}}]
run({mapReduce: 'c', map: 'emit(this.l, 1)', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= [{_id: [Double(1), Double(2)], value: Double(1)}, {_id: [Double(2)], value: Double(1)}, {_id: [Double(3), Double(1)], value: Double(1)}, {_id: [], value: Double(2)}]
run({mapReduce: 'none', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= []
run({mapReduce: 'c', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= error 40414 IDLFailedToParse
//: BSON field 'mapReduce.map' is missing but a required field
run({mapReduce: 'c', map: 1, reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= error 2 BadValue
//: 'map' must be of string or code type
run({mapReduce: 'c', map: 'emit(1)', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= error 31220 Location31220
//: MapReduce internal error xxx :: caused by :: PlanExecutor error during aggregation :: caused by :: emit takes 2 args :\n@:1:22\n
run({mapReduce: 'c', map: 'function( {', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= error 139 JSInterpreterFailure
//: MapReduce internal error xxx :: caused by :: PlanExecutor error during aggregation :: caused by :: SyntaxError: expected property name, got ')' :\n@:1:13\n
run({mapReduce: 'c', map: Code('emit(1, x)', {x: 1}), reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= error 2 BadValue
//: 'map' must be of string or code type
run({mapReduce: 'c', map: '', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}})
//= error 139 JSInterpreterFailure
//: MapReduce internal error xxx :: caused by :: PlanExecutor error during aggregation :: caused by :: TypeError: can't access property "type", parseTree.body[lastStatement] is undefined
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', out: {inline: 1}})
//= error 40414 IDLFailedToParse
//: BSON field 'mapReduce.reduce' is missing but a required field
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'throw 1', out: {inline: 1}})
//= error 8 UnknownError
//: MapReduce internal error xxx :: caused by :: PlanExecutor error during aggregation :: caused by :: uncaught exception: 1
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }'})
//= error 40414 IDLFailedToParse
//: BSON field 'mapReduce.out' is missing but a required field
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: 1})
//= error 2 BadValue
//: 'out' must be either a string or an object
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {}})
//= error 2 BadValue
//: 'out' requires 'replace', 'merge' or 'reduce'
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 0}})
//= error 2 BadValue
//: 'inline' takes only numeric '1'
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1, db: "x"}})
//= error 72 InvalidOptions
//: 'inline' must be specified alone
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {x: 'o'}})
//= error 2 BadValue
//: 'out' requires 'replace', 'merge' or 'reduce'
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 1}})
//= error 2 BadValue
//: 'merge' supports only string consisting of output collection name
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 'o', db: 1}})
//= error 2 BadValue
//: db field value must be string
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 'o', sharded: false}})
//= error 2 BadValue
//: sharded field value must be true
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 'o', nonAtomic: false}})
//= error 2 BadValue
//: nonAtomic field value must be true
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 'o', x: 1}})
//= error 2 BadValue
//: 'out' supports only output type with collection name, optional 'sharded' and optional 'db'
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: ''})
//= error 73 InvalidNamespace
//: Invalid output namespace DB for MapReduce
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {merge: 'o', db: 'admin'}})
//= error 115 CommandNotSupported
//: cannot target internal database as output
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, finalize: null})
//= [{_id: 'x', value: Double(4)}, {_id: 'y', value: 6.5}, {_id: 'z', value: Double(5)}]
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, finalize: 1})
//= error 2 BadValue
//: 'finalize' must be of string or code type
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, limit: 0})
//= error 15958 Location15958
//: The limit specified to mapReduce must be positive
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, limit: -1})
//= error 15958 Location15958
//: The limit specified to mapReduce must be positive
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, query: 1})
//= error 14 TypeMismatch
//: BSON field 'mapReduce.query' is the wrong type 'int', expected type 'object'
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, scope: 1})
//= error 2 BadValue
//: 'scope' must be an object
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, sort: {}})
//= error 15976 Location15976
//: The mapReduce sort option must have at least one sort key
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, jsMode: true})
//= [{_id: 'x', value: Double(4)}, {_id: 'y', value: 6.5}, {_id: 'z', value: Double(5)}]
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, verbose: true})
//= [{_id: 'x', value: Double(4)}, {_id: 'y', value: 6.5}, {_id: 'z', value: Double(5)}]
run({mapReduce: 'c', map: 'function() { emit(this.k, this.a) }', reduce: 'function(k, v) { return Array.sum(v) }', out: {inline: 1}, x: 1})
//= error 40415 IDLUnknownField
//: BSON field 'mapReduce.x' is an unknown field.
