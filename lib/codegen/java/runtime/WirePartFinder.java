import java.util.HashMap;
import java.util.Map;

/**
 * Goes through a list or a map once, and no further than it must. The reader begins behind the
 * header.
 */
final class WirePartFinder {
  private final WireReader reader;
  private final int count;
  private final Map<String, WireToken> properties = new HashMap<>();
  private int passed;

  WirePartFinder(WireReader reader, int count) {
    this.reader = reader;
    this.count = count;
  }

  /**
   * Returns the beginning of a property, or of an element. Elements are asked for in ascending
   * order.
   */
  WireToken find(Object place) {
    return place instanceof Integer index ? element(index) : property((String) place);
  }

  private WireToken element(int index) {
    if (index >= count) {
      return WireToken.ABSENT;
    }
    for (; passed < index; passed++) {
      reader.skip();
    }
    return reader.peek();
  }

  private WireToken property(String name) {
    for (; passed < count && !properties.containsKey(name); passed++) {
      // The reader stands before the value of the last entry that was looked at.
      if (passed > 0) {
        reader.skip();
      }
      WireToken key = reader.peek();
      reader.skip();
      if (key.row() == WireRow.STRING) {
        properties.put(reader.text(key), reader.peek());
      }
    }
    return properties.getOrDefault(name, WireToken.ABSENT);
  }
}
