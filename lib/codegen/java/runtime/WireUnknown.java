import java.math.BigInteger;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The codec of {@code Object}. It reads null, Boolean, Double, BigInteger (beyond 2^53), String,
 * byte[], Instant, List and Map. It writes those, the other boxed numbers, collections, arrays, and
 * the types of this client.
 */
final class WireUnknown {
  /** The greatest integer that is a number; a greater one is a bigint. */
  private static final long EXACT_INTEGER_MAX = 1L << 53;

  /** The codec of each generated type. */
  static final Map<Class<?>, WireCodec<Object>> DECLARED = new ConcurrentHashMap<>();

  static final WireCodec<Object> CODEC =
      new WireCodec<>("a value", true, WireUnknown::write, WireUnknown::read);

  private static final WireCodec<Object> KEY =
      new WireCodec<>(
          "a key",
          true,
          (writer, key) -> {
            writer.checkName(key);
            write(writer, key);
          },
          reader -> {
            Object key = read(reader);
            reader.checkName(key);
            return key;
          });

  private WireUnknown() {}

  /** Reads a payload of the protocol's own; null if it is damaged. */
  static Object valueOf(byte[] payload) {
    try {
      return CODEC.unpack(payload, "payload");
    } catch (CellError damaged) {
      return null;
    }
  }

  /** Reads a payload that should be a map; empty if it is none. */
  static Map<?, ?> fieldsOf(byte[] payload) {
    return valueOf(payload) instanceof Map<?, ?> fields ? fields : Map.of();
  }

  private static Object read(WireReader reader) {
    WireToken next = reader.peek();
    return switch (next.row()) {
      case ABSENT, NIL -> throw reader.mismatch("a value", next);
      case FALSE, TRUE -> reader.bool();
      case NUMBER, BIGINT ->
          next.isFloat() || next.isNumber() && Math.abs(next.number()) <= EXACT_INTEGER_MAX
              ? (Object) reader.number()
              : reader.next().bigint();
      case STRING -> reader.text(reader.next());
      case BYTES -> reader.binary();
      case DATE -> reader.date();
      case LIST -> WireCodecs.readList(reader, CODEC, true);
      case MAP -> WireCodecs.readMap(reader, KEY, CODEC);
    };
  }

  private static void write(WireWriter writer, Object value) {
    if (value instanceof String text) {
      writer.string(text);
    } else if (value instanceof Boolean flag) {
      writer.bool(flag);
    } else if (value instanceof BigInteger bigint) {
      writer.bigint(bigint, true);
    } else if (value instanceof Long whole
        && (whole > EXACT_INTEGER_MAX || whole < -EXACT_INTEGER_MAX)) {
      writer.bigint(BigInteger.valueOf(whole), true);
    } else if (value instanceof Double
        || value instanceof Float
        || value instanceof Long
        || value instanceof Integer
        || value instanceof Short
        || value instanceof Byte) {
      writer.number(((Number) value).doubleValue());
    } else if (value instanceof byte[] bytes) {
      writer.binary(bytes);
    } else if (value instanceof Instant date) {
      writer.date(date);
    } else if (value instanceof Map<?, ?> entries) {
      WireCodecs.writeMap(writer, entries, KEY, CODEC);
    } else if (value instanceof Collection<?> items) {
      WireCodecs.writeList(writer, items, CODEC);
    } else if (value.getClass().isArray()) {
      WireCodecs.writeList(writer, WireStruct.listOf(value), CODEC);
    } else if (DECLARED.containsKey(value.getClass())) {
      DECLARED.get(value.getClass()).write(writer, value);
    } else {
      throw writer.refuse(
          "expected a value that can be sent, such as a Map, found " + value.getClass().getName());
    }
  }
}
