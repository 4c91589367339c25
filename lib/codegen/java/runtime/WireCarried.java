import java.util.Map;

/**
 * The fields of a record that a newer release has added. They go back to the service that sent
 * them, and nowhere else. They are kept beside the record, because a component would show in its
 * constructor, its text and its JSON. The library's classes are not imported, so that a service's
 * type may still be called {@code Reference}.
 */
final class WireCarried {
  /** Stands for one record, not for all equal ones, and does not keep it alive. */
  private static final class WireIdentity extends java.lang.ref.WeakReference<Object> {
    private final int hash;

    WireIdentity(Object record, java.lang.ref.ReferenceQueue<Object> queue) {
      super(record, queue);
      hash = System.identityHashCode(record);
    }

    @Override
    public int hashCode() {
      return hash;
    }

    @Override
    public boolean equals(Object other) {
      return other == this
          || other instanceof WireIdentity that && get() != null && get() == that.get();
    }
  }

  private static final Map<WireIdentity, WireCarried> BY_RECORD =
      new java.util.concurrent.ConcurrentHashMap<>();
  private static final java.lang.ref.ReferenceQueue<Object> COLLECTED =
      new java.lang.ref.ReferenceQueue<>();

  private final String service;
  private final java.io.ByteArrayOutputStream entries = new java.io.ByteArrayOutputStream();
  private int count;

  WireCarried(String service) {
    this.service = service;
  }

  /** Adds the entry that the reader has just passed, which began at {@code start}. */
  void add(WireReader reader, int start) {
    entries.write(reader.bytes, start, reader.position - start);
    count++;
  }

  <T> T attach(T record) {
    for (Object gone = COLLECTED.poll(); gone != null; gone = COLLECTED.poll()) {
      BY_RECORD.remove(gone);
    }
    BY_RECORD.put(new WireIdentity(record, COLLECTED), this);
    return record;
  }

  /** Returns the copy, which carries what the original does. */
  static <T> T copied(T original, T copy) {
    WireCarried carried = of(original);
    return carried == null ? copy : carried.attach(copy);
  }

  /** Writes a record's entries if the writer is for their sender. Returns their number. */
  static int write(WireWriter writer, Object record) {
    WireCarried carried = of(record);
    if (carried == null || !carried.service.equals(writer.service)) {
      return 0;
    }
    writer.append(carried.entries.toByteArray());
    return carried.count;
  }

  private static WireCarried of(Object record) {
    return BY_RECORD.isEmpty() ? null : BY_RECORD.get(new WireIdentity(record, null));
  }
}
