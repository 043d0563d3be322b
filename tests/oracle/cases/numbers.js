// Arithmetic where kinds of numbers meet, and the codes of what is refused.
documents({_id: 1, d: 2.5, d1: 0.1, d2: 0.2, dec: NumberDecimal('1.50'), i: 2, l: NumberLong(5), s: 'abc', a: [0.1, NumberDecimal('0.2')], t: ISODate('2024-02-29T13:14:15.167Z')})
on('unsharded')

expression({$add: [0.1, NumberDecimal('0.2')]})
//= [{_id: 1, v: NumberDecimal('0.300000000000000')}]
expression({$add: ['$d1', '$d2', '$dec']})
//= [{_id: 1, v: NumberDecimal('1.800000000000000')}]
expression({$add: ['$i', '$d', '$dec']})
//= [{_id: 1, v: NumberDecimal('6.00000000000000')}]
expression({$add: ['$dec', 1e20]})
//= [{_id: 1, v: NumberDecimal('100000000000000000001.50')}]
expression({$add: [0.1, 0.2, 0.3]})
//= [{_id: 1, v: 0.6000000000000001}]
expression({$add: [2147483647, 1]})
//= [{_id: 1, v: NumberLong(2147483648)}]
expression({$add: [2147483647, 1, -1]})
//= [{_id: 1, v: 2147483647}]
expression({$add: [NumberLong('9223372036854775807'), 1, -1]})
//= [{_id: 1, v: Double(9223372036854776000)}]
expression({$add: [NumberLong('9223372036854775807'), 1.5, NumberDecimal('1')]})
//= [{_id: 1, v: NumberDecimal('9223372036854780001')}]
expression({$add: ['$t', 0.5, 0.5]})
//= [{_id: 1, v: ISODate('2024-02-29T13:14:15.169Z')}]
expression({$add: [0.5, 0.5, '$t']})
//= [{_id: 1, v: ISODate('2024-02-29T13:14:15.168Z')}]
expression({$add: ['$t', 1.5, NumberDecimal('1')]})
//= [{_id: 1, v: ISODate('2024-02-29T13:14:15.170Z')}]
expression({$add: ['$t', NaN]})
//= error 15 Overflow
//: PlanExecutor error during aggregation :: caused by :: date overflow
expression({$add: [1, '$t', '$t']})
//= error 16612 Location16612
//: PlanExecutor error during aggregation :: caused by :: only one date allowed in an $add expression
expression({$add: [1, 'x', null]})
//= error 14 TypeMismatch
//: Failed to optimize pipeline :: caused by :: $add only supports numeric or date types, not string
expression({$add: [null, 'x']})
//= [{_id: 1, v: null}]
expression({$multiply: [NumberLong('9223372036854775807'), 2, NumberDecimal('1')]})
//= [{_id: 1, v: NumberDecimal('1.84467440737096E+19')}]
expression({$multiply: ['$d2', '$d1', '$dec']})
//= [{_id: 1, v: NumberDecimal('0.030000000000000000')}]
expression({$multiply: ['x', null]})
//= error 14 TypeMismatch
//: Failed to optimize pipeline :: caused by :: $multiply only supports numeric types, not string
expression({$sum: ['$dec', '$d']})
//= [{_id: 1, v: NumberDecimal('4.00')}]
expression({$sum: ['$dec', '$d1']})
//= [{_id: 1, v: NumberDecimal('1.600000000000000005551115123125783')}]
expression({$avg: ['$dec', '$d', '$i']})
//= [{_id: 1, v: NumberDecimal('2.00')}]
aggregate([{$unwind: '$a'}, {$group: {_id: 1, s: {$sum: '$a'}, v: {$avg: '$a'}}}])
//= [{_id: 1, s: NumberDecimal('0.3000000000000000055511151231257827'), v: NumberDecimal('0.1500000000000000027755575615628914')}]
expression({$divide: [0, NumberDecimal('3')]})
//= [{_id: 1, v: NumberDecimal('0')}]
expression({$divide: [NumberDecimal('0.00'), NumberDecimal('3.0')]})
//= [{_id: 1, v: NumberDecimal('0.0')}]
expression({$divide: [NumberDecimal('0E+3'), NumberDecimal('3.0')]})
//= [{_id: 1, v: NumberDecimal('0E+4')}]
expression({$pow: [NumberDecimal('2'), 3]})
//= [{_id: 1, v: NumberDecimal('8.000000000000000000000000000000000')}]
expression({$pow: [NumberDecimal('0'), NumberDecimal('5')]})
//= [{_id: 1, v: NumberDecimal('0E-6176')}]
expression({$pow: ['abc', null]})
//= [{_id: 1, v: null}]
expression({$pow: ['x', 'y']})
//= error 28762 Location28762
//: Failed to optimize pipeline :: caused by :: $pow's base must be numeric, not string
expression({$log: [NumberDecimal('8'), 2]})
//= [{_id: 1, v: NumberDecimal('3')}]
expression({$log: [2.5, NumberDecimal('7')]})
//= [{_id: 1, v: NumberDecimal('0.4708802882388939737895744056442780')}]
expression({$log: ['abc', null]})
//= [{_id: 1, v: null}]
expression({$log: ['x', 'y']})
//= error 28756 Location28756
//: Failed to optimize pipeline :: caused by :: $log's argument must be numeric, not string
expression({$round: ['x', null]})
//= error 51081 Location51081
//: Failed to optimize pipeline :: caused by :: $round only supports numeric types, not string
expression({$round: [2, null]})
//= [{_id: 1, v: null}]
expression({$round: [2, 'x']})
//= error 16004 Location16004
//: Failed to optimize pipeline :: caused by :: can't convert from BSON type string to long
expression({$round: [2.567, 1.5]})
//= error 51082 Location51082
//: Failed to optimize pipeline :: caused by :: precision argument to  $round must be a integral value
expression({$round: [2.567, 101]})
//= error 51083 Location51083
//: Failed to optimize pipeline :: caused by :: cannot apply $round with precision value 101 value must be in [-20, 100]
expression({$round: [2.567, NumberLong('99999999999')]})
//= error 51082 Location51082
//: Failed to optimize pipeline :: caused by :: precision argument to  $round must be a integral value
expression({$bitNot: 'x'})
//= error 28765 Location28765
//: Failed to optimize pipeline :: caused by :: $bitNot only supports numeric types, not string
expression({$bitNot: 1.5})
//= error 14 TypeMismatch
//: Failed to optimize pipeline :: caused by :: $bitNot only supports int and long, not: double.
expression({$bitAnd: [1, 'x', null]})
//= error 14 TypeMismatch
//: Failed to optimize pipeline :: caused by :: $bitAnd only supports int and long operands.
expression({$bitOr: [null, 'x']})
//= [{_id: 1, v: null}]
expression({$bitXor: ['x', null]})
//= error 14 TypeMismatch
//: Failed to optimize pipeline :: caused by :: $bitXor only supports int and long operands.
expression({$range: [0, 1000000000]})
//= error 146 ExceededMemoryLimit
//: Failed to optimize pipeline :: caused by :: $range would use too much memory (16000000040 bytes) and cannot spill to disk. Memory limit: 104857600 bytes
expression({$size: {$range: [0, 300000]}})
//= [{_id: 1, v: 300000}]
expression({$size: {$range: [0, 1500000]}})
//= [{_id: 1, v: 1500000}]
expression({$size: {$range: [0, 6553598]}})
//= error 146 ExceededMemoryLimit
//: Failed to optimize pipeline :: caused by :: $range would use too much memory (104857608 bytes) and cannot spill to disk. Memory limit: 104857600 bytes
expression({$range: [0, 10, 0]})
//= error 34449 Location34449
//: Failed to optimize pipeline :: caused by :: $range requires a non-zero step value
expression({$toHashedIndexKey: 1.5})
//= [{_id: 1, v: NumberLong('5902408780260971510')}]
expression({$toHashedIndexKey: NumberDecimal('1.50')})
//= [{_id: 1, v: NumberLong('848411777775835583')}]
expression({$toHashedIndexKey: BinData(2, 'YWJj')})
//= [{_id: 1, v: NumberLong('9201357337759527400')}]
expression({$toHashedIndexKey: [1, 2]})
//= [{_id: 1, v: NumberLong('8312708174902235769')}]
expression({$trunc: [NumberDecimal('1.5'), 3]})
//= [{_id: 1, v: NumberDecimal('1.500')}]
expression({$round: [NumberDecimal('1.5'), 100]})
//= [{_id: 1, v: NumberDecimal('1.500000000000000000000000000000000')}]
expression({$round: [NumberDecimal('1.5E+5'), 1]})
//= [{_id: 1, v: NumberDecimal('150000.0')}]
expression({$round: [NumberDecimal('1.5E+40'), 0]})
//= [{_id: 1, v: NumberDecimal('1.500000000000000000000000000000000E+40')}]
expression({$round: [NumberDecimal('1E+5'), -1]})
//= [{_id: 1, v: NumberDecimal('1.0000E+5')}]
expression({$round: [NumberDecimal('155'), -1]})
//= [{_id: 1, v: NumberDecimal('1.6E+2')}]
expression({$round: [NumberDecimal('0'), 2]})
//= [{_id: 1, v: NumberDecimal('0.00')}]
expression({$floor: NumberDecimal('1E+5')})
//= [{_id: 1, v: NumberDecimal('100000')}]

