import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * The items of a streamed result, for one thread. Closing the stream cancels its call:
 *
 * <pre>{@code
 * try (var items = client.count(10)) {
 *   for (long item : items) { ... }
 * }
 * }</pre>
 *
 * <p>The call of a stream that is dropped without that is cancelled by the garbage collector.
 */
public final class CellStream<T> implements Iterator<T>, Iterable<T>, AutoCloseable {
  private final CellCall call;
  private final WireCodec<T> codec;
  private final Cleaner.Cleanable cancelling;
  private volatile boolean isOver;
  private byte[] next;

  CellStream(CellCall call, WireCodec<T> codec) {
    this.call = call;
    this.codec = codec;
    cancelling = CellThreads.CLEANER.register(this, call::cancel);
  }

  /**
   * Waits for the next item or the end.
   *
   * @throws CellError if the call has failed
   */
  @Override
  public boolean hasNext() {
    try {
      if (next == null && !isOver && (next = call.next()) == null) {
        close();
      }
      return !isOver;
    } catch (CellError error) {
      close();
      throw error;
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  /**
   * Waits for the next item and returns it.
   *
   * @throws CellError if the call has failed
   */
  @Override
  public T next() {
    if (next == null && !hasNext()) {
      throw new NoSuchElementException("the stream is over");
    }
    try {
      return call.decode(codec, next, "item");
    } catch (CellError error) {
      close();
      throw error;
    } finally {
      next = null;
    }
  }

  /** Returns this stream, which can be read once. */
  @Override
  public Iterator<T> iterator() {
    return this;
  }

  /** Returns the items as a stream of the standard library. Closing that closes this. */
  public Stream<T> stream() {
    return StreamSupport.stream(
            Spliterators.spliteratorUnknownSize(this, Spliterator.ORDERED), false)
        .onClose(this::close);
  }

  /** Cancels the call unless it is over. Any thread may call this. */
  @Override
  public void close() {
    isOver = true;
    cancelling.clean();
  }
}
