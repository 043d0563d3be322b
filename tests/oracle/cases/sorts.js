// Sorting, $mod, distinct and DBRefs where numbers name elements or are at their ends.

documents({_id: 1, e: [[1]], a: 1}, {_id: 2, e: ['a'], a: 1}, {_id: 3, e: [], a: 1}, {_id: 4, e: [[[0]]], a: 1}, {_id: 5, e: [{'0': 3}], a: 1}, {_id: 6, a: 1}, {_id: 7, e: {'0': 2}, a: 1}, {_id: 8, e: 5, a: 1}, {_id: 9, e: [[]], a: 1})
find({}, {sort: {'e.0': 1, _id: 1}})
//= error 16746 Location16746
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: Ambiguous field name found in array (do not use numeric field names in embedded elements in an array), field: '0' for array: { 0: { 0: 3 } }
find({}, {sort: {'e.0': -1, _id: 1}})
//= error 16746 Location16746
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: Ambiguous field name found in array (do not use numeric field names in embedded elements in an array), field: '0' for array: { 0: { 0: 3 } }
find({}, {sort: {'e.1': 1, _id: 1}})
//= [{_id: 1, e: [[1]], a: 1}, {_id: 2, e: ['a'], a: 1}, {_id: 3, e: [], a: 1}, {_id: 4, e: [[[0]]], a: 1}, {_id: 5, e: [{'0': 3}], a: 1}, {_id: 6, a: 1}, {_id: 7, e: {'0': 2}, a: 1}, {_id: 8, e: 5, a: 1}, {_id: 9, e: [[]], a: 1}]
find({}, {sort: {'e.0.0': 1, _id: 1}})
//= error 16746 Location16746
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: Ambiguous field name found in array (do not use numeric field names in embedded elements in an array), field: '0' for array: { 0: { 0: 3 } }
find({}, {sort: {e: 1, _id: 1}})
//= [{_id: 3, e: [], a: 1}, {_id: 6, a: 1}, {_id: 8, e: 5, a: 1}, {_id: 2, e: ['a'], a: 1}, {_id: 7, e: {'0': 2}, a: 1}, {_id: 5, e: [{'0': 3}], a: 1}, {_id: 9, e: [[]], a: 1}, {_id: 1, e: [[1]], a: 1}, {_id: 4, e: [[[0]]], a: 1}]
find({}, {sort: {e: -1, _id: 1}})
//= [{_id: 4, e: [[[0]]], a: 1}, {_id: 1, e: [[1]], a: 1}, {_id: 9, e: [[]], a: 1}, {_id: 5, e: [{'0': 3}], a: 1}, {_id: 7, e: {'0': 2}, a: 1}, {_id: 2, e: ['a'], a: 1}, {_id: 8, e: 5, a: 1}, {_id: 6, a: 1}, {_id: 3, e: [], a: 1}]

documents({_id: 1, e: [[1]], a: 1}, {_id: 2, e: ['a'], a: 1}, {_id: 3, e: [], a: 1}, {_id: 4, e: [[[0]]], a: 1}, {_id: 6, a: 1}, {_id: 7, e: {'0': 2}, a: 1}, {_id: 8, e: 5, a: 1}, {_id: 9, e: [[]], a: 1}, {_id: 10, e: [[5, 1]], a: 1}, {_id: 11, e: [[{x: 1}]], a: 1}, {_id: 12, e: [{x: 1}], a: 1}, {_id: 13, e: [null], a: 1})
find({}, {sort: {'e.0.0': -1, _id: 1}})
//= [{_id: 4, e: [[[0]]], a: 1}, {_id: 11, e: [[{x: 1}]], a: 1}, {_id: 10, e: [[5, 1]], a: 1}, {_id: 1, e: [[1]], a: 1}, {_id: 2, e: ['a'], a: 1}, {_id: 3, e: [], a: 1}, {_id: 6, a: 1}, {_id: 7, e: {'0': 2}, a: 1}, {_id: 8, e: 5, a: 1}, {_id: 9, e: [[]], a: 1}, {_id: 12, e: [{x: 1}], a: 1}, {_id: 13, e: [null], a: 1}]
find({}, {sort: {'e.0.x': 1, _id: 1}})
//= [{_id: 1, e: [[1]], a: 1}, {_id: 2, e: ['a'], a: 1}, {_id: 3, e: [], a: 1}, {_id: 4, e: [[[0]]], a: 1}, {_id: 6, a: 1}, {_id: 7, e: {'0': 2}, a: 1}, {_id: 8, e: 5, a: 1}, {_id: 9, e: [[]], a: 1}, {_id: 10, e: [[5, 1]], a: 1}, {_id: 13, e: [null], a: 1}, {_id: 11, e: [[{x: 1}]], a: 1}, {_id: 12, e: [{x: 1}], a: 1}]
find({}, {sort: {'e.x': 1, _id: 1}})
//= [{_id: 1, e: [[1]], a: 1}, {_id: 2, e: ['a'], a: 1}, {_id: 3, e: [], a: 1}, {_id: 4, e: [[[0]]], a: 1}, {_id: 6, a: 1}, {_id: 7, e: {'0': 2}, a: 1}, {_id: 8, e: 5, a: 1}, {_id: 9, e: [[]], a: 1}, {_id: 10, e: [[5, 1]], a: 1}, {_id: 11, e: [[{x: 1}]], a: 1}, {_id: 13, e: [null], a: 1}, {_id: 12, e: [{x: 1}], a: 1}]

