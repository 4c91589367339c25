import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The way to a service: one connection at a time, opened when a call needs it. Its lock guards all
 * calls and connections of a client.
 */
final class CellChannel {
  private final Object lock = new Object();
  private final CellLocator locator;
  private final Set<CellCall> open = new HashSet<>();

  /** The calls that wait for a connection. */
  private final Set<CellCall> waiting = new LinkedHashSet<>();

  /** Older connections end by themselves with their last call. */
  private final AtomicReference<CellConnection> current = new AtomicReference<>();

  private Future<?> dialing;
  private boolean isClosed;

  CellChannel(CellOptions options, String service, String species, String positions, byte[] types) {
    locator =
        new CellLocator(
            lock,
            options.home(),
            inStage(inApp(Objects.requireNonNullElse(options.service(), service))),
            species,
            positions,
            types);
    // A connection refers to its channel only through open calls, so the cleaner ends no call.
    AtomicReference<CellConnection> last = current;
    CellThreads.CLEANER.register(this, () -> end(last.get()));
  }

  /** Returns the service that a process of an application with a prefix means by this name. */
  private static String inApp(String service) {
    String app = System.getenv("CELL_APP");
    String prefixed = "," + System.getenv().getOrDefault("CELL_APP_SERVICES", "") + ",";
    return app != null && prefixed.contains("," + service + ",") ? app + "-" + service : service;
  }

  /** Returns the service that a process of a stage means by this name. */
  private static String inStage(String service) {
    String stage = System.getenv("CELL_STAGE");
    String shared = "," + System.getenv().getOrDefault("CELL_STAGE_SHARED", "") + ",";
    if (stage == null
        || service.contains("/")
        || service.endsWith("--" + stage)
        || shared.contains("," + service + ",")) {
      return service;
    }
    return service + "--" + stage;
  }

  private static void end(CellConnection connection) {
    if (connection != null) {
      connection.end(null);
    }
  }

  /** Opens the connection before the first call needs it. */
  void connect(Duration timeout) {
    start(CellMethod.HELLO, CellFrame.EMPTY, null, timeout).next();
  }

  /** Makes a call and waits for its result. */
  <T> T call(CellSignature<T> signature, Duration timeout, Object[] values) {
    if (Thread.currentThread().isInterrupted()) {
      throw new CellError(
              CellError.Code.CANCELLED, what(signature) + ": the thread was interrupted")
          .unstarted();
    }
    CellCall call = start(signature, timeout, values);
    return call.decode(signature.result(), call.next(), "result");
  }

  /** Makes a call. Completing or cancelling the future cancels it. */
  <T> CompletableFuture<T> callAsync(
      CellSignature<T> signature, Duration timeout, Object[] values) {
    CellCall call;
    try {
      call = start(signature, timeout, values);
    } catch (CellError misfit) {
      return CompletableFuture.failedFuture(misfit);
    }
    CompletableFuture<T> future = new CompletableFuture<>();
    future.whenComplete((result, error) -> call.cancel());
    call.over.thenRunAsync(
        () -> {
          try {
            future.complete(call.decode(signature.result(), call.next(), "result"));
          } catch (Throwable error) {
            future.completeExceptionally(error);
          }
        },
        CellThreads.CALLBACKS);
    return future;
  }

  /** Makes a call with a streamed result. */
  <T> CellStream<T> stream(CellSignature<T> signature, Duration timeout, Object[] values) {
    return new CellStream<>(start(signature, timeout, values), signature.result());
  }

  private String what(CellSignature<?> signature) {
    return "calling " + locator.service + "." + signature.method().name();
  }

  private CellCall start(CellSignature<?> signature, Duration timeout, Object[] values) {
    byte[] arguments;
    try {
      arguments = signature.pack(values, locator.service);
    } catch (CellError misfit) {
      throw new CellError(misfit.code(), what(signature) + ": " + misfit.getMessage()).unstarted();
    }
    return start(signature.method(), arguments, signature.uploadOf(values), timeout);
  }

  private CellCall start(
      CellMethod method, byte[] arguments, CellUpload<?> upload, Duration timeout) {
    CellCall call = new CellCall(lock, locator.service, method, arguments);
    synchronized (lock) {
      call.begin(new CellRetries(this, call), upload, timeout);
      open.add(call);
      call.over.thenRun(() -> open.remove(call));
      if (isClosed) {
        call.abort(closedError(call));
      }
      submit(call);
    }
    return call;
  }

  /** Begins an attempt, unless the call is over or about to expire. */
  void submit(CellCall call) {
    synchronized (lock) {
      if (call.over.isDone() || call.leftNanos() <= 0) {
        return;
      }
      if (wasReached() && !current.get().isLeaving()) {
        submitToCurrent(call);
        return;
      }
      call.waitIn(waiting);
      if (dialing == null) {
        dialing = CellThreads.BLOCKING.submit(this::dial);
      }
    }
  }

  private void submitToCurrent(CellCall call) {
    // connect() needs nothing but the connection.
    if (call.method == CellMethod.HELLO) {
      call.finish(null);
    } else {
      current.get().submit(call);
    }
  }

  boolean wasReached() {
    return current.get() != null;
  }

  private void dial() {
    CellConnection opened = null;
    CellError failure = null;
    try {
      opened = locator.dial();
    } catch (CellError error) {
      failure = error.unstarted();
    } catch (Throwable cause) {
      failure =
          new CellError(CellError.Code.INTERNAL, "connecting to " + locator.service + ": " + cause)
              .causedBy(cause)
              .unstarted();
    }
    synchronized (lock) {
      dialing = null;
      if (opened != null) {
        current.set(opened);
        if (isClosed) {
          opened.end(null);
        }
      }
      List<CellCall> calls = List.copyOf(waiting);
      waiting.clear();
      for (CellCall call : calls) {
        if (failure == null) {
          submitToCurrent(call);
        } else {
          call.failSearch(failure);
        }
      }
    }
  }

  private static CellError closedError(CellCall call) {
    return new CellError(CellError.Code.CANCELLED, call.what() + ": the client is closed");
  }

  void close() {
    synchronized (lock) {
      isClosed = true;
      // The calls that were not sent come first: ending another one would send them.
      List<CellCall> calls = new ArrayList<>(open);
      calls.sort(Comparator.comparingLong(call -> call.requestEnd));
      calls.forEach(call -> call.abort(closedError(call)));
      end(current.get());
      if (dialing != null) {
        dialing.cancel(true);
      }
    }
  }
}
