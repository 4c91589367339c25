import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Writes and reads a record as an object or as a tuple. A field for the rest comes last. */
final class WireStruct<T> {
  /** The values of the fields that were read, for the record's constructor. */
  record WireValues(Object[] values) {
    @SuppressWarnings("unchecked")
    <V> V get(int index) {
      return (V) values[index];
    }
  }

  private final String text;
  private final Function<WireValues, T> constructor;
  private final List<WireField> fields = new ArrayList<>();
  private final List<Function<T, ?>> accessors = new ArrayList<>();

  /** Has all fields but the rest. */
  private final Map<String, Integer> indexes = new HashMap<>();

  private WireField rest;
  private boolean isCarrier;

  WireStruct(String text, Function<WireValues, T> constructor) {
    this.text = text;
    this.constructor = constructor;
  }

  /** Adds a field that the record has no component for. */
  WireStruct<T> with(WireField field) {
    return with(field, value -> null);
  }

  WireStruct<T> with(WireField field, Function<T, ?> accessor) {
    if (field.form() == WireField.WireForm.REST) {
      rest = field;
    } else {
      indexes.put(field.name(), fields.size());
    }
    fields.add(field);
    accessors.add(accessor);
    return this;
  }

  WireCodec<T> asObject() {
    return new WireCodec<>(text, false, this::writeObject, this::readObject);
  }

  /**
   * As {@code asObject}, for a record that takes its undeclared properties back to their sender.
   */
  WireCodec<T> asCarrier() {
    isCarrier = true;
    return asObject();
  }

  WireCodec<T> asTuple() {
    return new WireCodec<>(
        text,
        false,
        (writer, value) ->
            writeElements(writer, fields, index -> accessors.get(index).apply(value)),
        this::readTuple);
  }

  private void writeObject(WireWriter writer, T value) {
    int start = writer.begin();
    int count = 0;
    for (int index = 0; index < indexes.size(); index++) {
      WireField field = fields.get(index);
      Object held = accessors.get(index).apply(value);
      if (!field.isAbsent(held)) {
        writer.atKey(field.name());
        writer.string(field.name());
        field.write(writer, held);
        count++;
      }
    }
    if (rest != null && accessors.get(indexes.size()).apply(value) instanceof Map<?, ?> extra) {
      for (Object name : extra.keySet()) {
        if (indexes.containsKey(name)) {
          throw writer.refuseRepeated(name);
        }
      }
      count +=
          WireCodecs.writeEntries(writer, extra, WireCodecs.PROPERTY_NAME.erased(), rest.codec());
    }
    writer.endMap(start, isCarrier ? count + WireCarried.write(writer, value) : count);
  }

  private T readObject(WireReader reader) {
    Object[] values = new Object[fields.size()];
    boolean[] seen = new boolean[indexes.size()];
    Map<String, Object> extra = rest == null ? null : new LinkedHashMap<>();
    WireCarried carried = null;
    for (int left = reader.begin(WireRow.MAP, text); left > 0; left--) {
      int start = reader.position;
      reader.atKey(null);
      String name = WireCodecs.PROPERTY_NAME.read(reader);
      Integer index = indexes.get(name);
      if (index != null ? seen[index] : extra != null && extra.containsKey(name)) {
        throw reader.refuseRepeated(name);
      }
      reader.atKey(name);
      if (index != null) {
        seen[index] = true;
        values[index] = fields.get(index).read(reader);
      } else if (extra != null) {
        reader.countElements(1);
        extra.put(name, rest.read(reader));
      } else {
        reader.skip();
        if (isCarrier && reader.service != null) {
          carried = carried == null ? new WireCarried(reader.service) : carried;
          carried.add(reader, start);
        }
      }
    }
    for (int index = 0; index < seen.length; index++) {
      if (!seen[index]) {
        reader.atKey(fields.get(index).name());
        values[index] = fields.get(index).missing(reader);
      }
    }
    T record = construct(reader, values, extra);
    return carried == null ? record : carried.attach(record);
  }

  private T construct(WireReader reader, Object[] values, Object others) {
    reader.leave();
    if (rest != null) {
      values[indexes.size()] = others;
    }
    return constructor.apply(new WireValues(values));
  }

  /** Writes a tuple or arguments. Absent elements become nil only if another one follows. */
  static void writeElements(
      WireWriter writer, List<WireField> fields, Function<Integer, Object> valueAt) {
    int start = writer.begin();
    int count = 0;
    for (int index = 0; index < fields.size(); index++) {
      WireField field = fields.get(index);
      Object held = valueAt.apply(index);
      List<?> values =
          field.form() == WireField.WireForm.REST
              ? listOf(held)
              : field.isAbsent(held) ? List.of() : Collections.singletonList(held);
      for (Object value : values) {
        for (; count < index; count++) {
          writer.nil();
        }
        writer.atIndex(count++);
        field.write(writer, value);
      }
    }
    writer.endList(start, count);
  }

  /** Takes a list, any array, or null for no elements. */
  static List<?> listOf(Object elements) {
    if (elements instanceof List<?> list) {
      return list;
    }
    int count = elements == null ? 0 : Array.getLength(elements);
    return IntStream.range(0, count).mapToObj(index -> Array.get(elements, index)).toList();
  }

  private T readTuple(WireReader reader) {
    int count = reader.begin(WireRow.LIST, text);
    int declared = indexes.size();
    if (count > declared && rest == null) {
      throw reader.refuse("expected at most " + declared + " elements, found " + count);
    }
    reader.countElements(Math.max(count - declared, 0));
    Object[] values = new Object[fields.size()];
    List<Object> further = new ArrayList<>();
    for (int index = 0; index < Math.max(count, declared); index++) {
      reader.atIndex(index);
      if (index >= declared) {
        further.add(rest.read(reader));
      } else {
        values[index] =
            index < count ? fields.get(index).read(reader) : fields.get(index).missing(reader);
      }
    }
    return construct(reader, values, further);
  }
}
