/**
 * A property, an element of a tuple, or a parameter.
 *
 * @param only the value of a field that has no other, and no component in its record
 */
record WireField(String name, WireForm form, WireCodec<Object> codec, Object only) {
  /** What Java holds for a field. */
  enum WireForm {
    REQUIRED,
    /** Nothing: there is only one value. */
    FIXED,
    /** Null if it is absent. */
    OPTIONAL,
    /** A {@link Maybe}. */
    MAYBE,
    /** The undeclared properties as a map, or the further elements as a list or an array. */
    REST,
    /** An iterator. Its place holds nil. */
    STREAM
  }

  static WireField required(String name, WireCodec<?> codec) {
    return new WireField(name, WireForm.REQUIRED, codec.erased(), null);
  }

  static <T> WireField fixed(String name, WireCodec<T> codec, T only) {
    return new WireField(name, WireForm.FIXED, codec.erased(), only);
  }

  static WireField optional(String name, WireCodec<?> codec) {
    return new WireField(name, WireForm.OPTIONAL, codec.orNull().erased(), null);
  }

  static WireField maybe(String name, WireCodec<?> codec) {
    return new WireField(name, WireForm.MAYBE, codec.erased(), null);
  }

  static WireField rest(WireCodec<?> codec) {
    return new WireField(null, WireForm.REST, codec.erased(), null);
  }

  static WireField stream(WireCodec<?> codec) {
    return new WireField(null, WireForm.STREAM, codec.erased(), null);
  }

  boolean isRequired() {
    return form == WireForm.REQUIRED || form == WireForm.FIXED;
  }

  boolean isAbsent(Object held) {
    return switch (form) {
      case OPTIONAL -> held == null;
      case MAYBE -> held == null || ((Maybe<?>) held).isAbsent();
      default -> false;
    };
  }

  void write(WireWriter writer, Object held) {
    switch (form) {
      case FIXED -> codec.write(writer, only);
      case MAYBE -> codec.write(writer, ((Maybe<?>) held).value());
      case STREAM -> writer.nil();
      default -> codec.write(writer, held);
    }
  }

  Object read(WireReader reader) {
    return form == WireForm.MAYBE ? Maybe.of(codec.read(reader)) : codec.read(reader);
  }

  /** Returns what Java holds if the field is not there. Refuses that for a required one. */
  Object missing(WireReader reader) {
    if (isRequired()) {
      throw reader.refuse("missing, expected " + codec.text());
    }
    return form == WireForm.MAYBE ? Maybe.absent() : null;
  }
}
