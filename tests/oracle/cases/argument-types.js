// Arguments of an unexpected type.
documents({_id: 1})
on('unsharded')
expression({$rand: 1})
//= error 10065 Location10065
//: Invalid $project :: caused by :: invalid parameter: expected an object ($rand)
expression({$rand: [1]})
//= error 3040501 Location3040501
//: Invalid $project :: caused by :: $rand does not currently accept arguments
expression('$$')
//= error 9 FailedToParse
//: Invalid $project :: caused by :: empty variable names are not allowed
expression('$$.a')
//= error 9 FailedToParse
//: Invalid $project :: caused by :: empty variable names are not allowed
expression({$let: {vars: {'': 1}, in: 1}})
//= error 9 FailedToParse
//: Invalid $project :: caused by :: empty variable names are not allowed
expression({$map: {input: [], as: '', in: 1}})
//= error 9 FailedToParse
//: Invalid $project :: caused by :: empty variable names are not allowed
aggregate([], {let: {'': 1}})
//= error 9 FailedToParse
//: Invalid 'let' parameter :: caused by :: empty variable names are not allowed
run({getMore: NumberLong(1), collection: 'c', maxTimeMS: 'x'})
//= error 14 TypeMismatch
//: BSON field 'getMore.maxTimeMS' is the wrong type 'string', expected types '[decimal, double, long, int']
