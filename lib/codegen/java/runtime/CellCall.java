import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * A call over all its attempts. It is driven by events, so a caller needs no thread to wait for it.
 * The client's lock guards it; the methods for callers take the lock, and the others are called
 * with it.
 */
final class CellCall {
  final CellMethod method;
  final byte[] arguments;

  /** Completes, with the lock held, when the call is over. */
  final CompletableFuture<Void> over = new CompletableFuture<>();

  /** The position of the request's end among the bytes of the connection. */
  long requestEnd;

  private final Object lock;
  final String service;

  /** Null for a call of the protocol's own, which has one attempt. */
  private CellRetries retries;

  private CellUpload<?> upload;
  private Duration timeout;
  private long deadlineNanos;
  private Future<?> timer;

  /** Where the call is: in a queue, on a connection, or with neither between two attempts. */
  private Set<CellCall> queue;

  private CellConnection connection;
  private int id;

  /** The result, or items. Only credit bounds them, so an unread stream stops no other call. */
  private final ArrayDeque<byte[]> received = new ArrayDeque<>(1);

  private boolean hasReceived;
  private CompletableFuture<Void> arrival;
  private CellError failure;
  private long serverCredit = CellFrame.INITIAL_CREDIT;

  /** What the caller has read since the last credit frame. */
  private long owedCredit;

  CellCall(Object lock, String service, CellMethod method, byte[] arguments) {
    this.lock = lock;
    this.service = service;
    this.method = method;
    this.arguments = arguments;
  }

  /** Makes one attempt on this connection. Takes the lock. */
  static CellCall once(
      CellConnection connection, CellMethod method, byte[] arguments, Duration timeout) {
    CellCall call = new CellCall(connection.lock, connection.service, method, arguments);
    synchronized (connection.lock) {
      call.begin(null, null, timeout);
      connection.submit(call);
    }
    return call;
  }

  /** Starts the clock. Each argument may be null. */
  void begin(CellRetries retries, CellUpload<?> upload, Duration timeout) {
    this.retries = retries;
    this.upload = upload;
    this.timeout = timeout;
    if (timeout != null) {
      long timeoutNanos = Math.min(TimeUnit.NANOSECONDS.convert(timeout), Long.MAX_VALUE / 2);
      deadlineNanos = System.nanoTime() + timeoutNanos;
      timer = CellThreads.after(timeoutNanos, this::expire);
    }
  }

  private void expire() {
    synchronized (lock) {
      String why = connection == null && retries != null ? retries.lastMessage() : "";
      abort(
          new CellError(
              CellError.Code.DEADLINE_EXCEEDED,
              what() + ": no answer within " + timeout.toMillis() + " ms" + why));
    }
  }

  /** How errors about this call begin. */
  String what() {
    return method == CellMethod.HELLO
        ? "connecting to " + service
        : "calling " + service + "." + method.name();
  }

  long leftNanos() {
    return timeout == null ? Long.MAX_VALUE : deadlineNanos - System.nanoTime();
  }

  /** Tells the server how long the caller still waits. */
  byte[] metadata() {
    if (timeout == null || method.index() >= CellMethod.RESERVED) {
      return CellFrame.EMPTY;
    }
    long leftMs =
        Math.min(
            Math.max(TimeUnit.NANOSECONDS.toMillis(leftNanos() - 1) + 1, 1), Integer.MAX_VALUE);
    return WireUnknown.CODEC.pack(Map.of("deadline", leftMs), "metadata");
  }

  void waitIn(Set<CellCall> queue) {
    this.queue = queue;
    queue.add(this);
  }

  void sent(CellConnection connection, int id, long requestEnd) {
    this.queue = null;
    this.connection = connection;
    this.id = id;
    this.requestEnd = requestEnd;
    if (upload != null) {
      upload.attach(this, connection, id);
    }
  }

