import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;

/** Reads MessagePack. */
final class WireReader extends WireTrail {
  /** Bounds the elements and entries of one message: each takes more memory than its bytes. */
  private static final int ELEMENTS_MAX = 2 << 20;

  final byte[] bytes;
  int position;
  long elements;

  /** Counts the variants of unions that were tried in vain. */
  long failedTries;

  WireReader(byte[] bytes, String root) {
    super(root, 0);
    this.bytes = bytes;
  }

  /** Reads a token, which is absent at the end of the message. */
  WireToken next() {
    if (position == bytes.length) {
      return WireToken.ABSENT;
    }
    int lead = bytes[position++] & 0xff;
    if (lead < 0x80 || lead >= 0xe0) {
      return WireToken.signed(WireRow.NUMBER, (byte) lead);
    }
    if (lead < 0xa0) {
      return counted(lead < 0x90 ? WireRow.MAP : WireRow.LIST, lead & 0x0f);
    }
    return switch (lead) {
      case 0xc0 -> WireToken.of(WireRow.NIL, 0);
      case 0xc1 ->
          throw refuse("expected a value, found the byte 0xc1, which begins none that is known");
      case 0xc2 -> WireToken.of(WireRow.FALSE, 0);
      case 0xc3 -> WireToken.of(WireRow.TRUE, 0);
      case 0xc4, 0xc5, 0xc6 -> body(WireRow.BYTES, unsigned(1 << (lead - 0xc4)));
      case 0xc7, 0xc8, 0xc9 -> body(WireRow.DATE, 1 + unsigned(1 << (lead - 0xc7)));
      case 0xca -> WireToken.floating(Float.intBitsToFloat((int) unsigned(4)));
      case 0xcb -> WireToken.floating(Double.longBitsToDouble(unsigned(8)));
      case 0xcc, 0xcd, 0xce -> WireToken.of(WireRow.NUMBER, unsigned(1 << (lead - 0xcc)));
      case 0xcf -> WireToken.of(WireRow.BIGINT, unsigned(8));
      case 0xd0 -> WireToken.signed(WireRow.NUMBER, (byte) unsigned(1));
      case 0xd1 -> WireToken.signed(WireRow.NUMBER, (short) unsigned(2));
      case 0xd2 -> WireToken.signed(WireRow.NUMBER, (int) unsigned(4));
      case 0xd3 -> WireToken.signed(WireRow.BIGINT, unsigned(8));
      case 0xd4, 0xd5, 0xd6, 0xd7, 0xd8 -> body(WireRow.DATE, 1 + (1 << (lead - 0xd4)));
      case 0xd9, 0xda, 0xdb -> body(WireRow.STRING, unsigned(1 << (lead - 0xd9)));
      case 0xdc, 0xdd -> counted(WireRow.LIST, unsigned(2 << (lead - 0xdc)));
      case 0xde, 0xdf -> counted(WireRow.MAP, unsigned(2 << (lead - 0xde)));
      default -> body(WireRow.STRING, lead & 0x1f);
    };
  }

  WireToken peek() {
    int start = position;
    WireToken next = next();
    position = start;
    return next;
  }

  /** Refuses a length that the message cannot hold, before anything is made for it. */
  private void need(long count) {
    if (count > bytes.length - position) {
      throw refuse(
          "expected at least " + count + " more bytes, found " + (bytes.length - position));
    }
  }

  private long unsigned(int size) {
    need(size);
    position += size;
    return unsignedAt(position - size, size);
  }

  private long unsignedAt(int start, int size) {
    long bits = 0;
    for (int index = start; index < start + size; index++) {
      bits = bits << 8 | bytes[index] & 0xff;
    }
    return bits;
  }

  private WireToken body(WireRow row, long length) {
    need(length);
    position += (int) length;
    return new WireToken(row, length, false, false, position - (int) length);
  }

  private WireToken counted(WireRow row, long count) {
    WireToken head = WireToken.of(row, count);
    need(head.parts());
    return head;
  }

