import java.nio.file.Path;

/**
 * Where a client looks for its service.
 *
 * @param home the directory instead of {@code $CELL_HOME} or {@code ~/.cell}; null for those
 * @param service the name under which the service runs; null for the one in its schema
 */
public record CellOptions(Path home, String service) {
  /** Makes the options of a client that is given none. */
  public CellOptions() {
    this(null, null);
  }

  /** Returns these options with another home. */
  public CellOptions withHome(Path home) {
    return new CellOptions(home, service);
  }

  /** Returns these options with another name of the service. */
  public CellOptions withService(String service) {
    return new CellOptions(home, service);
  }
}
