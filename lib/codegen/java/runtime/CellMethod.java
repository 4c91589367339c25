import java.nio.charset.StandardCharsets;

/**
 * What the generated code knows of one method.
 *
 * @param signature with the schema's types behind it, the MessagePack that asks a server of another
 *     species for the method
 */
record CellMethod(
    String name,
    int index,
    long gene,
    boolean isIdempotent,
    boolean streamsResult,
    byte[] signature) {
  /** Indexes from here on are the protocol's own, and the same at every server. */
  static final int RESERVED = 0xFFF0;

  static final CellMethod HELLO = new CellMethod("hello", 0xFFFF, 0, false, false, null);
  static final CellMethod NEGOTIATE = new CellMethod("negotiate", 0xFFFD, 0, false, false, null);

  /** Returns the bytes that the characters stand for. A literal holds only 65,535 of them. */
  static byte[] bytes(String... parts) {
    return String.join("", parts).getBytes(StandardCharsets.ISO_8859_1);
  }
}
