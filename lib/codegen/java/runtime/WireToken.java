import java.math.BigInteger;

/**
 * A value without parts, or the header of a list or a map.
 *
 * @param bits an integer, in two's complement if it is negative; a double; a count; or the length
 *     of a body
 * @param start where the body of a string, of bytes or of an extension begins; that of an extension
 *     has the type first
 */
record WireToken(WireRow row, long bits, boolean isNegative, boolean isFloat, int start) {
  static final WireToken ABSENT = of(WireRow.ABSENT, 0);

  static WireToken of(WireRow row, long bits) {
    return new WireToken(row, bits, false, false, 0);
  }

  static WireToken signed(WireRow row, long value) {
    return new WireToken(row, value, value < 0, false, 0);
  }

  static WireToken floating(double value) {
    return new WireToken(WireRow.NUMBER, Double.doubleToRawLongBits(value), false, true, 0);
  }

  static boolean isWhole(double value, double least, double most) {
    return value >= least && value <= most && value == Math.rint(value);
  }

  /** The number of values that follow the token and belong to it. */
  long parts() {
    return row == WireRow.LIST ? bits : row == WireRow.MAP ? 2 * bits : 0;
  }

  boolean isInteger() {
    return row == WireRow.BIGINT || row == WireRow.NUMBER && !isFloat;
  }

  /** Whether it is a number that a double holds exactly. */
  boolean isNumber() {
    long magnitude = isNegative ? -bits : bits;
    return isFloat
        || isInteger()
            && Long.numberOfLeadingZeros(magnitude) + Long.numberOfTrailingZeros(magnitude) >= 11;
  }

  double number() {
    return isFloat
        ? Double.longBitsToDouble(bits)
        : isNegative || bits >= 0 ? bits : 2.0 * (bits >>> 1);
  }

  BigInteger bigint() {
    return isNegative || bits >= 0
        ? BigInteger.valueOf(bits)
        : BigInteger.valueOf(bits & Long.MAX_VALUE).setBit(63);
  }
}
