import java.lang.ref.Cleaner;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads that clients share. All are daemons. The pools end theirs when they are idle. */
final class CellThreads {
  /** For what blocks: connecting, and the iterators of stream parameters. */
  static final ExecutorService BLOCKING = Executors.newCachedThreadPool(CellThreads::daemon);

  /** Completes futures, so that no callback of a caller holds up a connection. */
  static final ForkJoinPool CALLBACKS =
      new ForkJoinPool(
          Math.max(4, Runtime.getRuntime().availableProcessors()),
          ForkJoinPool.defaultForkJoinWorkerThreadFactory,
          null,
          true);

  /** Ends the streams and the connections that were dropped without being closed. */
  static final Cleaner CLEANER = Cleaner.create();

  private static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(1, CellThreads::daemon);

  static {
    TIMER.setRemoveOnCancelPolicy(true);
    TIMER.setKeepAliveTime(1, TimeUnit.MINUTES);
    TIMER.allowCoreThreadTimeOut(true);
  }

  private CellThreads() {}

  static Thread daemon(Runnable task) {
    Thread thread = new Thread(task, "cell-client");
    thread.setDaemon(true);
    return thread;
  }

  static Future<?> after(long delayNanos, Runnable task) {
    return TIMER.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }
}