// A product that outgrows a long is that of the factors as doubles.
documents({_id: 1, n: NumberLong('9007199254740993'), z: 0, m: -3})
expression({$multiply: [5, '$n', '$n']})
//= [{_id: 1, v: Double(4.056481920730334e+32)}]
expression({$multiply: [5, '$n', 1.5]})
//= [{_id: 1, v: Double(67553994410557440)}]
expression({$multiply: ['$z', '$m', 1.5]})
//= [{_id: 1, v: -0}]
expression({$add: [5, '$n', '$n', 1.5]})
//= [{_id: 1, v: Double(18014398509481990)}]

documents({_id: 1})
expression({$sum: [NumberDecimal('0.10'), 1.0606601717798212]})
//= [{_id: 1, v: NumberDecimal('1.160660171779821192572512700280640')}]
expression({$sum: [NumberDecimal('0.10'), 1.25]})
//= [{_id: 1, v: NumberDecimal('1.35')}]
expression({$sum: [NumberLong('9007199254740993'), 9.852787805757942e-15, NumberDecimal('0.10')]})
//= [{_id: 1, v: NumberDecimal('9007199254740993.100000000000009881')}]

// Decimals at the limits of the arithmetic on 64-bit coefficients
documents(...[['-0', '-0.0'], ['-1.50', '1.5'], ['0.01', '-3E+2'], ['18446744073709551615', '18446744073709551615'], ['18446744073709551616', '-1'],
  ['18446744073709551615E+18', '7'], ['9E+19', '-7'], ['2E+6111', '3E+6100'], ['15E-6176', '0.1'], ['72057594037927935', '-72057594037927935']]
  .map(([a, b], _id) => ({_id, a: NumberDecimal(a), b: NumberDecimal(b)})))
