import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Sends and receives frames, and notices a server that has fallen silent.
 *
 * <p>An interrupt closes a blocking channel for all its users. So this one never blocks: a sender
 * writes what the socket takes at once, and the socket's own thread writes the rest and reads.
 */
final class CellSocket {
  /** How often a silent connection is looked at. */
  private static final long SILENCE_STEP_MS = 5_000;

  /** Also how long a server may pause within a frame. */
  private static final long PING_AFTER_MS = 30_000;

  private static final long GIVE_UP_AFTER_MS = PING_AFTER_MS + 60_000;

  /** The channel copies all that it is given before it writes, however little the socket takes. */
  private static final int WRITE_BYTES_MAX = 128 << 10;

  private final Object lock;
  private final SocketChannel channel;
  private final Selector selector;
  private final SelectionKey key;

  // The lock guards these.
  private final ArrayDeque<ByteBuffer> pending = new ArrayDeque<>();
  private long queuedBytes;
  private long writtenBytes;
  private boolean isBroken;

  // These belong to the socket's thread.
  private final ByteBuffer input =
      ByteBuffer.allocate(64 << 10).order(ByteOrder.LITTLE_ENDIAN).flip();
  private boolean isInFrame;
  private long silenceMs;

  /** Takes a connected channel that does not block. */
  CellSocket(Object lock, SocketChannel channel) throws IOException {
    this.lock = lock;
    this.channel = channel;
    selector = Selector.open();
    key = channel.register(selector, SelectionKey.OP_READ);
  }

  /** Queues a frame and returns the position of its end. The lock is held. */
  long send(ByteBuffer frame) {
    queuedBytes += frame.remaining();
    if (!isBroken) {
      pending.add(frame);
      if (pending.size() == 1 && !flush()) {
        key.interestOps(SelectionKey.OP_READ | SelectionKey.OP_WRITE);
        selector.wakeup();
      }
    }
    return queuedBytes;
  }

  void send(int kind, int callId, byte[] payload) {
    send(CellFrame.encode(kind, 0, callId, 0, CellFrame.EMPTY, payload));
  }

  /** Returns whether nothing is left to write. */
  private boolean flush() {
    try {
      for (ByteBuffer frame; (frame = pending.peek()) != null; ) {
        int count =
            channel.write(
                frame.slice(frame.position(), Math.min(frame.remaining(), WRITE_BYTES_MAX)));
        if (count == 0) {
          return false;
        }
        writtenBytes += count;
        if (!frame.position(frame.position() + count).hasRemaining()) {
          pending.remove();
        }
      }
    } catch (IOException failure) {
      // Reading goes on and ends the connection: a goaway may still be waiting.
      isBroken = true;
      pending.clear();
    }
    return true;
  }

  long writtenBytes() {
    return writtenBytes;
  }

  long backlogBytes() {
    return queuedBytes - writtenBytes;
  }

  /** The lock is held. */
  void close() {
    isBroken = true;
    pending.clear();
    try (selector) {
      channel.close();
    } catch (IOException ignored) {
      // The descriptors are gone all the same.
    }
  }

  /** Hands frames to the connection until it ends. A payload beyond the limit is null. */
  void readAll(CellConnection connection) throws IOException {
    while (true) {
      isInFrame = input.hasRemaining();
      while (input.remaining() < CellFrame.HEADER_BYTES) {
        fill(connection);
      }
      isInFrame = true;
      CellFrame frame = CellFrame.parse(input);
      if (frame.length() > CellFrame.PAYLOAD_BYTES_MAX) {
        connection.receive(frame, null);
        readPayload(connection, frame.length(), null);
      } else {
        byte[] payload = new byte[(int) frame.length()];
        readPayload(connection, payload.length, payload);
        connection.receive(frame, payload);
      }
    }
  }

  /** Without a target the payload is dropped. */
  private void readPayload(CellConnection connection, long length, byte[] target)
      throws IOException {
    for (long done = 0; done < length; ) {
      if (!input.hasRemaining()) {
        fill(connection);
      }
      int count = (int) Math.min(input.remaining(), length - done);
      if (target != null) {
        input.get(input.position(), target, (int) done, count);
      }
      input.position(input.position() + count);
      done += count;
    }
  }

  /** Waits for further bytes, and writes meanwhile. */
  private void fill(CellConnection connection) throws IOException {
    input.compact();
    for (int count = 0; count == 0; ) {
      long before = System.nanoTime();
      selector.select(ready -> {}, SILENCE_STEP_MS);
      synchronized (lock) {
        if (key.interestOps() != SelectionKey.OP_READ && flush()) {
          key.interestOps(SelectionKey.OP_READ);
        }
      }
      count = channel.read(input);
      if (count < 0) {
        throw new EOFException("the server closed the connection");
      }
      if (count == 0
          && System.nanoTime() - before >= TimeUnit.MILLISECONDS.toNanos(SILENCE_STEP_MS / 2)) {
        noteSilence(connection);
      }
    }
    input.flip();
    isInFrame = true;
    silenceMs = 0;
  }

  private void noteSilence(CellConnection connection) throws IOException {
    synchronized (lock) {
      silenceMs = isInFrame || connection.hasCalls() ? silenceMs + SILENCE_STEP_MS : 0;
      if (silenceMs > (isInFrame ? PING_AFTER_MS : GIVE_UP_AFTER_MS)) {
        throw new IOException("the server has stopped answering");
      }
      if (silenceMs == PING_AFTER_MS) {
        send(CellFrame.PING, 0, CellFrame.EMPTY);
      }
    }
  }
}
