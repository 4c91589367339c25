import java.util.Arrays;
import java.util.regex.Pattern;

/** The place in a value that a reader or a writer is at. */
abstract class WireTrail {
  /** How many lists and maps may stand inside each other. */
  private static final int NESTING_MAX = 128;

  private static final Pattern PLAIN_NAME = Pattern.compile("[A-Za-z_$][A-Za-z0-9_$]{0,39}");

  /**
   * Says what is wrong at one place. One variant of a union refuses what the next one takes, so it
   * has no stack.
   */
  static final class WireRefusal extends RuntimeException {
    private static final long serialVersionUID = 1;

    WireRefusal(String message) {
      super(message, null, false, false);
    }

    CellError toError() {
      return new CellError(CellError.Code.INVALID_ARGUMENT, getMessage());
    }
  }

  /** The sender or the receiver; null for a message of the protocol itself. */
  String service;

  int depth;
  private final String root;
  private final int depthMax;

  /** For each level the index of an element; or -1, and the key of an entry or null. */
  private int[] indexes = new int[4];

  private Object[] keys = new Object[4];

  /** Free levels do not count towards the limit: the list of the arguments. */
  WireTrail(String root, int freeLevels) {
    this.root = root;
    depthMax = NESTING_MAX + freeLevels;
  }

  /** Begins a list or a map. */
  final void enter() {
    if (depth == depthMax) {
      throw new WireRefusal(root + ": expected at most " + NESTING_MAX + " levels, found more");
    }
    if (depth == keys.length) {
      indexes = Arrays.copyOf(indexes, 2 * depth);
      keys = Arrays.copyOf(keys, 2 * depth);
    }
    depth++;
    atKey(null);
  }

  final void leave() {
    depth--;
  }

  final void atIndex(int index) {
    indexes[depth - 1] = index;
  }

  /** Moves to the entry of a map; null moves to the map itself. */
  final void atKey(Object key) {
    indexes[depth - 1] = -1;
    keys[depth - 1] = key;
  }

  final WireRefusal refuse(String problem) {
    StringBuilder place = new StringBuilder(root);
    for (int level = 0; level < depth; level++) {
      if (indexes[level] >= 0) {
        place.append('[').append(indexes[level]).append(']');
      } else if (keys[level] instanceof String name) {
        place.append(PLAIN_NAME.matcher(name).matches() ? "." + name : "[" + shown(name) + "]");
      } else if (keys[level] != null) {
        place.append(".get(").append(shortened(keys[level].toString())).append(')');
      }
    }
    return new WireRefusal(place + ": " + problem);
  }

  /** Refuses the one key that no JavaScript object may have. */
  final void checkName(Object key) {
    if ("__proto__".equals(key)) {
      atKey(null);
      throw refuse("expected no key \"__proto__\", which would set a prototype");
    }
  }

  final WireRefusal refuseRepeated(Object key) {
    atKey(null);
    return refuse("expected each key once, found " + shown(String.valueOf(key)) + " again");
  }

  /** Quotes and shortens a text for a message. */
  static String shown(String text) {
    return '"'
        + shortened(text).replaceAll("[\"\\\\]", "\\\\$0").replaceAll("[\\p{Cc}\\p{Cs}]", "?")
        + '"';
  }

  private static String shortened(String text) {
    return text.length() <= 40 ? text : text.substring(0, 40) + "...";
  }
}
