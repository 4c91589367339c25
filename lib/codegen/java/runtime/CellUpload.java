import java.util.Collections;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;

/**
 * Sends a stream parameter. It has a thread of its own, since the caller's iterator may block. The
 * client's lock guards it.
 */
final class CellUpload<T> {
  private static final double CREDIT_MAX = 0x1p53;

  private final WireCodec<T> codec;
  private final Iterator<? extends T> items;

  /** That of the attempt whose server reads items; else null. */
  private CellConnection connection;

  private int id;
  private long credit;
  private boolean hasBegun;
  private CompletableFuture<Void> change = new CompletableFuture<>();

  /** Null is a stream without items. */
  CellUpload(WireCodec<T> codec, Iterator<? extends T> items) {
    this.codec = codec;
    this.items = items == null ? Collections.emptyIterator() : items;
  }

  static long parseCredit(byte[] payload) throws CellFrame.CellViolation {
    if (WireUnknown.valueOf(payload) instanceof Double bytes
        && WireToken.isWhole(bytes, 0, CREDIT_MAX)) {
      return bytes.longValue();
    }
    throw new CellFrame.CellViolation("a credit that is no unsigned integer");
  }

  /** Whether the caller's iterator was used, after which the call cannot be repeated. */
  boolean hasBegun() {
    return hasBegun;
  }

  void attach(CellCall call, CellConnection connection, int id) {
    this.connection = connection;
    this.id = id;
    credit = CellFrame.INITIAL_CREDIT;
    CellThreads.BLOCKING.execute(() -> run(call, connection));
  }

  void detach() {
    connection = null;
    change.complete(null);
  }

  void addCredit(long bytes) {
    credit = Math.min(credit + bytes, (long) CREDIT_MAX);
    change.complete(null);
  }

  private void run(CellCall call, CellConnection attempt) {
    synchronized (attempt.lock) {
      if (connection != attempt || hasBegun) {
        return;
      }
      hasBegun = true;
    }
    try {
      while (items.hasNext()) {
        byte[] item = codec.pack(items.next(), call.what() + ": item", call.service);
        if (item.length > attempt.handshake.messageBytesMax) {
          throw CellError.tooLarge(
              call.what() + ": an item", item.length, attempt.handshake.messageBytesMax);
        }
        if (!send(attempt.lock, CellFrame.ITEM, item)) {
          return;
        }
      }
      send(attempt.lock, CellFrame.END, CellFrame.EMPTY);
    } catch (CellError error) {
      call.abort(error.maybeStarted());
    } catch (Throwable cause) {
      String message = call.what() + ": the stream parameter has failed: " + cause;
      call.abort(new CellError(CellError.Code.CANCELLED, message).causedBy(cause));
    }
  }

  /**
   * Sends a frame, an item once there is credit. Returns false if the server reads no further ones.
   */
  private boolean send(Object lock, int kind, byte[] payload) {
    while (true) {
      CompletableFuture<Void> awaited;
      synchronized (lock) {
        if (connection == null) {
          return false;
        }
        if (credit > 0 || kind == CellFrame.END) {
          credit -= CellFrame.HEADER_BYTES + payload.length;
          connection.socket.send(kind, id, payload);
          return true;
        }
        awaited = change = new CompletableFuture<>();
      }
      awaited.join();
    }
  }
}