  /** Handles a frame of this call. A payload beyond the limit is null. */
  void receive(CellFrame frame, byte[] payload) throws CellFrame.CellViolation {
    int kind = frame.kind();
    if (kind == CellFrame.CREDIT || kind == CellFrame.CANCEL) {
      long credit = kind == CellFrame.CREDIT ? CellUpload.parseCredit(payload) : 0;
      if (upload != null && kind == CellFrame.CREDIT) {
        upload.addCredit(credit);
      } else if (upload != null) {
        upload.detach();
      }
    } else if (kind != CellFrame.ERROR && (kind != CellFrame.RESPONSE) != method.streamsResult()) {
      throw new CellFrame.CellViolation(
          "a frame of kind " + kind + " as the answer of " + method.name());
    } else if (kind == CellFrame.ITEM && serverCredit <= 0) {
      throw new CellFrame.CellViolation("an item without credit");
    } else if (payload == null) {
      if (kind == CellFrame.ITEM && frame.flags() == 0) {
        connection.socket.send(CellFrame.CANCEL, id, CellFrame.EMPTY);
      }
      finish(
          CellError.tooLarge(what() + ": the answer", frame.length(), CellFrame.PAYLOAD_BYTES_MAX));
    } else if (kind == CellFrame.ERROR) {
      fail(CellError.parse(payload));
    } else if (kind == CellFrame.END) {
      finish(null);
    } else {
      received.add(payload);
      hasReceived = true;
      serverCredit -= CellFrame.HEADER_BYTES + payload.length;
      if (kind == CellFrame.RESPONSE || frame.flags() == CellFrame.FLAG_LAST) {
        finish(null);
      }
      wake();
    }
  }

  /** Ends an attempt. Another follows if that is safe and may help. */
  void fail(CellError error) {
    leave();
    boolean canRepeat = retries != null && !hasReceived && (upload == null || !upload.hasBegun());
    if (!canRepeat || !retries.afterAttempt(error)) {
      finish(error);
    }
  }

  /** Is told that no connection could be opened. */
  void failSearch(CellError error) {
    leave();
    if (!retries.afterSearch(error)) {
      finish(error);
    }
  }

  private void leave() {
    if (queue != null) {
      queue.remove(this);
      queue = null;
    }
    if (upload != null) {
      upload.detach();
    }
    CellConnection left = connection;
    connection = null;
    if (left != null) {
      left.forget(id);
    }
  }

  /** Makes the call over, unless it is. Without an error it has succeeded. */
  void finish(CellError error) {
    if (over.isDone()) {
      return;
    }
    failure =
        error != null && retries != null && retries.mayHaveRun() ? error.maybeStarted() : error;
    if (timer != null) {
      timer.cancel(false);
    }
    over.complete(null);
    leave();
    wake();
  }

  private void wake() {
    if (arrival != null) {
      arrival.complete(null);
      arrival = null;
    }
  }

  /**
   * Ends the call from this side, and tells the server. Items that were not read yet are dropped.
   */
  void abort(CellError error) {
    synchronized (lock) {
      if (!over.isDone()) {
        received.clear();
        if (connection != null) {
          connection.socket.send(CellFrame.CANCEL, id, CellFrame.EMPTY);
        }
        finish(connection == null ? error.unstarted() : error);
      }
    }
  }

  void cancel() {
    if (!over.isDone()) {
      abort(new CellError(CellError.Code.CANCELLED, what() + ": cancelled"));
    }
  }

  /**
   * Waits for the result or the next item; null at the end of a stream. An interrupt cancels the
   * call.
   */
  byte[] next() {
    while (true) {
      CompletableFuture<Void> awaited;
      synchronized (lock) {
        if (!received.isEmpty()) {
          return take();
        }
        if (failure != null) {
          throw failure.here();
        }
        if (over.isDone()) {
          return null;
        }
        awaited = arrival = new CompletableFuture<>();
      }
      try {
        awaited.get();
      } catch (InterruptedException | ExecutionException interrupt) {
        Thread.currentThread().interrupt();
        abort(
            new CellError(CellError.Code.CANCELLED, what() + ": the thread was interrupted")
                .causedBy(interrupt));
      }
    }
  }

  private byte[] take() {
    byte[] payload = received.remove();
    owedCredit += CellFrame.HEADER_BYTES + payload.length;
    if (owedCredit >= CellFrame.INITIAL_CREDIT / 2 && connection != null) {
      connection.socket.send(CellFrame.CREDIT, id, WireCodecs.U32.pack(owedCredit, "credit"));
      serverCredit += owedCredit;
      owedCredit = 0;
    }
    return payload;
  }

  /** Reads a result or an item. One that is not of its type is the server's fault. */
  <T> T decode(WireCodec<T> codec, byte[] payload, String place) {
    try {
      return codec.unpack(payload, place, service);
    } catch (CellError misfit) {
      throw new CellError(
          CellError.Code.INTERNAL,
          what() + ": the answer does not fit its type: " + misfit.getMessage());
    }
  }
}
