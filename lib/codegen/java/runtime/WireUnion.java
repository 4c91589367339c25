import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes and reads a sealed interface. It finds a value's variant with tables that the generator
 * has made.
 */
final class WireUnion<T> {
  /**
   * This, and one for each byte of the message, bounds the variants that are tried in vain: tries
   * nest.
   */
  private static final int FAILED_TRIES_MAX = 1 << 16;

  /**
   * What follows from the value at one place. Both are ascending indexes of variants.
   *
   * @param possible those that can have it there
   * @param keeping those that declare it; the others would lose it
   */
  private record WireOutcome(int[] possible, int[] keeping) {}

  /** Looks at one property or element. The keys of the outcomes are literals and rows. */
  private record WireTest(Object place, String expected, Map<Object, WireOutcome> outcomes) {}

  private static final int[] NONE = {};

  private final String text;
  private final List<WireCodec<? extends T>> variants = new ArrayList<>();
  private final Map<Class<?>, WireCodec<Object>> byClass = new HashMap<>();
  private final Map<WireRow, int[]> byRow = new EnumMap<>(WireRow.class);
  private final Map<WireRow, List<WireTest>> tests = new EnumMap<>(WireRow.class);
  private WireTest newestTest;

  WireUnion(String text) {
    this.text = text;
  }

  <V extends T> void variant(Class<V> type, WireCodec<V> codec) {
    variants.add(codec);
    byClass.put(type, codec.erased());
  }

  /** Names the variants that may begin so, in the order in which they are tried. */
  void on(WireRow row, int... candidates) {
    byRow.put(row, candidates);
  }

  /** Adds a test of a map's property, or of a list's element. */
  void test(WireRow row, Object place, String expected) {
    newestTest = new WireTest(place, expected, new HashMap<>());
    tests.computeIfAbsent(row, unused -> new ArrayList<>()).add(newestTest);
  }

  /** Adds an outcome to the newest test. */
  void when(Object found, int[] possible, int[] keeping) {
    newestTest.outcomes().put(found, new WireOutcome(possible, keeping));
  }

  WireCodec<T> asCodec() {
    return new WireCodec<>(
        text,
        false,
        (writer, value) -> byClass.get(value.getClass()).write(writer, value),
        this::read);
  }

  private T read(WireReader reader) {
    int[] candidates = choose(reader);
    if (candidates.length == 1) {
      return variants.get(candidates[0]).read(reader);
    }
    int position = reader.position;
    int depth = reader.depth;
    long elements = reader.elements;
    int cost = reader.peek().parts() > 0 ? 1 : 0;
    WireTrail.WireRefusal first = null;
    for (int candidate : candidates) {
      try {
        return variants.get(candidate).read(reader);
      } catch (WireTrail.WireRefusal refusal) {
        first = first == null ? refusal : first;
      }
      reader.position = position;
      reader.depth = depth;
      reader.elements = elements;
      reader.failedTries += cost;
      if (reader.failedTries > FAILED_TRIES_MAX + reader.bytes.length) {
        throw reader.refuse(
            "expected " + text + ", found a value that takes too many tries to tell apart");
      }
    }
    throw first;
  }

  /** Returns at least one variant, and leaves the reader where it is. */
  private int[] choose(WireReader reader) {
    int start = reader.position;
    WireToken head = reader.next();
    int[] possible = byRow.get(head.row());
    if (possible == null) {
      throw reader.mismatch(text, head);
    }
    int[] keeping = possible;
    WirePartFinder parts = new WirePartFinder(reader, (int) head.bits());
    for (WireTest test : tests.getOrDefault(head.row(), List.of())) {
      if (possible.length == 1) {
        break;
      }
      WireToken found = parts.find(test.place());
      WireOutcome outcome = outcomeOf(test, found, reader);
      possible = among(outcome.possible(), possible);
      keeping = among(among(outcome.keeping(), keeping), possible);
      if (possible.length == 0) {
        throw refuse(test, found, reader);
      }
    }
    reader.position = start;
    return keeping.length > 0 ? keeping : possible;
  }

  private static WireOutcome outcomeOf(WireTest test, WireToken found, WireReader reader) {
    Map<Object, WireOutcome> outcomes = test.outcomes();
    // A number may be written in 64 bits, too.
    WireRow row =
        found.row() == WireRow.BIGINT && !outcomes.containsKey(WireRow.BIGINT)
            ? WireRow.NUMBER
            : found.row();
    WireOutcome ofRow = outcomes.getOrDefault(row, new WireOutcome(NONE, NONE));
    return row == WireRow.STRING || row == WireRow.NUMBER
        ? outcomes.getOrDefault(reader.literal(found), ofRow)
        : ofRow;
  }

  private static int[] among(int[] some, int[] others) {
    int[] both = new int[some.length];
    int count = 0;
    for (int variant : some) {
      if (Arrays.binarySearch(others, variant) >= 0) {
        both[count++] = variant;
      }
    }
    return count == both.length ? both : Arrays.copyOf(both, count);
  }

  private static WireTrail.WireRefusal refuse(WireTest test, WireToken found, WireReader reader) {
    reader.enter();
    if (test.place() instanceof Integer index) {
      reader.atIndex(index);
    } else {
      reader.atKey(test.place());
    }
    return found.row() == WireRow.ABSENT
        ? reader.refuse("missing, expected " + test.expected())
        : reader.mismatch(test.expected(), found);
  }
}
