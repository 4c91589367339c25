import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The header of a frame.
 *
 * @param last8 the gene of a request, or what a pong has to repeat
 */
record CellFrame(long length, int kind, int flags, int callId, long last8) {
  static final int REQUEST = 1;
  static final int RESPONSE = 2;
  static final int ERROR = 3;
  static final int ITEM = 4;
  static final int END = 5;
  static final int CANCEL = 6;
  static final int CREDIT = 7;
  static final int PING = 8;
  static final int PONG = 9;
  static final int GOAWAY = 10;

  static final int FLAG_METADATA = 1;
  static final int FLAG_LAST = 2;

  static final int HEADER_BYTES = 20;

  /** The longest payload that this client reads. */
  static final int PAYLOAD_BYTES_MAX = 16 << 20;

  /** How many bytes of items a stream may send before its reader takes any. */
  static final int INITIAL_CREDIT = 256 << 10;

  static final byte[] EMPTY = {};

  /** A breach of the protocol, which ends the connection. */
  static final class CellViolation extends IOException {
    private static final long serialVersionUID = 1;

    CellViolation(String message) {
      super(message);
    }
  }

  /** Reads a header that a server has sent. The buffer is little-endian. */
  static CellFrame parse(ByteBuffer bytes) throws CellViolation {
    long length = Integer.toUnsignedLong(bytes.getInt());
    int kind = Byte.toUnsignedInt(bytes.get());
    int flags = Byte.toUnsignedInt(bytes.get());
    bytes.getShort();
    CellFrame frame =
        new CellFrame(length, kind, flags, bytes.getInt(), Long.reverseBytes(bytes.getLong()));
    long lengthMax =
        switch (kind) {
          case RESPONSE, ERROR, ITEM -> Long.MAX_VALUE;
          case END, CANCEL, PING, PONG -> 0;
          case CREDIT -> 9;
          case GOAWAY -> 4096;
          default -> throw new CellViolation("a frame of kind " + kind + " from a server");
        };
    if ((flags & ~(kind == ITEM ? FLAG_LAST : 0)) != 0) {
      throw new CellViolation("a frame of kind " + kind + " with the flags " + flags);
    }
    if (length > lengthMax) {
      throw new CellViolation("a frame of kind " + kind + " with " + length + " bytes of payload");
    }
    return frame;
  }

  /** Returns a whole frame. Only a request has metadata. */
  static ByteBuffer encode(
      int kind, int method, int callId, long last8, byte[] metadata, byte[] payload) {
    int length = metadata.length + payload.length;
    return ByteBuffer.allocate(HEADER_BYTES + length)
        .order(ByteOrder.LITTLE_ENDIAN)
        .putInt(length)
        .put((byte) kind)
        .put((byte) (metadata.length > 0 ? FLAG_METADATA : 0))
        .putShort((short) method)
        .putInt(callId)
        .putLong(Long.reverseBytes(last8))
        .put(metadata)
        .put(payload)
        .flip();
  }
}
