import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.function.Consumer;

/** Writes MessagePack. */
final class WireWriter extends WireTrail {
  /** How far from 1970 a date may be. */
  private static final long DATE_SECONDS_MAX = 8_640_000_000_000L;

  private byte[] bytes = new byte[64];
  private int length;

  WireWriter(String root, int freeLevels, String service) {
    super(root, freeLevels);
    this.service = service;
  }

  /**
   * Returns what {@code write} has written. Throws INVALID_ARGUMENT, whose message begins with the
   * place.
   */
  byte[] pack(Consumer<WireWriter> write) {
    try {
      write.accept(this);
    } catch (WireRefusal refusal) {
      throw refusal.toError();
    }
    return Arrays.copyOf(bytes, length);
  }

  private void reserve(int count) {
    if (count > bytes.length - length) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, Math.addExact(length, count)));
    }
  }

  /** Writes a lead byte and the last {@code size} bytes of a number. */
  void head(int lead, long number, int size) {
    reserve(1 + size);
    bytes[length++] = (byte) lead;
    for (int shift = 8 * size - 8; shift >= 0; shift -= 8) {
      bytes[length++] = (byte) (number >> shift);
    }
  }

  void nil() {
    head(0xc0, 0, 0);
  }

  void bool(boolean value) {
    head(value ? 0xc3 : 0xc2, 0, 0);
  }

  /** Writes an integer from -2^31 to 2^32-1 in its shortest form. */
  void integer(long value) {
    if (value >= -32 && value < 128) {
      head((int) value, 0, 0);
    } else if (value > 0) {
      int size = value > 0xffff ? 4 : value > 0xff ? 2 : 1;
      head(0xcc + size / 2, value, size);
    } else {
      int size = value < Short.MIN_VALUE ? 4 : value < Byte.MIN_VALUE ? 2 : 1;
      head(0xd0 + size / 2, value, size);
    }
  }

  void number(double value) {
    if (WireToken.isWhole(value, Integer.MIN_VALUE, 0xffffffffL)
        && Double.compare(value, -0.0) != 0) {
      integer((long) value);
    } else {
      head(0xcb, Double.doubleToLongBits(value), 8);
    }
  }

  /** {@code isUnsigned} writes a value that is not negative as uint 64 even if int 64 holds it. */
  void bigint(BigInteger value, boolean isUnsigned) {
    boolean isNegative = value.signum() < 0;
    if (value.bitLength() > (isNegative ? 63 : 64)) {
      throw refuse("expected a bigint of at most 64 bits, found " + shown(value.toString()));
    }
    head(
        !isNegative && (isUnsigned || value.bitLength() == 64) ? 0xcf : 0xd3, value.longValue(), 8);
  }

  void string(String value) {
    // getBytes would turn half a surrogate pair into a question mark.
    for (int index = 0; index < value.length(); index++) {
      if (Character.isSurrogate(value.charAt(index)) && value.codePointAt(index++) <= 0xffff) {
        throw refuse("expected Unicode text, found a string with a lone surrogate");
      }
    }
    byte[] encoded = value.getBytes(StandardCharsets.UTF_8);
    if (encoded.length < 32) {
      head(0xa0 | encoded.length, 0, 0);
      append(encoded);
    } else {
      sized(0xd9, encoded);
    }
  }

  void binary(byte[] value) {
    sized(0xc4, value);
  }

  private void sized(int firstLead, byte[] content) {
    int size = content.length > 0xffff ? 4 : content.length > 0xff ? 2 : 1;
    head(firstLead + size / 2, content.length, size);
    append(content);
  }

  void append(byte[] content) {
    reserve(content.length);
    System.arraycopy(content, 0, bytes, length, content.length);
    length += content.length;
  }

  /** Whether a time, cut to milliseconds, is within the range of dates. */
  static boolean isDate(long seconds, long nanos) {
    return seconds >= -DATE_SECONDS_MAX
        && (seconds < DATE_SECONDS_MAX || seconds == DATE_SECONDS_MAX && nanos < 1_000_000);
  }

  void date(Instant value) {
    long seconds = value.getEpochSecond();
    long nanos = value.getNano() / 1_000_000 * 1_000_000L;
    if (!isDate(seconds, nanos)) {
      throw refuse("expected a date within 100,000,000 days of 1970, found " + value);
    }
    if (seconds >> 32 == 0 && nanos == 0) {
      head(0xd6, 0xffL << 32 | seconds, 5);
    } else if (seconds >> 34 == 0) {
      head(0xd7, 0, 0);
      head(0xff, nanos << 34 | seconds, 8);
    } else {
      head(0xc7, 0x0cffL << 32 | nanos, 6);
      head((int) (seconds >> 56), seconds, 7);
    }
  }

  /**
   * Begins a list or a map and returns where. Its header is written last, when the count is known.
   */
  int begin() {
    enter();
    head(0, 0, 0);
    return length - 1;
  }

  void endList(int start, int count) {
    end(start, count, 0x90, 0xdc);
  }

  void endMap(int start, int count) {
    end(start, count, 0x80, 0xde);
  }

  private void end(int start, int count, int shortLead, int longLead) {
    leave();
    if (count < 16) {
      bytes[start] = (byte) (shortLead | count);
      return;
    }
    int size = count > 0xffff ? 4 : 2;
    reserve(size);
    System.arraycopy(bytes, start + 1, bytes, start + 1 + size, length - start - 1);
    int end = length + size;
    length = start;
    head(longLead + size / 4, count, size);
    length = end;
  }
}
