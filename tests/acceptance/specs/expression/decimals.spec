# Functions of decimals are right in all 34 digits, also near zero, far out, and where doubles see no difference.
covers $acos $acosh $asin $asinh $atan $atan2 $atanh $cos $cosh $degreesToRadians $exp $ln $log $log10 $pow $radiansToDegrees $sin $sinh $sqrt $tan $tanh
given things
  { _id: 1, m: NumberDecimal("5"), angle: NumberDecimal("53.13010235415597870314438744090659") }

values
  { $exp: NumberDecimal("1") } -> NumberDecimal("2.718281828459045235360287471352662")
  { $exp: NumberDecimal("1E+40") } -> NumberDecimal("Infinity")
  differs Last digits of inexact functions
  { $exp: NumberDecimal("-1E+40") } -> NumberDecimal("0")
  { $ln: NumberDecimal("10") } -> NumberDecimal("2.302585092994045684017991454684364")
  differs Last digits of inexact functions
  { $ln: NumberDecimal("1E-6000") } -> NumberDecimal("-13815.51055796427410410794872810619")
  { $ln: NumberDecimal("-1E-6000") } -> fails Location28766
  { $ln: NumberDecimal("0") } -> fails Location28766
  { $log: [NumberDecimal("2"), 10] } -> NumberDecimal("0.3010299956639811952137388947244930")
  { $log: [NumberDecimal("2"), 1] } -> fails Location28759
  { $log10: NumberDecimal("2") } -> NumberDecimal("0.3010299956639811952137388947244930")
  { $sqrt: NumberDecimal("2") } -> NumberDecimal("1.414213562373095048801688724209698")
  { $pow: [NumberDecimal("2"), 0.5] } -> NumberDecimal("1.414213562373095048801688724209698")
  differs Last digits of inexact functions
  { $pow: [NumberDecimal("1.1"), 2] } -> NumberDecimal("1.21")
  differs Last digits of inexact functions
  { $pow: [NumberDecimal("-3"), 3] } -> NumberDecimal("-27")
  { $pow: [NumberDecimal("-3"), 0.5] } -> NumberDecimal("NaN")
  { $pow: [NumberDecimal("10"), 6200] } -> NumberDecimal("Infinity")
  differs Last digits of inexact functions
  { $pow: [NumberDecimal("10"), NumberLong("-9223372036854775807")] } -> NumberDecimal("0")
  { $sin: { $degreesToRadians: "$angle" } } -> NumberDecimal("0.8000000000000000000000000000000001")
  differs Last digits of inexact functions
  { $sin: NumberDecimal("1") } -> NumberDecimal("0.8414709848078965066525023216302990")
  differs Last digits of inexact functions
  { $sin: NumberDecimal("1E-30") } -> NumberDecimal("1E-30")
  { $sin: NumberDecimal("1E+22") } -> NumberDecimal("-0.8522008497671888017727058937530294")
  differs Last digits of inexact functions
  { $cos: NumberDecimal("0") } -> NumberDecimal("1")
  { $cos: NumberDecimal("1") } -> NumberDecimal("0.5403023058681397174009366074429766")
  { $tan: NumberDecimal("1") } -> NumberDecimal("1.557407724654902230506974807458360")
  { $asin: NumberDecimal("1") } -> NumberDecimal("1.570796326794896619231321691639751")
  { $asin: NumberDecimal("1.000000000000000000000000000000001") } -> fails Location50989
  { $acos: NumberDecimal("-1") } -> NumberDecimal("3.141592653589793238462643383279503")
  { $atan: NumberDecimal("1") } -> NumberDecimal("0.7853981633974483096156608458198757")
  { $atan2: [NumberDecimal("1"), 1] } -> NumberDecimal("0.7853981633974483096156608458198757")
  differs Last digits of inexact functions
  { $atan2: [NumberDecimal("0"), 0] } -> NumberDecimal("0")
  { $sinh: NumberDecimal("1") } -> NumberDecimal("1.175201193643801456882381850595601")
  { $cosh: NumberDecimal("1") } -> NumberDecimal("1.543080634815243778477905620757062")
  { $tanh: NumberDecimal("1") } -> NumberDecimal("0.7615941559557648881194582826047936")
  { $asinh: NumberDecimal("1") } -> NumberDecimal("0.8813735870195430252326093249797923")
  { $acosh: NumberDecimal("2") } -> NumberDecimal("1.316957896924816708625046347307968")
  differs Last digits of inexact functions
  { $atanh: NumberDecimal("0.5") } -> NumberDecimal("0.5493061443340548456976226184612629")
  { $atanh: NumberDecimal("1") } -> NumberDecimal("Infinity")
  { $degreesToRadians: NumberDecimal("180") } -> NumberDecimal("3.141592653589793238462643383279503")
  { $radiansToDegrees: NumberDecimal("1") } -> NumberDecimal("57.29577951308232087679815481410517")

values
  "$$USER_ROLES" -> []
  { $rand: 1 } -> fails Location10065
  { $lt: [{ $rand: {} }, 1] } -> true
