// The syntax and the library of current ECMAScript, and the values that only they can produce.
documents({_id: 1, tags: ['a', 'b', 'a'], d: {i: 1, 'é': 2, o: {i: 2}}, f: Code('function (x) { return x + 1 }'), r: [/a.b/i, /\//], big: NumberLong('-9007199254740993')})
on('unsharded')
expression({$function: {body: 'function ({tags}) { return [...new Set(tags)] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: ['a', 'b']}]
expression({$function: {body: 'function ({tags: [first, ...rest], d: {i, ...others}}) { return {first, rest, i, others} }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: {first: 'a', rest: ['b', 'a'], i: Double(1), others: {'é': Double(2), o: {i: 2}}}}]
expression({$function: {body: 'function (doc, n = 4) { return [doc.no?.x ?? n, doc.d?.o?.i, 2 ** 10, 1_000] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [Double(4), Double(2), Double(1024), Double(1000)]}]
expression({$function: {body: 'function (doc) { return {...doc.d, ["k" + 1]: true} }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: {i: Double(1), 'é': Double(2), o: {i: 2}, k1: true}}]
expression({$function: {body: 'function () { class A { constructor(x) { this.x = x } get y() { return this.x + 1 } } class B extends A { z = 3 } return [new B(1), new B(1).y] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [{x: Double(1), z: Double(3)}, Double(2)]}]
expression({$function: {body: 'function () { return [new Set([1]), Promise.resolve(1), new Uint8Array([1, 2])] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [{}, {}, {'0': Double(1), '1': Double(2)}]}]
expression({$function: {body: 'function () { function* g() { yield 1; yield* [2, 3] } return [...g()] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [Double(1), Double(2), Double(3)]}]
expression({$function: {body: 'function () { return [String(2n ** 64n), Number(5n), typeof 1n] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: ['18446744073709551616', Double(5), 'bigint']}]
expression({$function: {body: 'function () { return 5n }', args: ['$$ROOT'], lang: 'js'}})
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: unable to get type
expression({$function: {body: 'function () { return [/(?<y>\\d{4})-(?<m>\\d\\d)/.exec("2024-05").groups.m, /(?<=\\$)\\d+/.exec("a$42")[0], /^.$/u.test("😀"), [..."a1b2".matchAll(/\\d/g)].map(m => m.index)] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: ['05', '42', true, [Double(1), Double(3)]]}]
expression({$function: {body: 'function () { return /^(a|b)*$/.test("ab".repeat(10000)) }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: true}]
expression({$function: {body: 'function () { return /(\\w+)@(\\w+)/.test("ann@example") ? [RegExp.$1, RegExp.$2, RegExp.$3, RegExp.lastMatch] : null }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: ['ann', 'example', '', 'ann@example']}]
expression({$function: {body: 'function () { return String.raw`a\\n${1}` }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: 'a\\n1'}]
expression({$function: {body: 'function () { let a = null; a ??= 2; a &&= a + 1; try { null.x } catch { a++ } return a }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: Double(4)}]
expression({$function: {body: 'function () { return [1].map(x => arguments.length) }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [Double(1)]}]
expression({$function: {body: 'function () { let x = 1; return eval("x + 1") }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: Double(2)}]
expression({$function: {body: 'function () { return [9007199254740993, 0.1 + 0.2, 123456789012345678901234567890, (1.005).toFixed(2), (25).toString(2), 1e21.toString()] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [Double(9007199254740992), 0.30000000000000004, Double(1.2345678901234568e+29), '1.00', '11001', '1e+21']}]
expression({$function: {body: 'function () { return [3, 1, 2, 10, 7, 5, 8, 4, 6, 9, 0].sort((a, b) => a > b) }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [Double(0), Double(1), Double(2), Double(3), Double(4), Double(5), Double(6), Double(7), Double(8), Double(9), Double(10)]}]
expression({$function: {body: 'function () { return Array.from({length: 20}, (_, i) => [i % 2, i]).sort((a, b) => a[0] > b[0] ? 1 : -1).map(x => x[1]).join() }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: '0,2,4,6,8,10,12,14,16,18,1,3,5,7,9,11,13,15,17,19'}]
expression({$function: {body: 'function () { function depth(n) { return n ? 1 + depth(n - 1) : 0 } return depth(1000) }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: Double(1000)}]
expression({$function: {body: 'function () { return ["\\ud83d", "a\\udc00b", {"\\ud83d": 1}] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: ['�', 'a�b', {'�': Double(1)}]}]
expression({$function: {body: 'function ({d}) { d["é"]++; return [d, Object.keys(d)] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [{i: 1, 'é': 3, o: {i: 2}}, ['i', 'é', 'o']]}]
expression({$function: {body: 'function ({d}) { return [Object.assign({}, d), Object.create(d)] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [{i: Double(1), 'é': Double(2), o: {i: 2}}, {}]}]
expression({$function: {body: 'function () { return [function (a) { return a }, x => x] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [Code('function (a) { return a }'), Code('x => x')]}]
expression({$function: {body: 'function ({f}) { return [f(1), f, String(f)] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [Double(2), Code('function (x) { return x + 1 }'), 'function (x) { return x + 1 }']}]
expression({$function: {body: 'function ({r}) { return [r[0].test("AxB"), r[1].test("/"), r] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [true, true, [/a.b/i, /\\//]]}]
expression({$function: {body: 'function () { return [/a\\/b/i, new RegExp("a/b", "m"), new RegExp("")] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [/a\\/b/i, /a\\/b/m, /(?:)/]}]
expression({$function: {body: 'function ({big}) { return [big, big.top, big.bottom, `${big}`, NumberLong(2 ** 53)] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [NumberLong('-9007199254740993'), Double(4292870143), Double(4294967295), 'NumberLong("-9007199254740993")', NumberLong('9007199254740992')]}]
expression({$function: {body: 'function () { return [new Date("2024-01-02 03:04:05Z"), new Date("2 January 2024 10:00 GMT+0100"), Date.parse("nonsense")] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [ISODate('2024-01-02T03:04:05.000Z'), ISODate('2024-01-02T09:00:00.000Z'), NaN]}]
expression({$function: {body: 'function () { class D extends Date { year() { return this.getUTCFullYear() } } return [new D(0).year(), new D(0) instanceof Date, typeof Date(), Date.UTC(1970, 0, 2)] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [Double(1970), true, 'string', Double(86400000)]}]
expression({$function: {body: 'function () { return [BinData(0, "AQID").hex(), HexData(0, "ff").base64(), BinData(0, "").len, HexData(128, "0102"), MD5("00112233445566778899aabbccddeeff")] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: ['010203', '/w==', Double(0), BinData(128, 'AQI='), BinData(5, 'ABEiM0RVZneImaq7zN3u/w==')]}]
expression({$function: {body: 'function () { return BinData(0, "*") }', args: ['$$ROOT'], lang: 'js'}})
//= error 10270 Location10270
//: PlanExecutor error during aggregation :: caused by :: invalid base64 :\n@:1:23\n
expression({$function: {body: 'function () { return HexData(0, "xy") }', args: ['$$ROOT'], lang: 'js'}})
//= error 9 FailedToParse
//: PlanExecutor error during aggregation :: caused by :: The character \\x78 failed to parse from hex. :\n@:1:23\n
expression({$function: {body: 'function () { return [typeof std, typeof os, typeof require, typeof scriptArgs, typeof internal] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: ['undefined', 'undefined', 'undefined', 'undefined', 'undefined']}]
expression({$function: {body: 'function () { return new Proxy({a: 1}, {}) }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: {a: Double(1)}}]
expression({$function: {body: 'function () { throw {a: 1} }', args: ['$$ROOT'], lang: 'js'}})
//= error 139 JSInterpreterFailure
//: PlanExecutor error during aggregation :: caused by :: uncaught exception: [object Object] :\nundefined
expression({$function: {body: 'function () { throw null }', args: ['$$ROOT'], lang: 'js'}})
//= error 8 UnknownError
//: PlanExecutor error during aggregation :: caused by :: uncaught exception: null
expression({$function: {body: 'function ({tags}) { assert.eq(3, tags.length); assert.lt(1, 2); assert.lte(2, 2); assert.gt(2, 1); assert.gte(2, 2); assert.isnull(null); assert.contains("a", tags); assert.between(1, 2, 3); assert.close(1, 1.000001); return assert.throws(() => { throw new Error("x") }).message }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: 'x'}]
expression({$function: {body: 'function () { assert.eq(1, 2) }', args: ['$$ROOT'], lang: 'js'}})
//= error 139 JSInterpreterFailure
//: PlanExecutor error during aggregation :: caused by :: ReferenceError: friendlyEqual is not defined :\n_isEq@src/mongo/shell/assert.js:162:14\nassert.eq@src/mongo/shell/assert.js:172:18\n@:1:23\n
expression({$function: {body: 'function () { assert.lt(2, 2) }', args: ['$$ROOT'], lang: 'js'}})
//= error 139 JSInterpreterFailure
//: PlanExecutor error during aggregation :: caused by :: ReferenceError: jsTest is not defined :\ndoassert@src/mongo/shell/assert.js:9:9\n_assertCompare@src/mongo/shell/assert.js:1040:17\nassert.lt@src/mongo/shell/assert.js:1044:23\n@:1:23\n
expression({$function: {body: 'function () { assert.throws(() => 1) }', args: ['$$ROOT'], lang: 'js'}})
//= error 139 JSInterpreterFailure
//: PlanExecutor error during aggregation :: caused by :: ReferenceError: jsTest is not defined :\ndoassert@src/mongo/shell/assert.js:9:9\nassert.throws@src/mongo/shell/assert.js:600:21\n@:1:23\n
expression({$function: {body: 'function () { return [Object.keySet({a: 1}), " a ".ltrim(), " a ".rtrim(), "ab".includes("b"), RegExp.escape("a.b"), Array.tojson([1])] }', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: [['a'], 'a ', ' a', true, 'a\\.b', '[\n\t1\n]']}]
expression({$function: {body: '({tags}) => tags.length', args: ['$$ROOT'], lang: 'js'}})
//= [{_id: 1, v: Code('({tags}) => tags.length')}]
count({$where: 'const {tags, d: {i}} = this; new Set(tags).size == i + 1'})
//= {n: 1}
count({$where: 'this.no?.x === undefined'})
//= {n: 1}
aggregate([{$group: {_id: 1, v: {$accumulator: {init: 'function () { return [] }', accumulate: 'function (s, t) { return [...s, ...t] }', accumulateArgs: ['$tags'],
  merge: 'function (a, b) { return [...a, ...b] }', finalize: 'function (s) { return [...new Set(s)] }', lang: 'js'}}}}])
//= [{_id: 1, v: ['a', 'b']}]
run({mapReduce: 'c', map: 'function () { for (const [i, t] of this.tags.entries()) emit(1, add(i, n)) }', reduce: 'function (k, v) { return Math.max(...v) }',
  scope: {n: NumberLong(5), add: Code('function (a, b) { return a + b }')}, out: {inline: 1}})
//= [{_id: Double(1), value: Double(7)}]
expression({$function: {body: 'function () { return [new Date(2024, 0, 2, 13).toLocaleString(), new Date(2024, 0, 2, 13).toLocaleTimeString(), new Date(2024, 0, 2).toLocaleDateString()] }', args: [], lang: 'js'}})
//= [{_id: 1, v: ['Tue Jan  2 13:00:00 2024', '13:00:00', '01/02/2024']}]
expression({$function: {body: 'function () { return ["a1".match(/[0-9]/), Object.assign([1], {x: 2})] }', args: [], lang: 'js'}})
//= [{_id: 1, v: [['1'], [Double(1)]]}]
expression({$function: {body: 'function () { return [ObjectId().constructor.name, ObjectId.fromDate(new Date(5000)), new DBRef("a", 1), "5".pad(3, false, "0"), "5".pad(2, true), (5).zeroPad(3)] }', args: [], lang: 'js'}})
//= [{_id: 1, v: ['ObjectId', ObjectId('000000050000000000000000'), {$ref: 'a', $id: Double(1)}, '005', '5 ', '005']}]
