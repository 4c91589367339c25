import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Decides whether one call goes on after a failure, and has it submitted again. The client's lock
 * guards it.
 */
final class CellRetries {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** How long a call without a deadline waits for a service that is starting. */
  private static final long SEARCH_NANOS_MAX = TimeUnit.SECONDS.toNanos(15);

  /** How long a service that was there may be gone and still come back. */
  private static final long VANISHED_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

  /** Counts the attempts that an instance has refused, failed or lost. */
  private static final int ATTEMPTS_MAX = 3;

  private final CellChannel channel;
  private final CellCall call;
  private CellError last;
  private long searchBeganNanos;
  private long pauseNanos;
  private int attempts;
  private boolean mayHaveRun;

  CellRetries(CellChannel channel, CellCall call) {
    this.channel = channel;
    this.call = call;
  }

  boolean mayHaveRun() {
    return mayHaveRun;
  }

  /** Why there is no answer so far, for the end of a message. */
  String lastMessage() {
    return last == null ? "" : ". " + last.getMessage();
  }

  /** Is asked when no connection could be opened. Returns whether the call goes on. */
  boolean afterSearch(CellError error) {
    if (pauseNanos == 0) {
      searchBeganNanos = System.nanoTime();
    }
    long elapsedNanos = System.nanoTime() - searchBeganNanos;
    boolean isComing =
        switch (error.code()) {
          case UNAVAILABLE -> true;
          case RESOURCE_EXHAUSTED -> error.retryable();
          case NOT_FOUND -> channel.wasReached() && elapsedNanos < VANISHED_NANOS_MAX;
          default -> false;
        };
    if (!isComing || call.leftNanos() == Long.MAX_VALUE && elapsedNanos >= SEARCH_NANOS_MAX) {
      return false;
    }
    pauseNanos = Math.min(Math.max(2 * pauseNanos, FIRST_PAUSE_NANOS), LONGEST_PAUSE_NANOS);
    return repeatAfter(ThreadLocalRandom.current().nextLong(pauseNanos / 2, pauseNanos), error);
  }

  /** Is asked when the call has failed on a connection. Returns whether it goes on. */
  boolean afterAttempt(CellError error) {
    mayHaveRun |= !error.notStarted();
    boolean isUnavailable = error.code() == CellError.Code.UNAVAILABLE;
    if (isUnavailable && error.notStarted()) {
      return afterSearch(error);
    }
    boolean isRefused = error.code() == CellError.Code.RESOURCE_EXHAUSTED && error.notStarted();
    boolean isHarmless = isUnavailable && call.method.isIdempotent();
    if (!error.retryable() || !isRefused && !isHarmless || ++attempts == ATTEMPTS_MAX) {
      return false;
    }
    long restMs =
        error.field("retryAfterMs") instanceof Double asked
            ? (long) Math.min(Math.max(asked, 0), 60_000)
            : 0;
    long delayNanos =
        TimeUnit.MILLISECONDS.toNanos(restMs)
            + ThreadLocalRandom.current().nextLong(FIRST_PAUSE_NANOS);
    return delayNanos < call.leftNanos() && repeatAfter(delayNanos, error);
  }

  private boolean repeatAfter(long delayNanos, CellError error) {
    last = error;
    CellThreads.after(delayNanos, () -> channel.submit(call));
    return true;
  }
}