documents({_id: 1, b: [{'0': 1}]})
find({}, {sort: {'b.0': 1}})
//= error 16746 Location16746
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: Ambiguous field name found in array (do not use numeric field names in embedded elements in an array), field: '0' for array: { 0: { 0: 1 } }
find({}, {sort: {'b.1': 1}})
//= [{_id: 1, b: [{'0': 1}]}]
find({}, {sort: {'b.0.x': 1}})
//= error 16746 Location16746
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: Ambiguous field name found in array (do not use numeric field names in embedded elements in an array), field: '0' for array: { 0: { 0: 1 } }
aggregate([{$sort: {'b.0': 1}}])
//= error 16746 Location16746
//: Error on remote shard 127.0.0.1:41302 :: caused by :: Executor error during getMore :: caused by :: Ambiguous field name found in array (do not use numeric field names in embedded elements in an array), field: '0' for array: { 0: { 0: 1 } }
find({'b.0': 1})
//= [{_id: 1, b: [{'0': 1}]}]
run({distinct: 'c', key: 'b.0', query: {}})
//= [{'0': 1}]

documents({_id: 1, b: [1, 2], c: [1, 2]})
find({}, {sort: {b: 1, c: 1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
aggregate([{$sort: {b: 1, c: 1}}])
//= error 2 BadValue
//: Error on remote shard 127.0.0.1:41302 :: caused by :: Executor error during getMore :: caused by :: cannot sort with keys that are parallel arrays
find({}, {sort: {'b.x': 1, 'c.x': 1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays

documents({_id: 0, a: 0, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 6, a: 6, b: 0})
find({}, {sort: {a: 1.5}})
//= [{_id: 0, a: 0, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 6, a: 6, b: 0}]
find({}, {sort: {a: -1.5}})
//= [{_id: 6, a: 6, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 0, a: 0, b: 0}]
find({}, {sort: {a: 2}})
//= error 15975 Location15975
//: $sort key ordering must be 1 (for ascending) or -1 (for descending)
find({}, {sort: {a: 0}})
//= error 15975 Location15975
//: $sort key ordering must be 1 (for ascending) or -1 (for descending)
find({}, {sort: {a: 0.5}})
//= error 15975 Location15975
//: $sort key ordering must be 1 (for ascending) or -1 (for descending)
find({}, {sort: {a: 'x'}})
//= error 15974 Location15974
//: Illegal key in $sort specification: a: "x"
find({}, {sort: {a: true}})
//= error 15974 Location15974
//: Illegal key in $sort specification: a: true
find({}, {sort: {a: null}})
//= error 15974 Location15974
//: Illegal key in $sort specification: a: null
find({}, {sort: {a: NumberLong('1')}})
//= [{_id: 0, a: 0, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 6, a: 6, b: 0}]
find({}, {sort: {a: NumberDecimal('1')}})
//= [{_id: 0, a: 0, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 6, a: 6, b: 0}]
find({}, {sort: {a: {}}})
//= error 17312 Location17312
//: $meta is the only expression supported by $sort right now
find({}, {sort: {a: {x: 1}}})
//= error 17312 Location17312
//: $meta is the only expression supported by $sort right now
find({}, {sort: {a: []}})
//= error 15974 Location15974
//: Illegal key in $sort specification: a: []
aggregate([{$sort: {a: 1.5}}])
//= [{_id: 0, a: 0, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 6, a: 6, b: 0}]
aggregate([{$sort: {a: 2}}])
//= error 15975 Location15975
//: $sort key ordering must be 1 (for ascending) or -1 (for descending)
aggregate([{$sort: {a: 'x'}}])
//= error 15974 Location15974
//: Illegal key in $sort specification: a: "x"
find({}, {sort: 5})
//= error 14 TypeMismatch
//: Expected field sortto be of type object
find({}, {sort: 'a'})
//= error 14 TypeMismatch
//: Expected field sortto be of type object
find({}, {sort: null})
//= error 14 TypeMismatch
//: Expected field sortto be of type object
find({}, {sort: {$natural: 2}})
//= error 2 BadValue
//: $natural sort cannot be set to a value other than -1 or 1.
find({}, {sort: {$natural: 1, a: 1}})
//= error 2 BadValue
//: $natural sort cannot be set to a value other than -1 or 1.
find({}, {sort: {a: 1, b: 'x'}})
//= error 15974 Location15974
//: Illegal key in $sort specification: b: "x"
find({}, {sort: {a: Double(-1)}})
//= [{_id: 6, a: 6, b: 0}, {_id: 5, a: 5, b: 1}, {_id: 4, a: 4, b: 0}, {_id: 3, a: 3, b: 1}, {_id: 2, a: 2, b: 0}, {_id: 1, a: 1, b: 1}, {_id: 0, a: 0, b: 0}]
find({}, {sort: {a: 1e+30}})
//= error 15975 Location15975
//: $sort key ordering must be 1 (for ascending) or -1 (for descending)

documents({_id: 1, a: 1, e: NumberLong('9223372036854775807')}, {_id: 2, a: 1, e: NumberLong('-9223372036854775808')}, {_id: 3, a: 1, e: Double(9300000000000000000)}, {_id: 4, a: 1, e: NumberDecimal('9223372036854775807')}, {_id: 5, a: 1, e: NumberDecimal('9223372036854775808')}, {_id: 6, a: 1, e: Double(5.7)}, {_id: 7, a: 1, e: Double(-5.7)}, {_id: 8, a: 1, e: NumberDecimal('5.7')}, {_id: 9, a: 1, e: NumberDecimal('NaN')}, {_id: 10, a: 1, e: Double(NaN)}, {_id: 11, a: 1, e: NumberLong('9007199254740993')})
find({e: {$mod: [2, 1]}}, {sort: {_id: 1}})
//= [{_id: 1, a: 1, e: NumberLong('9223372036854775807')}, {_id: 4, a: 1, e: NumberDecimal('9223372036854775807')}, {_id: 6, a: 1, e: 5.7}, {_id: 8, a: 1, e: NumberDecimal('5.7')}, {_id: 11, a: 1, e: NumberLong('9007199254740993')}]
find({e: {$mod: [2, 0]}}, {sort: {_id: 1}})
//= [{_id: 2, a: 1, e: NumberLong('-9223372036854775808')}]
find({e: {$mod: [2, -1]}}, {sort: {_id: 1}})
//= [{_id: 7, a: 1, e: -5.7}]
find({e: {$mod: [-1, 0]}}, {sort: {_id: 1}})
//= [{_id: 1, a: 1, e: NumberLong('9223372036854775807')}, {_id: 2, a: 1, e: NumberLong('-9223372036854775808')}, {_id: 4, a: 1, e: NumberDecimal('9223372036854775807')}, {_id: 6, a: 1, e: 5.7}, {_id: 7, a: 1, e: -5.7}, {_id: 8, a: 1, e: NumberDecimal('5.7')}, {_id: 11, a: 1, e: NumberLong('9007199254740993')}]
find({e: {$mod: [Double(2.5), Double(1.9)]}}, {sort: {_id: 1}})
//= [{_id: 1, a: 1, e: NumberLong('9223372036854775807')}, {_id: 4, a: 1, e: NumberDecimal('9223372036854775807')}, {_id: 6, a: 1, e: 5.7}, {_id: 8, a: 1, e: NumberDecimal('5.7')}, {_id: 11, a: 1, e: NumberLong('9007199254740993')}]
find({e: {$mod: [3, 1]}}, {sort: {_id: 1}})
//= [{_id: 1, a: 1, e: NumberLong('9223372036854775807')}, {_id: 4, a: 1, e: NumberDecimal('9223372036854775807')}]
find({e: {$mod: [5, 0]}}, {sort: {_id: 1}})
//= [{_id: 6, a: 1, e: 5.7}, {_id: 7, a: 1, e: -5.7}, {_id: 8, a: 1, e: NumberDecimal('5.7')}]
find({e: {$mod: [0, 1]}})
//= error 2 BadValue
//: divisor cannot be 0
find({e: {$mod: [1]}})
//= error 2 BadValue
//: malformed mod, not enough elements
find({e: {$mod: []}})
//= error 2 BadValue
//: malformed mod, not enough elements
find({e: {$mod: [1, 2, 3]}})
//= error 2 BadValue
//: malformed mod, too many elements
find({e: {$mod: 5}})
//= error 2 BadValue
//: malformed mod, needs to be an array
find({e: {$mod: ['x', 1]}})
//= error 2 BadValue
//: malformed mod, divisor not a number
find({e: {$mod: [2, 'x']}})
//= error 2 BadValue
//: malformed mod, remainder not a number
find({e: {$mod: [Double(0.5), 1]}})
//= error 2 BadValue
//: divisor cannot be 0
find({e: {$mod: [Double(NaN), 1]}})
//= error 2 BadValue
//: malformed mod, divisor value is invalid :: caused by :: Unable to coerce NaN/Inf to integral type
find({e: {$mod: [2, Double(1e+30)]}})
//= error 2 BadValue
//: malformed mod, remainder value is invalid :: caused by :: Out of bounds coercing to integral value

documents({_id: 1, a: 1, e: ['b', {'0': 0.1}]}, {_id: 2, a: 1, e: [['x', 'y'], 3]}, {_id: 3, a: 1, e: [{x: [1, 2]}, {x: 3}, [{x: 4}]]}, {_id: 4, a: 1, e: {'0': 'q', x: 'w'}}, {_id: 5, a: 1, e: []}, {_id: 6, a: 1, e: [{'0': 'only'}]})
run({distinct: 'c', key: 'e.0', query: {}})
//= ['b', 'q', 'x', 'y', {'0': 'only'}, {x: [1, 2]}]
run({distinct: 'c', key: 'e.1', query: {}})
//= [3, {'0': 0.1}, {x: 3}]
run({distinct: 'c', key: 'e.x', query: {}})
//= ['w', 1, 2, 3]
run({distinct: 'c', key: 'e', query: {}})
//= ['b', 3, ['x', 'y'], [{x: 4}], {'0': 'only'}, {'0': 'q', x: 'w'}, {'0': 0.1}, {x: 3}, {x: [1, 2]}]
run({distinct: 'c', key: 'e.x.0', query: {}})
//= [1]
run({distinct: 'c', key: 'e.0.0', query: {}})
//= ['only', 'x']
run({distinct: 'c', key: '', query: {}})
//= error 40352 Location40352
//: FieldPath cannot be constructed with empty string
run({distinct: 'c', key: 'e.', query: {}})
//= error 40353 Location40353
//: FieldPath must not end with a '.'.
run({distinct: 'c', key: '.e', query: {}})
//= error 15998 Location15998
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not be empty strings.
run({distinct: 'c', key: '$e', query: {}})
//= error 16410 Location16410
//: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$e'.
run({distinct: 'c', key: 5, query: {}})
//= error 14 TypeMismatch
//: BSON field 'distinctCommandRequest.key' is the wrong type 'int', expected type 'string'
run({distinct: 'c', key: 'e', query: {e: {$bad: 1}}})
//= error 2 BadValue
//: unknown operator: $bad
run({distinct: 'c', key: 'e', query: 5})
//= error 14 TypeMismatch
//: BSON field 'distinctCommandRequest.query' is the wrong type 'int', expected type 'object'
run({distinct: 'c', key: 'e', query: null})
//= ['b', 3, ['x', 'y'], [{x: 4}], {'0': 'only'}, {'0': 'q', x: 'w'}, {'0': 0.1}, {x: 3}, {x: [1, 2]}]

documents({_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}})
find({r: {$elemMatch: {$id: 7}}})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
find({r: {$elemMatch: {$ref: 'x'}}})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
find({r: {$elemMatch: {$ref: 'x', $id: 8}}})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
find({r: {$elemMatch: {$db: 'x'}}})
//= []
find({'r.$id': 7})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
find({'s.$id': 7})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
find({s: {$ref: 'x', $id: 7, $db: 'd'}})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
find({s: {$id: 7}})
//= error 2 BadValue
//: unknown operator: $id
find({s: {$ref: 'x'}})
//= error 2 BadValue
//: unknown operator: $ref
find({r: {$ref: 'x', $id: 7}})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
find({r: {$in: [{$ref: 'x', $id: 7}]}})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
find({r: {$elemMatch: {$id: {$gt: 7}}}})
//= []
find({$id: 7})
//= []
find({$ref: 'x'})
//= []
find({s: {$not: {$id: 7}}})
//= error 2 BadValue
//: unknown operator: $id
find({r: {$elemMatch: {$id: 7, $gt: 1}}})
//= error 2 BadValue
//: unknown top level operator: $gt. If you have a field name that starts with a '$' symbol, consider using $getField or $setField.
find({s: {$id: 7, $ref: 'x'}})
//= []
find({s: {$ref: 'x', $id: 7}})
//= []
find({s: {$ref: 'x', x: 1}})
//= error 2 BadValue
//: unknown operator: $ref
find({s: {$db: 'x'}})
//= error 2 BadValue
//: unknown operator: $db
find({}, {projection: {'s.$id': 1}})
//= [{_id: 1, s: {$id: 7}}]
find({}, {projection: {'r.$id': 1}})
//= [{_id: 1, r: [{$id: 7}, {$id: 8}]}]
find({}, {sort: {'s.$id': 1}})
//= [{_id: 1, a: 1, r: [{$ref: 'x', $id: 7}, {$ref: 'x', $id: 8}], s: {$ref: 'x', $id: 7, $db: 'd'}}]
run({distinct: 'c', key: 's.$id', query: {}})
//= [7]

// An array counts as one of two parallel ones also where a path takes only one element of it.
documents({_id: 1, a: [{}, 5], o: [], p: [3], q: 1})
aggregate([{$sort: {'a.0': 1, o: 1}}])
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: cannot sort with keys that are parallel arrays
find({}, {sort: {'a.0': 1, p: 1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
find({}, {sort: {p: 1, 'a.1': -1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
find({}, {sort: {'a.0': 1, 'p.0': 1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
find({}, {sort: {'a.0': 1, 'a.1': 1}})
//= [{_id: 1, a: [{}, 5], o: [], p: [3], q: 1}]
find({}, {sort: {'a.0': 1, 'a.x': 1, q: 1}})
//= [{_id: 1, a: [{}, 5], o: [], p: [3], q: 1}]
find({_id: 1}, {sort: {a: 1, p: 1}})
//= [{_id: 1, a: [{}, 5], o: [], p: [3], q: 1}]
find({_id: 1}, {sort: {a: 1, p: 1}, limit: 2, projection: {q: 1}})
//= [{_id: 1, q: 1}]
find({_id: 1}, {sort: {q: -1}, projection: {k: {$meta: 'sortKey'}, _id: 1, q: 1}})
//= [{_id: 1, q: 1, k: [1]}]
find({_id: 1}, {sort: {a: 1, p: 1}, skip: 1})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
find({_id: {$eq: 1}}, {sort: {a: 1, p: 1}})
//= error 2 BadValue
//: Encountered non-retryable error during query :: caused by :: Executor error during find command: DB.c :: caused by :: cannot sort with keys that are parallel arrays
aggregate([{$match: {_id: 1}}, {$sort: {a: 1, p: 1}}])
//= [{_id: 1, a: [{}, 5], o: [], p: [3], q: 1}]
on('unsharded')
all(run({createIndexes: 'c', indexes: [{key: {'a.0': 1, p: 1}, name: 'i'}]}), run({dropIndexes: 'c', index: 'i'}))
//= error 171 CannotIndexParallelArrays; error 27 IndexNotFound
//: Index build failed: b1702d39-60f1-443b-8141-6bc4fddecffb: Collection DB.c ( 78c263d7-392b-40b9-bf28-3cd78438ccb0 ) :: caused by :: collection scan stopped. totalRecords: 0; durationMillis: 5ms; phase: collection scan; collectionScanPosition: (None); readSource: kMajorityCommitted :: caused by :: cannot index parallel arrays [p] [a]; index not found with name [i]
