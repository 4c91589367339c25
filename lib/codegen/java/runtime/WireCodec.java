import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Writes and reads the values of one type.
 *
 * @param text how messages call the type
 * @param takesNull whether null is one of its values
 */
record WireCodec<T>(
    String text,
    boolean takesNull,
    BiConsumer<WireWriter, T> writing,
    Function<WireReader, T> reading) {
  void write(WireWriter writer, T value) {
    if (value != null) {
      writing.accept(writer, value);
    } else if (takesNull) {
      writer.nil();
    } else {
      throw writer.refuse("expected " + text + ", found null");
    }
  }

  T read(WireReader reader) {
    return takesNull && reader.takeNil() ? null : reading.apply(reader);
  }

  /** Encodes a whole message. Throws INVALID_ARGUMENT, whose message begins with the place. */
  byte[] pack(T value, String place) {
    return pack(value, place, null);
  }

  /** Encodes a message for a service, with the fields that its records carry for it. */
  byte[] pack(T value, String place, String service) {
    return new WireWriter(place, 0, service).pack(writer -> write(writer, value));
  }

  /** Decodes a whole message. Throws INVALID_ARGUMENT, whose message begins with the place. */
  T unpack(byte[] bytes, String place) {
    return unpack(bytes, place, null);
  }

  /** Decodes a message of a service, whose records carry its further fields. */
  T unpack(byte[] bytes, String place, String service) {
    WireReader reader = new WireReader(bytes, place);
    reader.service = service;
    try {
      T value = read(reader);
      if (reader.position < bytes.length) {
        throw reader.refuse(
            "expected the message to end here, found "
                + (bytes.length - reader.position)
                + " more bytes");
      }
      return value;
    } catch (WireTrail.WireRefusal refusal) {
      throw refusal.toError();
    }
  }

  WireCodec<T> orNull() {
    return new WireCodec<>(text, true, writing, reading);
  }

  /** Returns the codec of a type that holds one value of this one. */
  <W> WireCodec<W> wrapped(Function<T, W> wrap, Function<W, T> unwrap) {
    return new WireCodec<>(
        text,
        false,
        (writer, value) -> write(writer, unwrap.apply(value)),
        reader -> wrap.apply(read(reader)));
  }

  /** Returns this codec for code whose values are of its type without the compiler knowing. */
  @SuppressWarnings("unchecked")
  WireCodec<Object> erased() {
    return (WireCodec<Object>) this;
  }

  /**
   * Returns the codec of a generated type. It is made at its first use, since types may contain
   * each other.
   */
  static <T> WireCodec<T> declared(Class<T> type, Supplier<WireCodec<T>> definition) {
    Supplier<WireCodec<T>> once =
        new Supplier<>() {
          private volatile WireCodec<T> made;

          @Override
          public WireCodec<T> get() {
            if (made == null) {
              made = definition.get();
            }
            return made;
          }
        };
    WireCodec<T> codec =
        new WireCodec<>(
            type.getSimpleName(),
            false,
            (writer, value) -> once.get().write(writer, value),
            reader -> once.get().read(reader));
    WireUnknown.DECLARED.put(type, codec.erased());
    return codec;
  }
}
