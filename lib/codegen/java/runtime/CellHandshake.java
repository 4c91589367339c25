import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * What a connection learns of its server: the limits, and the index of each method. The client's
 * lock guards it.
 */
final class CellHandshake {
  private static final double PROTOCOL_VERSION = 1;

  /** After this another instance is tried. */
  private static final Duration HELLO_TIME_MAX = Duration.ofSeconds(15);

  int messageBytesMax = CellFrame.PAYLOAD_BYTES_MAX;
  int callsMax = 1;

  private final CellConnection connection;
  private final byte[] types;
  private boolean isSameSpecies;
  private final Map<String, Integer> indexes = new HashMap<>();

  /** By method, the calls that wait for its negotiation. */
  private final Map<String, Set<CellCall>> waiting = new HashMap<>();

  /** {@code types} are the named types of the client's schema, as MessagePack. */
  CellHandshake(CellConnection connection, byte[] types) {
    this.connection = connection;
    this.types = types;
  }

  /** Says hello and waits for the answer. The lock is not held. */
  void greet(String species, String positions) {
    Map<?, ?> hello;
    try {
      hello =
          WireUnknown.fieldsOf(
              CellCall.once(connection, CellMethod.HELLO, new byte[] {(byte) 0x90}, HELLO_TIME_MAX)
                  .next());
    } catch (CellError error) {
      throw error.code() == CellError.Code.DEADLINE_EXCEEDED
          ? new CellError(CellError.Code.UNAVAILABLE, error.getMessage())
          : error;
    }
    if (!Double.valueOf(PROTOCOL_VERSION).equals(hello.get("protocol"))) {
      throw new CellError(
          CellError.Code.FAILED_PRECONDITION,
          "connecting to "
              + connection.service
              + ": expected protocol 1, found "
              + hello.get("protocol")
              + ". Generate this client again");
    }
    synchronized (connection.lock) {
      // Parameters may have changed places within a species.
      boolean hasMoved = hello.get("positions") instanceof String found && !found.equals(positions);
      isSameSpecies = species.equals(hello.get("species")) && !hasMoved;
      messageBytesMax = limitOf(hello.get("messageBytesMax"), messageBytesMax);
      callsMax = limitOf(hello.get("connectionCallsMax"), callsMax);
    }
  }

  private static int limitOf(Object given, int otherwise) {
    return given instanceof Double limit && limit >= 1 ? limit.intValue() : otherwise;
  }

  boolean knows(CellMethod method) {
    return isSameSpecies
        || method.index() >= CellMethod.RESERVED
        || indexes.containsKey(method.name());
  }

  int indexOf(CellMethod method) {
    return method.index() >= CellMethod.RESERVED
        ? method.index()
        : indexes.getOrDefault(method.name(), method.index());
  }

  /**
   * Asks a server of another species whether the call's method fits, and then submits the call
   * again.
   */
  void negotiate(CellCall call) {
    CellMethod method = call.method;
    boolean isAsked = waiting.containsKey(method.name());
    call.waitIn(waiting.computeIfAbsent(method.name(), name -> new LinkedHashSet<>()));
    if (!isAsked) {
      byte[] arguments =
          ByteBuffer.allocate(method.signature().length + types.length)
              .put(method.signature())
              .put(types)
              .array();
      CellCall question = CellCall.once(connection, CellMethod.NEGOTIATE, arguments, null);
      question.over.thenRun(() -> settle(method, question));
    }
  }

  private void settle(CellMethod method, CellCall question) {
    Consumer<CellCall> next = connection::submit;
    try {
      if (!(WireUnknown.fieldsOf(question.next()).get("method") instanceof Double index
          && WireToken.isWhole(index, 0, CellMethod.RESERVED - 1))) {
        throw new CellError(
            CellError.Code.INTERNAL, question.what() + ": the answer names no method");
      }
      indexes.put(method.name(), index.intValue());
    } catch (CellError error) {
      next = call -> call.fail(error.unstarted());
    }
    List.copyOf(waiting.remove(method.name())).forEach(next);
  }
}
