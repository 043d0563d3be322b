// Trigonometric expressions.
documents({_id: 1, a: 0, b: 1}, {_id: 2, a: 0.5, b: -0.5}, {_id: 3, a: NumberDecimal('0.5'), b: NumberLong(1)}, {_id: 4, a: null, b: 1}, {_id: 5, b: 2}, {_id: 6, a: -1, b: NumberDecimal('0.25')}, {_id: 7, a: NaN, b: 0})
on('unsharded')

expression({$sin: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.479425538604203}, {_id: 3, v: NumberDecimal('0.4794255386042030002732879352155714')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -0.8414709848078965}, {_id: 7, v: NaN}]
expression({$cos: '$a'})
//= [{_id: 1, v: Double(1)}, {_id: 2, v: 0.8775825618903728}, {_id: 3, v: NumberDecimal('0.8775825618903727161162815826038297')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: 0.5403023058681398}, {_id: 7, v: NaN}]
expression({$tan: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.5463024898437905}, {_id: 3, v: NumberDecimal('0.5463024898437905132551794657802854')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -1.5574077246549023}, {_id: 7, v: NaN}]
expression({$asin: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.5235987755982989}, {_id: 3, v: NumberDecimal('0.5235987755982988730771072305465838')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -1.5707963267948966}, {_id: 7, v: NaN}]
expression({$acos: '$a'})
//= [{_id: 1, v: 1.5707963267948966}, {_id: 2, v: 1.0471975511965979}, {_id: 3, v: NumberDecimal('1.047197551196597746154214461093168')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: 3.141592653589793}, {_id: 7, v: NaN}]
expression({$atan: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.4636476090008061}, {_id: 3, v: NumberDecimal('0.4636476090008061162142562314612144')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -0.7853981633974483}, {_id: 7, v: NaN}]
expression({$sinh: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.5210953054937474}, {_id: 3, v: NumberDecimal('0.5210953054937473616224256264114915')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -1.1752011936438014}, {_id: 7, v: NaN}]
expression({$cosh: '$a'})
//= [{_id: 1, v: Double(1)}, {_id: 2, v: 1.1276259652063807}, {_id: 3, v: NumberDecimal('1.127625965206380785226225161402672')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: 1.5430806348152437}, {_id: 7, v: NaN}]
expression({$tanh: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.46211715726000974}, {_id: 3, v: NumberDecimal('0.4621171572600097585023184836436726')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -0.7615941559557649}, {_id: 7, v: NaN}]
expression({$asinh: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.48121182505960347}, {_id: 3, v: NumberDecimal('0.4812118250596034474977589134243684')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -0.881373587019543}, {_id: 7, v: NaN}]
expression({$acosh: {$add: [1, {$multiply: [4, {$abs: '$a'}]}]}})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 1.762747174039086}, {_id: 3, v: NumberDecimal('1.762747174039086050465218649959585')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: 2.2924316695611777}, {_id: 7, v: NaN}]
expression({$atanh: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.5493061443340548}, {_id: 3, v: NumberDecimal('0.5493061443340548456976226184612628')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -Infinity}, {_id: 7, v: NaN}]
expression({$atan2: ['$a', '$b']})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 2.356194490192345}, {_id: 3, v: NumberDecimal('0.4636476090008061162142562314612144')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: NumberDecimal('-1.325817663668032465059239210428476')}, {_id: 7, v: NaN}]
expression({$degreesToRadians: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 0.008726646259971648}, {_id: 3, v: NumberDecimal('0.008726646259971647884618453842443065')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -0.017453292519943295}, {_id: 7, v: NaN}]
expression({$radiansToDegrees: '$a'})
//= [{_id: 1, v: Double(0)}, {_id: 2, v: 28.64788975654116}, {_id: 3, v: NumberDecimal('28.64788975654116043839907740705258')}, {_id: 4, v: null}, {_id: 5, v: null}, {_id: 6, v: -57.29577951308232}, {_id: 7, v: NaN}]
expression({$degreesToRadians: 180})
//= [{_id: 1, v: 3.141592653589793}, {_id: 2, v: 3.141592653589793}, {_id: 3, v: 3.141592653589793}, {_id: 4, v: 3.141592653589793}, {_id: 5, v: 3.141592653589793}, {_id: 6, v: 3.141592653589793}, {_id: 7, v: 3.141592653589793}]
expression({$radiansToDegrees: NumberDecimal('3.141592653589793238462643383279503')})
//= [{_id: 1, v: NumberDecimal('180.0000000000000000000000000000000')}, {_id: 2, v: NumberDecimal('180.0000000000000000000000000000000')}, {_id: 3, v: NumberDecimal('180.0000000000000000000000000000000')}, {_id: 4, v: NumberDecimal('180.0000000000000000000000000000000')}, {_id: 5, v: NumberDecimal('180.0000000000000000000000000000000')}, {_id: 6, v: NumberDecimal('180.0000000000000000000000000000000')}, {_id: 7, v: NumberDecimal('180.0000000000000000000000000000000')}]
expression({$sin: 'x'})
//= error 28765 Location28765
//: Failed to optimize pipeline :: caused by :: $sin only supports numeric types, not string
expression({$sin: Infinity})
//= error 50989 Location50989
//: Failed to optimize pipeline :: caused by :: cannot apply $sin to inf, value must be in (-inf,inf)
expression({$cos: -Infinity})
//= error 50989 Location50989
//: Failed to optimize pipeline :: caused by :: cannot apply $cos to -inf, value must be in (-inf,inf)
expression({$tan: Infinity})
//= error 50989 Location50989
//: Failed to optimize pipeline :: caused by :: cannot apply $tan to inf, value must be in (-inf,inf)
expression({$tan: NumberDecimal('Infinity')})
//= error 50989 Location50989
//: Failed to optimize pipeline :: caused by :: cannot apply $tan to Infinity, value must be in (-inf,inf)
expression({$asin: 2})
//= error 50989 Location50989
//: Failed to optimize pipeline :: caused by :: cannot apply $asin to 2, value must be in [-1,1]
expression({$acos: NumberDecimal('-1.1')})
//= error 50989 Location50989
//: Failed to optimize pipeline :: caused by :: cannot apply $acos to -1.1, value must be in [-1,1]
expression({$acosh: 0})
//= error 50989 Location50989
//: Failed to optimize pipeline :: caused by :: cannot apply $acosh to 0, value must be in [1,inf]
expression({$atanh: 1})
//= [{_id: 1, v: Infinity}, {_id: 2, v: Infinity}, {_id: 3, v: Infinity}, {_id: 4, v: Infinity}, {_id: 5, v: Infinity}, {_id: 6, v: Infinity}, {_id: 7, v: Infinity}]
expression({$atanh: 2})
//= error 50989 Location50989
//: Failed to optimize pipeline :: caused by :: cannot apply $atanh to 2, value must be in [-1,1]
expression({$atan: Infinity})
//= [{_id: 1, v: 1.5707963267948966}, {_id: 2, v: 1.5707963267948966}, {_id: 3, v: 1.5707963267948966}, {_id: 4, v: 1.5707963267948966}, {_id: 5, v: 1.5707963267948966}, {_id: 6, v: 1.5707963267948966}, {_id: 7, v: 1.5707963267948966}]
expression({$sinh: -Infinity})
//= [{_id: 1, v: -Infinity}, {_id: 2, v: -Infinity}, {_id: 3, v: -Infinity}, {_id: 4, v: -Infinity}, {_id: 5, v: -Infinity}, {_id: 6, v: -Infinity}, {_id: 7, v: -Infinity}]
expression({$atan2: ['x', 1]})
//= error 51044 Location51044
//: Failed to optimize pipeline :: caused by :: $atan2 only supports numeric types, not string
expression({$atan2: [1, 'x']})
//= error 51045 Location51045
//: Failed to optimize pipeline :: caused by :: $atan2 only supports numeric types, not string
expression({$atan2: [1]})
//= error 16020 Location16020
//: Invalid $project :: caused by :: Expression $atan2 takes exactly 2 arguments. 1 were passed in.
expression({$atan2: [NumberDecimal('-1'), -1]})
//= [{_id: 1, v: NumberDecimal('-2.356194490192344928846982537459627')}, {_id: 2, v: NumberDecimal('-2.356194490192344928846982537459627')}, {_id: 3, v: NumberDecimal('-2.356194490192344928846982537459627')}, {_id: 4, v: NumberDecimal('-2.356194490192344928846982537459627')}, {_id: 5, v: NumberDecimal('-2.356194490192344928846982537459627')}, {_id: 6, v: NumberDecimal('-2.356194490192344928846982537459627')}, {_id: 7, v: NumberDecimal('-2.356194490192344928846982537459627')}]
expression({$atan2: [0, -1]})
//= [{_id: 1, v: 3.141592653589793}, {_id: 2, v: 3.141592653589793}, {_id: 3, v: 3.141592653589793}, {_id: 4, v: 3.141592653589793}, {_id: 5, v: 3.141592653589793}, {_id: 6, v: 3.141592653589793}, {_id: 7, v: 3.141592653589793}]
expression({$cos: NumberDecimal('100')})
//= [{_id: 1, v: NumberDecimal('0.8623188722876839341019385139508425')}, {_id: 2, v: NumberDecimal('0.8623188722876839341019385139508425')}, {_id: 3, v: NumberDecimal('0.8623188722876839341019385139508425')}, {_id: 4, v: NumberDecimal('0.8623188722876839341019385139508425')}, {_id: 5, v: NumberDecimal('0.8623188722876839341019385139508425')}, {_id: 6, v: NumberDecimal('0.8623188722876839341019385139508425')}, {_id: 7, v: NumberDecimal('0.8623188722876839341019385139508425')}]
expression({$sin: [1, 2]})
//= error 16020 Location16020
//: Invalid $project :: caused by :: Expression $sin takes exactly 1 arguments. 2 were passed in.
