import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Carries the calls to one instance. The client's lock guards all of it, and is held unless a
 * method takes it.
 */
final class CellConnection {
  /** Bounds the memory that a server takes by pinging without reading. */
  private static final long PONG_BACKLOG_BYTES_MAX = 4L * CellFrame.PAYLOAD_BYTES_MAX;

  /** A server's notice that it accepts no further calls. */
  private record CellGoaway(int lastId, String reason, String message) {}

  final Object lock;
  final String service;
  final CellSocket socket;
  final CellHandshake handshake;

  private final Map<Integer, CellCall> calls = new HashMap<>();

  /** The calls beyond the server's limit, in their order. */
  private final Set<CellCall> keptBack = new LinkedHashSet<>();

  private int lastId;
  private boolean hasWrapped;
  private CellGoaway goaway;
  private boolean isEnded;

  /** What open calls fail with, if this side has ended the connection. */
  private CellError failure;

  CellConnection(Object lock, String service, byte[] types, SocketChannel channel)
      throws IOException {
    this.lock = lock;
    this.service = service;
    socket = new CellSocket(lock, channel);
    handshake = new CellHandshake(this, types);
    CellThreads.daemon(this::read).start();
  }

  private void read() {
    Throwable cause = null;
    try {
      socket.readAll(this);
    } catch (IOException | IllegalStateException ended) {
      // The second is what a selector says once it is closed.
      cause = ended;
    } finally {
      end(cause);
    }
  }

  boolean isLeaving() {
    return isEnded || goaway != null;
  }

  boolean hasCalls() {
    return !calls.isEmpty();
  }

  /**
   * Sends a call's request, as soon as its method is negotiated and the server allows one more
   * call.
   */
  void submit(CellCall call) {
    if (isLeaving()) {
      call.fail(loss(call).unstarted());
    } else if (!handshake.knows(call.method)) {
      handshake.negotiate(call);
    } else if (calls.size() >= handshake.callsMax) {
      call.waitIn(keptBack);
    } else {
      send(call);
    }
  }

  private void send(CellCall call) {
    byte[] metadata = call.metadata();
    long bytes = (long) metadata.length + call.arguments.length;
    if (bytes > handshake.messageBytesMax) {
      call.fail(
          CellError.tooLarge(call.what() + ": the request", bytes, handshake.messageBytesMax)
              .unstarted());
      return;
    }
    do {
      hasWrapped |= lastId == -1;
    } while (++lastId == 0 || calls.containsKey(lastId));
    calls.put(lastId, call);
    int index = handshake.indexOf(call.method);
    ByteBuffer request =
        CellFrame.encode(
            CellFrame.REQUEST, index, lastId, call.method.gene(), metadata, call.arguments);
    call.sent(this, lastId, socket.send(request));
  }

  /** Removes a call that is over, which makes room for another. */
  void forget(int id) {
    calls.remove(id);
    submitKeptBack();
  }

  private void submitKeptBack() {
    while (!keptBack.isEmpty() && (isLeaving() || calls.size() < handshake.callsMax)) {
      CellCall next = keptBack.iterator().next();
      keptBack.remove(next);
      submit(next);
    }
    if (goaway != null && calls.isEmpty()) {
      end(null);
    }
  }

  /** Handles one frame. Takes the lock. */
  void receive(CellFrame frame, byte[] payload) throws CellFrame.CellViolation {
    synchronized (lock) {
      switch (frame.kind()) {
        case CellFrame.PING -> {
          if (socket.backlogBytes() < PONG_BACKLOG_BYTES_MAX) {
            socket.send(
                CellFrame.encode(
                    CellFrame.PONG,
                    0,
                    frame.callId(),
                    frame.last8(),
                    CellFrame.EMPTY,
                    CellFrame.EMPTY));
          }
        }
        case CellFrame.PONG -> {}
        case CellFrame.GOAWAY -> {
          Map<?, ?> fields = WireUnknown.fieldsOf(payload);
          goaway =
              new CellGoaway(
                  frame.callId(),
                  String.valueOf(fields.get("reason")),
                  String.valueOf(fields.get("message")));
          submitKeptBack();
        }
        default -> receiveForCall(frame, payload);
      }
    }
  }

  private void receiveForCall(CellFrame frame, byte[] payload) throws CellFrame.CellViolation {
    int id = frame.callId();
    CellCall call = calls.get(id);
    boolean isAnswer = frame.kind() != CellFrame.CANCEL && frame.kind() != CellFrame.CREDIT;
    if (call != null) {
      call.receive(frame, payload);
    } else if (isAnswer && (id == 0 || !hasWrapped && Integer.compareUnsigned(id, lastId) > 0)) {
      throw new CellFrame.CellViolation(
          "an answer to call " + Integer.toUnsignedString(id) + ", which was never made");
    }
  }

  /**
   * Closes the socket, fails the open calls, and says of each whether the server can have started
   * it. Takes the lock.
   */
  void end(Throwable cause) {
    synchronized (lock) {
      if (isEnded) {
        return;
      }
      isEnded = true;
      if (cause instanceof CellFrame.CellViolation) {
        Map<String, String> notice = Map.of("reason", "protocol", "message", cause.getMessage());
        socket.send(CellFrame.GOAWAY, 0, WireUnknown.CODEC.pack(notice, "goaway"));
        failure =
            new CellError(
                CellError.Code.INTERNAL, "the server broke the protocol: " + cause.getMessage());
      }
      socket.close();
      new HashMap<>(calls)
          .forEach((id, call) -> {
            boolean isUnseen =
                call.requestEnd > socket.writtenBytes()
                    || goaway != null && id - goaway.lastId() > 0;
            CellError error = loss(call).causedBy(cause);
            call.fail(isUnseen ? error.unstarted() : error);
          });
      submitKeptBack();
    }
  }

  /** The error of a call on a connection that ends. */
  private CellError loss(CellCall call) {
    if (failure != null) {
      return new CellError(failure.code(), call.what() + ": " + failure.getMessage());
    }
    if (goaway == null) {
      return new CellError(CellError.Code.UNAVAILABLE, call.what() + ": the connection was lost");
    }
    String message =
        call.what()
            + ": the server ended the connection ("
            + goaway.reason()
            + "): "
            + goaway.message();
    return switch (goaway.reason()) {
      case "draining", "idle", "done" -> new CellError(CellError.Code.UNAVAILABLE, message);
      case "limit" -> new CellError(CellError.Code.RESOURCE_EXHAUSTED, message, true, null, null);
      case "permission" -> new CellError(CellError.Code.PERMISSION_DENIED, message);
      default -> new CellError(CellError.Code.INTERNAL, message);
    };
  }
}
