/**
 * A value that may be absent, null, or there.
 *
 * @param isAbsent whether it is left out
 * @param value null if it is absent or null
 */
public record Maybe<T>(boolean isAbsent, T value) {
  /** Refuses an absent value that is there. */
  public Maybe {
    if (isAbsent && value != null) {
      throw new IllegalArgumentException("an absent Maybe has no value");
    }
  }

  /** Returns a value that is left out. */
  public static <T> Maybe<T> absent() {
    return new Maybe<>(true, null);
  }

  /** Returns a value that is sent. It may be null. */
  public static <T> Maybe<T> of(T value) {
    return new Maybe<>(false, value);
  }

  /** Returns whether it is null rather than absent or there. */
  public boolean isNull() {
    return !isAbsent && value == null;
  }
}
