import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The codecs of types that have a few literals as their values. A literal is a string, a boolean, a
 * number or a big integer.
 */
final class WireLiterals {
  private WireLiterals() {}

  /** Returns the codec of a single literal. */
  static <T> WireCodec<T> constant(String text, T literal) {
    return of(text, List.of(literal), value -> value);
  }

  /** Returns the codec of values that each stand for a literal. */
  static <T> WireCodec<T> of(String text, List<T> values, Function<T, Object> literalOf) {
    Map<Object, T> byLiteral = new HashMap<>();
    values.forEach(value -> byLiteral.put(normal(literalOf.apply(value)), value));
    return new WireCodec<>(
        text,
        false,
        (writer, value) -> {
          Object literal = normal(literalOf.apply(value));
          if (!byLiteral.containsKey(literal)) {
            throw writer.refuse(
                "expected " + text + ", found " + WireTrail.shown(literal.toString()));
          }
          if (literal instanceof BigInteger bigint) {
            writer.bigint(bigint, false);
          } else {
            WireUnknown.CODEC.write(writer, literal);
          }
        },
        reader -> read(reader, text, byLiteral));
  }

  private static Object normal(Object literal) {
    return literal instanceof Integer number ? (Object) number.doubleValue() : literal;
  }

  /** An integer may be a number or a bigint. It is rather a bigint if it is written in 64 bits. */
  private static <T> T read(WireReader reader, String text, Map<Object, T> byLiteral) {
    WireToken next = reader.next();
    T value = byLiteral.get(reader.literal(next));
    if (next.isInteger() && (value == null || next.row() == WireRow.BIGINT)) {
      value = byLiteral.getOrDefault(next.bigint(), value);
    }
    if (value == null) {
      throw reader.mismatch(text, next);
    }
    return value;
  }
}