expression([{$subtract: ['$a', {$multiply: ['$b', -1]}]}, {$subtract: ['$a', '$b']}, {$multiply: ['$a', '$b']}])
//= [{_id: 0, v: [NumberDecimal('-0.0'), NumberDecimal('0.0'), NumberDecimal('0.0')]}, {_id: 1, v: [NumberDecimal('0.00'), NumberDecimal('-3.00'), NumberDecimal('-2.250')]}, {_id: 2, v: [NumberDecimal('-299.99'), NumberDecimal('300.01'), NumberDecimal('-3')]}, {_id: 3, v: [NumberDecimal('36893488147419103230'), NumberDecimal('0'), NumberDecimal('3.402823669209384634264811192843491E+38')]}, {_id: 4, v: [NumberDecimal('18446744073709551615'), NumberDecimal('18446744073709551617'), NumberDecimal('-18446744073709551616')]}, {_id: 5, v: [NumberDecimal('1.844674407370955161500000000000000E+37'), NumberDecimal('1.844674407370955161500000000000000E+37'), NumberDecimal('1.29127208515966861305E+38')]}, {_id: 6, v: [NumberDecimal('89999999999999999993'), NumberDecimal('90000000000000000007'), NumberDecimal('-6.3E+20')]}, {_id: 7, v: [NumberDecimal('2.00000000003E+6111'), NumberDecimal('1.99999999997E+6111'), NumberDecimal('Infinity')]}, {_id: 8, v: [NumberDecimal('0.1000000000000000000000000000000000'), NumberDecimal('-0.1000000000000000000000000000000000'), NumberDecimal('2E-6176')]}, {_id: 9, v: [NumberDecimal('0'), NumberDecimal('144115188075855870'), NumberDecimal('-5192296858534827484415308253364225')]}]
