// Expressions that people use every day.
documents({_id: 1, i: 7, d: 2.5, s: 'Hello World', a: [3, 1, 2], o: {x: 1, y: 'z'}, t: ISODate('2024-02-29T13:14:15.167Z'), n: null})
on('unsharded', 'hashed')

expression({$add: ['$i', '$d', 1]})
//= [{_id: 1, v: 10.5}]
expression({$add: ['$t', 1000]})
//= [{_id: 1, v: ISODate('2024-02-29T13:14:16.167Z')}]
expression({$subtract: ['$i', '$d']})
//= [{_id: 1, v: 4.5}]
expression({$subtract: ['$t', ISODate('2024-01-01')]})
//= [{_id: 1, v: NumberLong(5145255167)}]
expression({$multiply: ['$i', 2]})
//= [{_id: 1, v: 14}]
expression({$divide: ['$i', 2]})
//= [{_id: 1, v: 3.5}]
expression({$divide: ['$i', 0]})
//= error 2 BadValue
//: PlanExecutor error during aggregation :: caused by :: can't $divide by zero
expression({$mod: ['$i', 4]})
//= [{_id: 1, v: 3}]
expression({$mod: [-7, 4]})
//= [{_id: 1, v: -3}]
expression({$abs: -5})
//= [{_id: 1, v: 5}]
expression({$ceil: '$d'})
//= [{_id: 1, v: Double(3)}]
expression({$floor: -2.5})
//= [{_id: 1, v: Double(-3)}]
expression({$round: ['$d', 0]})
//= [{_id: 1, v: Double(2)}]
expression({$round: [2.345, 2]})
//= [{_id: 1, v: 2.35}]
expression({$trunc: [-2.7]})
//= [{_id: 1, v: Double(-2)}]
expression({$sqrt: 16})
//= [{_id: 1, v: Double(4)}]
expression({$pow: [2, 10]})
//= [{_id: 1, v: 1024}]
expression({$exp: 0})
//= [{_id: 1, v: Double(1)}]
expression({$ln: 1})
//= [{_id: 1, v: Double(0)}]
expression({$log10: 1000})
//= [{_id: 1, v: Double(3)}]
expression({$add: ['$i', '$n']})
//= [{_id: 1, v: null}]
expression({$add: ['$i', '$s']})
//= error 14 TypeMismatch
//: PlanExecutor error during aggregation :: caused by :: $add only supports numeric or date types, not string
expression({$concat: ['$s', '!']})
//= [{_id: 1, v: 'Hello World!'}]
expression({$concat: ['$s', '$n']})
//= [{_id: 1, v: null}]
expression({$concat: ['$s', 1]})
//= error 16702 Location16702
//: PlanExecutor error during aggregation :: caused by :: $concat only supports strings, not int
expression({$toUpper: '$s'})
//= [{_id: 1, v: 'HELLO WORLD'}]
expression({$toLower: '$s'})
//= [{_id: 1, v: 'hello world'}]
expression({$substrCP: ['$s', 0, 5]})
//= [{_id: 1, v: 'Hello'}]
expression({$strLenCP: '$s'})
//= [{_id: 1, v: 11}]
expression({$strLenBytes: 'é'})
//= [{_id: 1, v: 2}]
expression({$indexOfCP: ['$s', 'o']})
//= [{_id: 1, v: 4}]
expression({$split: ['$s', ' ']})
//= [{_id: 1, v: ['Hello', 'World']}]
expression({$trim: {input: '  x '}})
//= [{_id: 1, v: 'x'}]
expression({$ltrim: {input: 'xxy', chars: 'x'}})
//= [{_id: 1, v: 'y'}]
expression({$replaceAll: {input: '$s', find: 'l', replacement: 'L'}})
//= [{_id: 1, v: 'HeLLo WorLd'}]
expression({$replaceOne: {input: '$s', find: 'l', replacement: 'L'}})
//= [{_id: 1, v: 'HeLlo World'}]
expression({$regexMatch: {input: '$s', regex: /world/i}})
//= [{_id: 1, v: true}]
expression({$regexFind: {input: '$s', regex: /(l+)o/}})
//= [{_id: 1, v: {match: 'llo', idx: 2, captures: ['ll']}}]
expression({$strcasecmp: ['$s', 'HELLO WORLD']})
//= [{_id: 1, v: 0}]
expression({$size: '$a'})
//= [{_id: 1, v: 3}]
expression({$size: '$n'})
//= error 17124 Location17124
//: PlanExecutor error during aggregation :: caused by :: The argument to $size must be an array, but was of type: null
expression({$arrayElemAt: ['$a', -1]})
//= [{_id: 1, v: 2}]
expression({$arrayElemAt: ['$a', 9]})
//= [{_id: 1}]
expression({$first: '$a'})
//= [{_id: 1, v: 3}]
expression({$slice: ['$a', 1, 2]})
//= [{_id: 1, v: [1, 2]}]
expression({$concatArrays: ['$a', [4]]})
//= [{_id: 1, v: [3, 1, 2, 4]}]
expression({$reverseArray: '$a'})
//= [{_id: 1, v: [2, 1, 3]}]
expression({$sortArray: {input: '$a', sortBy: 1}})
//= [{_id: 1, v: [1, 2, 3]}]
expression({$in: [2, '$a']})
//= [{_id: 1, v: true}]
expression({$in: [2, '$i']})
//= error 40081 Location40081
//: PlanExecutor error during aggregation :: caused by :: $in requires an array as a second argument, found: int
expression({$indexOfArray: ['$a', 2]})
//= [{_id: 1, v: 2}]
expression({$filter: {input: '$a', cond: {$gt: ['$$this', 1]}}})
//= [{_id: 1, v: [3, 2]}]
expression({$map: {input: '$a', as: 'x', in: {$multiply: ['$$x', 2]}}})
//= [{_id: 1, v: [6, 2, 4]}]
expression({$reduce: {input: '$a', initialValue: 0, in: {$add: ['$$value', '$$this']}}})
//= [{_id: 1, v: 6}]
expression({$zip: {inputs: ['$a', ['a', 'b', 'c']]}})
//= [{_id: 1, v: [[3, 'a'], [1, 'b'], [2, 'c']]}]
expression({$range: [0, 10, 3]})
//= [{_id: 1, v: [0, 3, 6, 9]}]
expression({$sum: '$a'})
//= [{_id: 1, v: 6}]
expression({$avg: '$a'})
//= [{_id: 1, v: Double(2)}]
expression({$max: ['$i', '$d']})
//= [{_id: 1, v: 7}]
expression({$setUnion: [[1], [2, 1]]})
//= [{_id: 1, v: [1, 2]}]
expression({$setIntersection: ['$a', [1, 2]]})
//= [{_id: 1, v: [1, 2]}]
expression({$setDifference: ['$a', [1]]})
//= [{_id: 1, v: [3, 2]}]
expression({$setIsSubset: [[1], '$a']})
//= [{_id: 1, v: true}]
expression({$anyElementTrue: ['$a']})
//= [{_id: 1, v: true}]
expression({$objectToArray: '$o'})
//= [{_id: 1, v: [{k: 'x', v: 1}, {k: 'y', v: 'z'}]}]
expression({$arrayToObject: [['a', 1], ['b', 2]]})
//= error 16020 Location16020
//: Invalid $project :: caused by :: Expression $arrayToObject takes exactly 1 arguments. 2 were passed in.
expression({$mergeObjects: ['$o', {x: 2}]})
//= [{_id: 1, v: {x: 2, y: 'z'}}]
expression({$getField: {field: 'x', input: '$o'}})
//= [{_id: 1, v: 1}]
expression({$setField: {field: 'w', input: '$o', value: 1}})
//= [{_id: 1, v: {x: 1, y: 'z', w: 1}}]
expression({$year: '$t'})
//= [{_id: 1, v: 2024}]
expression({$month: '$t'})
//= [{_id: 1, v: 2}]
expression({$dayOfMonth: '$t'})
//= [{_id: 1, v: 29}]
expression({$dayOfWeek: '$t'})
//= [{_id: 1, v: 5}]
expression({$dayOfYear: '$t'})
//= [{_id: 1, v: 60}]
expression({$hour: {date: '$t', timezone: '+02:00'}})
//= [{_id: 1, v: 15}]
expression({$week: '$t'})
//= [{_id: 1, v: 8}]
expression({$isoWeek: '$t'})
//= [{_id: 1, v: 9}]
expression({$dateToString: {date: '$t', format: '%Y-%m-%d %H:%M'}})
//= [{_id: 1, v: '2024-02-29 13:14'}]
expression({$dateToString: {date: '$t'}})
//= [{_id: 1, v: '2024-02-29T13:14:15.167Z'}]
expression({$dateFromString: {dateString: '2024-01-02T03:04:05Z'}})
//= [{_id: 1, v: ISODate('2024-01-02T03:04:05.000Z')}]
expression({$dateFromParts: {year: 2024, month: 14}})
//= [{_id: 1, v: ISODate('2025-02-01T00:00:00.000Z')}]
expression({$dateToParts: {date: '$t'}})
//= [{_id: 1, v: {year: 2024, month: 2, day: 29, hour: 13, minute: 14, second: 15, millisecond: 167}}]
expression({$dateAdd: {startDate: '$t', unit: 'month', amount: 1}})
//= [{_id: 1, v: ISODate('2024-03-29T13:14:15.167Z')}]
expression({$dateSubtract: {startDate: '$t', unit: 'day', amount: 1}})
//= [{_id: 1, v: ISODate('2024-02-28T13:14:15.167Z')}]
expression({$dateDiff: {startDate: ISODate('2024-01-31'), endDate: '$t', unit: 'month'}})
//= [{_id: 1, v: NumberLong(1)}]
expression({$dateTrunc: {date: '$t', unit: 'week'}})
//= [{_id: 1, v: ISODate('2024-02-25T00:00:00.000Z')}]
expression({$toInt: '12'})
//= [{_id: 1, v: 12}]
expression({$toInt: 'x'})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Failed to parse number 'x' in $convert with no onError value: Did not consume whole string.
expression({$toDouble: '1.5'})
//= [{_id: 1, v: 1.5}]
expression({$toString: '$d'})
//= [{_id: 1, v: '2.5'}]
expression({$toString: '$t'})
//= [{_id: 1, v: '2024-02-29T13:14:15.167Z'}]
expression({$toDate: 0})
//= error 241 ConversionFailure
//: Failed to optimize pipeline :: caused by :: Unsupported conversion from int to date in $convert with no onError value
expression({$toBool: 'false'})
//= [{_id: 1, v: true}]
expression({$toDecimal: '1.10'})
//= [{_id: 1, v: NumberDecimal('1.10')}]
expression({$toObjectId: '65b2f2c6a3b1c2d3e4f50617'})
//= [{_id: 1, v: ObjectId('65b2f2c6a3b1c2d3e4f50617')}]
expression({$convert: {input: 'x', to: 'int', onError: 'bad'}})
//= [{_id: 1, v: 'bad'}]
expression({$convert: {input: null, to: 'int', onNull: 'nothing'}})
//= [{_id: 1, v: 'nothing'}]
expression({$type: '$o'})
//= [{_id: 1, v: 'object'}]
expression({$isNumber: '$d'})
//= [{_id: 1, v: true}]
expression({$ifNull: ['$n', '$none', 'other']})
//= [{_id: 1, v: 'other'}]
expression({$cond: {if: '$n', then: 1, else: 2}})
//= [{_id: 1, v: 2}]
expression({$switch: {branches: [{case: {$gt: ['$i', 5]}, then: 'big'}], default: 'small'}})
//= [{_id: 1, v: 'big'}]
expression({$switch: {branches: [{case: false, then: 1}]}})
//= error 40069 Location40069
//: Failed to optimize pipeline :: caused by :: Cannot execute a switch statement where all the cases evaluate to false without a default
expression({$cmp: ['$i', '$d']})
//= [{_id: 1, v: 1}]
expression({$eq: ['$i', 7.0]})
//= [{_id: 1, v: true}]
expression({$and: [1, 0]})
//= [{_id: 1, v: false}]
expression({$or: [0, null]})
//= [{_id: 1, v: false}]
expression({$not: [0]})
//= [{_id: 1, v: true}]
expression({$let: {vars: {x: 1}, in: {$add: ['$$x', 1]}}})
//= [{_id: 1, v: 2}]
expression({$literal: '$i'})
//= [{_id: 1, v: '$i'}]
expression('$o.x')
//= [{_id: 1, v: 1}]
expression('$a.x')
//= [{_id: 1, v: []}]
expression('$$ROOT.i')
//= [{_id: 1, v: 7}]
expression('$$none')
//= error 17276 Location17276
//: Invalid $project :: caused by :: Use of undefined variable: none
expression({$foo: 1})
//= error 31325 Location31325
//: Invalid $project :: caused by :: Unknown expression $foo
expression({$add: 1, $subtract: 1})
//= error 16410 Location16410
//: Invalid $project :: caused by :: Consider using $getField or $setField for a field path with '.' or '$'. :: caused by :: FieldPath field names may not start with '$', given '$add'.

documents({_id: 1, a: 2})
expression([{$expr: '$a'}, {$expr: ['$a']}, {$expr: {$add: [1, 2]}}])
//= [{_id: 1, v: [2, [2], 3]}]