  WireToken expect(WireRow row, String expected) {
    WireToken next = next();
    if (next.row() != row) {
      throw mismatch(expected, next);
    }
    return next;
  }

  WireRefusal mismatch(String expected, WireToken found) {
    String text =
        switch (found.row()) {
          case ABSENT -> "the end of the message";
          case NIL -> "null";
          case FALSE, TRUE -> "boolean " + (found.row() == WireRow.TRUE);
          case NUMBER, BIGINT ->
              "number " + (found.isFloat() ? String.valueOf(found.number()) : found.bigint());
          case STRING -> "string " + shown(text(found));
          case BYTES -> "bytes";
          case DATE -> "an extension";
          case LIST -> "an array";
          case MAP -> "a map";
        };
    return refuse("expected " + expected + ", found " + text);
  }

  /** Reads the header of a list or a map and returns its count. */
  int begin(WireRow row, String expected) {
    int count = (int) expect(row, expected).bits();
    enter();
    return count;
  }

  void countElements(int count) {
    elements += count;
    if (elements > ELEMENTS_MAX) {
      atKey(null);
      throw refuse("expected at most " + ELEMENTS_MAX + " elements in one message, found more");
    }
  }

  /** Reads nil if that comes next. */
  boolean takeNil() {
    boolean isNil = position < bytes.length && bytes[position] == (byte) 0xc0;
    position += isNil ? 1 : 0;
    return isNil;
  }

  /** Passes over one value. */
  void skip() {
    for (long left = 1; left > 0; left--) {
      WireToken next = next();
      if (next.row() == WireRow.ABSENT) {
        throw mismatch("a value", next);
      }
      left += next.parts();
    }
  }

  String text(WireToken token) {
    String text = new String(bytes, token.start(), (int) token.bits(), StandardCharsets.UTF_8);
    // The fast decoder puts a replacement character where the strict one fails.
    if (text.indexOf(0xfffd) >= 0) {
      try {
        StandardCharsets.UTF_8
            .newDecoder()
            .decode(ByteBuffer.wrap(bytes, token.start(), (int) token.bits()));
      } catch (CharacterCodingException malformed) {
        throw refuse("expected UTF-8, found other bytes");
      }
    }
    return text;
  }

  boolean bool() {
    WireToken next = next();
    if (next.row() != WireRow.FALSE && next.row() != WireRow.TRUE) {
      throw mismatch("boolean", next);
    }
    return next.row() == WireRow.TRUE;
  }

  double number() {
    WireToken next = next();
    if (!next.isNumber()) {
      throw mismatch("number", next);
    }
    return next.number();
  }

  byte[] binary() {
    return Arrays.copyOfRange(bytes, expect(WireRow.BYTES, "Uint8Array").start(), position);
  }

  Instant date() {
    WireToken extension = expect(WireRow.DATE, "Date");
    int start = extension.start() + 1;
    long seconds = 0;
    long nanos = -1;
    if (extension.bits() == 5) {
      seconds = unsignedAt(start, 4);
      nanos = 0;
    } else if (extension.bits() == 9) {
      seconds = unsignedAt(start, 8) & (1L << 34) - 1;
      nanos = unsignedAt(start, 8) >>> 34;
    } else if (extension.bits() == 13) {
      seconds = unsignedAt(start + 4, 8);
      nanos = unsignedAt(start, 4);
    }
    if (bytes[start - 1] != -1
        || nanos < 0
        || nanos > 999_999_999
        || !WireWriter.isDate(seconds, nanos)) {
      throw refuse("expected Date, found an extension of another type or size");
    }
    return Instant.ofEpochSecond(seconds, nanos / 1_000_000 * 1_000_000);
  }

  /**
   * Returns a token as a string, a boolean or a double, with 0 for -0; null if it is none of them.
   */
  Object literal(WireToken token) {
    return switch (token.row()) {
      case STRING -> text(token);
      case FALSE, TRUE -> token.row() == WireRow.TRUE;
      default -> token.isNumber() ? (Object) (token.number() + 0.0) : null;
    };
  }
}
