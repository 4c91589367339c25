import java.math.BigInteger;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The codecs of the types that need no declaration. */
final class WireCodecs {
  /** How many elements get memory before they have been read. */
  private static final int PREALLOCATED_MAX = 1024;

  static final WireCodec<Void> NIL =
      new WireCodec<>(
          "null",
          true,
          (writer, value) -> writer.nil(),
          reader -> {
            throw reader.mismatch("null", reader.next());
          });
  static final WireCodec<Boolean> BOOLEAN =
      new WireCodec<>("boolean", false, WireWriter::bool, WireReader::bool);
  static final WireCodec<String> STRING =
      new WireCodec<>(
          "string",
          false,
          WireWriter::string,
          reader -> reader.text(reader.expect(WireRow.STRING, "string")));
  static final WireCodec<byte[]> BYTES =
      new WireCodec<>("Uint8Array", false, WireWriter::binary, WireReader::binary);
  static final WireCodec<Instant> DATE =
      new WireCodec<>("Date", false, WireWriter::date, WireReader::date);
  static final WireCodec<Double> F64 =
      new WireCodec<>("number", false, WireWriter::number, WireReader::number);
  static final WireCodec<Float> F32 =
      new WireCodec<>(
          "f32",
          false,
          (writer, value) -> writer.head(0xca, Float.floatToIntBits(value), 4),
          WireCodecs::readFloat);
  static final WireCodec<Integer> I8 =
      integer("i8", Byte.MIN_VALUE, Byte.MAX_VALUE, Long::intValue);
  static final WireCodec<Integer> U8 = integer("u8", 0, 0xff, Long::intValue);
  static final WireCodec<Integer> I16 =
      integer("i16", Short.MIN_VALUE, Short.MAX_VALUE, Long::intValue);
  static final WireCodec<Integer> U16 = integer("u16", 0, 0xffff, Long::intValue);
  static final WireCodec<Integer> I32 =
      integer("i32", Integer.MIN_VALUE, Integer.MAX_VALUE, Long::intValue);
  static final WireCodec<Long> U32 = integer("u32", 0, 0xffffffffL, Long::longValue);
  static final WireCodec<BigInteger> BIGINT = bigint("bigint", true, 64);
  static final WireCodec<BigInteger> U64 = bigint("u64", false, 64);
  static final WireCodec<Long> I64 =
      bigint("i64", true, 63).wrapped(BigInteger::longValue, BigInteger::valueOf);

  /** The key of a Record. */
  static final WireCodec<String> PROPERTY_NAME =
      new WireCodec<>(
          "a string as key",
          false,
          (writer, name) -> {
            writer.checkName(name);
            writer.string(name);
          },
          reader -> {
            String name = reader.text(reader.expect(WireRow.STRING, "a string as key"));
            reader.checkName(name);
            return name;
          });

  private WireCodecs() {}

  private static float readFloat(WireReader reader) {
    double value = reader.number();
    if (Float.isInfinite((float) value) && Double.isFinite(value)) {
      throw reader.refuse("expected f32, found number " + value);
    }
    return (float) value;
  }

  private static <T extends Number> WireCodec<T> integer(
      String format, long least, long most, Function<Long, T> narrow) {
    String text = format + ", an integer from " + least + " to " + most;
    return new WireCodec<>(
        text,
        false,
        (writer, value) -> {
          if (value.longValue() < least || value.longValue() > most) {
            throw writer.refuse("expected " + text + ", found number " + value);
          }
          writer.integer(value.longValue());
        },
        reader -> {
          WireToken next = reader.next();
          if (!next.isNumber() || !WireToken.isWhole(next.number(), least, most)) {
            throw reader.mismatch(text, next);
          }
          return narrow.apply((long) next.number());
        });
  }

  private static WireCodec<BigInteger> bigint(String text, boolean isSigned, int bitsMax) {
    return new WireCodec<>(
        text,
        false,
        (writer, value) -> {
          if (!isSigned && value.signum() < 0) {
            throw writer.refuse(
                "expected " + text + ", found " + WireTrail.shown(value.toString()));
          }
          writer.bigint(value, !isSigned);
        },
        reader -> {
          WireToken next = reader.next();
          if (!next.isInteger()
              || !isSigned && next.isNegative()
              || next.bigint().bitLength() > bitsMax) {
            throw reader.mismatch(text, next);
          }
          return next.bigint();
        });
  }

  static <T> WireCodec<List<T>> list(WireCodec<T> items) {
    return list(items, true);
  }

  /** For numbers, booleans and null, which do not count towards the limit of elements. */
  static <T> WireCodec<List<T>> flatList(WireCodec<T> items) {
    return list(items, false);
  }

  private static <T> WireCodec<List<T>> list(WireCodec<T> items, boolean isCounted) {
    return new WireCodec<>(
        "an array",
        false,
        (writer, values) -> writeList(writer, values, items),
        reader -> readList(reader, items, isCounted));
  }

  static <T> void writeList(WireWriter writer, Iterable<? extends T> values, WireCodec<T> items) {
    int start = writer.begin();
    int count = 0;
    for (T value : values) {
      writer.atIndex(count++);
      items.write(writer, value);
    }
    writer.endList(start, count);
  }

  static <T> List<T> readList(WireReader reader, WireCodec<T> items, boolean isCounted) {
    int count = reader.begin(WireRow.LIST, "an array");
    reader.countElements(isCounted ? count : 0);
    List<T> values = new ArrayList<>(Math.min(count, PREALLOCATED_MAX));
    for (int index = 0; index < count; index++) {
      reader.atIndex(index);
      values.add(items.read(reader));
    }
    reader.leave();
    return values;
  }

  static <K, V> WireCodec<Map<K, V>> map(WireCodec<K> keys, WireCodec<V> values) {
    return new WireCodec<>(
        "a map",
        false,
        (writer, entries) -> writeMap(writer, entries, keys, values),
        reader -> readMap(reader, keys, values));
  }

  static <K, V> void writeMap(
      WireWriter writer,
      Map<? extends K, ? extends V> entries,
      WireCodec<K> keys,
      WireCodec<V> values) {
    int start = writer.begin();
    writer.endMap(start, writeEntries(writer, entries, keys, values));
  }

  /** Returns how many it has written: another thread may be changing a concurrent map. */
  static <K, V> int writeEntries(
      WireWriter writer,
      Map<? extends K, ? extends V> entries,
      WireCodec<K> keys,
      WireCodec<V> values) {
    int count = 0;
    for (Map.Entry<? extends K, ? extends V> entry : entries.entrySet()) {
      writer.atKey(null);
      keys.write(writer, entry.getKey());
      writer.atKey(entry.getKey());
      values.write(writer, entry.getValue());
      count++;
    }
    return count;
  }

  static <K, V> Map<K, V> readMap(WireReader reader, WireCodec<K> keys, WireCodec<V> values) {
    int count = reader.begin(WireRow.MAP, "a map");
    reader.countElements(count);
    Map<K, V> entries = new LinkedHashMap<>();
    for (int index = 0; index < count; index++) {
      reader.atKey(null);
      K key = keys.read(reader);
      if (entries.containsKey(key)) {
        throw reader.refuseRepeated(key);
      }
      reader.atKey(key);
      entries.put(key, values.read(reader));
    }
    reader.leave();
    return entries;
  }
}
