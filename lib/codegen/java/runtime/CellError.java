import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/** The error of every failed call. */
public final class CellError extends RuntimeException {
  private static final long serialVersionUID = 1;

  /** Why a call failed. The codes mean what they mean in gRPC. */
  public enum Code {
    CANCELLED,
    UNKNOWN,
    INVALID_ARGUMENT,
    DEADLINE_EXCEEDED,
    NOT_FOUND,
    ALREADY_EXISTS,
    PERMISSION_DENIED,
    RESOURCE_EXHAUSTED,
    FAILED_PRECONDITION,
    ABORTED,
    OUT_OF_RANGE,
    UNIMPLEMENTED,
    INTERNAL,
    UNAVAILABLE,
    DATA_LOSS,
    UNAUTHENTICATED
  }

  private final Code code;
  private final boolean retryable;
  private final transient Object data;

  /** Makes an error without data, which is retryable if its code is {@code UNAVAILABLE}. */
  public CellError(Code code, String message) {
    this(code, message, code == Code.UNAVAILABLE, null, null);
  }

  /** Makes an error. {@code data} and {@code cause} may be null. */
  public CellError(Code code, String message, boolean retryable, Object data, Throwable cause) {
    super(message, cause);
    this.code = code;
    this.retryable = retryable;
    this.data = data;
  }

  /** Returns why the call failed. */
  public Code code() {
    return code;
  }

  /** Returns whether the same call may succeed when it is made again. */
  public boolean retryable() {
    return retryable;
  }

  /** Returns what the service wants the caller to know, or null. */
  public Object data() {
    return data;
  }

  /** Returns whether the call was certainly not executed. */
  public boolean notStarted() {
    return Boolean.FALSE.equals(field("started"));
  }

  @Override
  public String toString() {
    return getClass().getName() + ": " + code + ": " + getMessage();
  }

  Object field(String name) {
    return data instanceof Map<?, ?> fields ? fields.get(name) : null;
  }

  /** Returns a copy that says that nothing was executed. */
  CellError unstarted() {
    return withFields(fields -> fields.put("started", false));
  }

  /** Returns the error without a claim that nothing was executed. */
  CellError maybeStarted() {
    return notStarted() ? withFields(fields -> fields.remove("started")) : this;
  }

  private CellError withFields(Consumer<Map<Object, Object>> change) {
    Map<Object, Object> fields = new LinkedHashMap<>();
    if (data instanceof Map<?, ?> old) {
      fields.putAll(old);
    }
    change.accept(fields);
    return new CellError(code, getMessage(), retryable, fields, getCause());
  }

  /** Returns a copy with the stack of this thread, which is the caller's. */
  CellError here() {
    return causedBy(getCause());
  }

  CellError causedBy(Throwable cause) {
    return new CellError(code, getMessage(), retryable, data, cause);
  }

  static CellError tooLarge(String what, long bytes, int bytesMax) {
    String message = what + " has " + bytes + " bytes, the limit is " + bytesMax;
    return new CellError(
        Code.RESOURCE_EXHAUSTED, message, false, Map.of("limit", "messageBytesMax"), null);
  }

  /** Reads the payload of an error frame. */
  static CellError parse(byte[] payload) {
    Map<?, ?> fields = WireUnknown.fieldsOf(payload);
    if (!(fields.get("code") instanceof String name
        && fields.get("message") instanceof String message)) {
      return new CellError(
          Code.INTERNAL, "the server sent an error that is no map with code and message");
    }
    Code code =
        Arrays.stream(Code.values())
            .filter(known -> known.name().equals(name))
            .findAny()
            .orElse(Code.UNKNOWN);
    boolean retryable =
        fields.get("retryable") instanceof Boolean given ? given : code == Code.UNAVAILABLE;
    return new CellError(code, message, retryable, fields.get("data"), null);
  }
}
