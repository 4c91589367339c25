import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds an instance of a service: on this machine, else through the node agent. Its methods block,
 * without the lock.
 */
final class CellLocator {
  private static final String AGENT = "nucleus";
  private static final Pattern SERVICE_NAME =
      Pattern.compile("([a-z0-9][a-z0-9.:_-]*/)?[a-z]([a-z0-9-]{0,61}[a-z0-9])?");
  private static final Pattern HOLDER_FILE =
      Pattern.compile("(([a-z0-9-]+)(?:@[1-9][0-9]{0,3})?)\\.(?:sock|lock)");
  private static final int LOCK_FILE_BYTES_MAX = 4096;

  private static final CellMethod REACH =
      new CellMethod(
          "reach",
          0,
          0xc56d61dddb9039d4L,
          true,
          false,
          CellMethod.bytes(
              "\221\203\244name\245reach\246method\203\244gene\260c56d61dddb9039d4\246params\222",
              "\202\244name\247service\244type\201\244kind\246string",
              "\203\244name\247species\244type\201\244kind\246string\250optional\303",
              "\246result\201\244kind\246string\245types"));

  /** An instance, as its lock file describes it. */
  private record CellHolder(String name, long pid, boolean isOtherSpecies, long release) {
    boolean isAlive() {
      return pid > 0 && ProcessHandle.of(pid).isPresent();
    }
  }

  final String service;
  private final Object lock;
  private final Path home;
  private final String species;
  private final String positions;
  private final byte[] types;

  /** Without a home it is the one that the environment names. */
  CellLocator(
      Object lock, Path home, String service, String species, String positions, byte[] types) {
    this.lock = lock;
    this.home = home;
    this.service = service;
    this.species = species;
    this.positions = positions;
    this.types = types;
  }

  /** Connects to the best instance, and waits for its hello. */
  CellConnection dial() {
    if (!SERVICE_NAME.matcher(service).matches()) {
      throw new CellError(
          CellError.Code.INVALID_ARGUMENT,
          "expected the name of a service, found " + WireTrail.shown(service));
    }
    CellConnection connection;
    try {
      connection = find(new CellRunDirectory(home));
    } catch (NoSuchFileException missing) {
      throw notRunning();
    } catch (IOException failure) {
      throw new CellError(CellError.Code.UNAVAILABLE, "connecting to " + service + ": " + failure)
          .causedBy(failure);
    }
    try {
      connection.handshake.greet(species, positions);
      return connection;
    } catch (CellError error) {
      connection.end(null);
      throw error;
    }
  }

  private CellConnection find(CellRunDirectory run) throws IOException {
    // During a canary this link leads to the agent, whose bridge splits the calls.
    SocketChannel agent = service.contains("/") ? null : run.connect(service + ".canary");
    if (agent != null) {
      return throughAgent(run, agent);
    }
    List<CellHolder> holders = holders(run.path);
    for (CellHolder holder : holders) {
      SocketChannel channel = run.connect(holder.name() + ".sock");
      if (channel != null) {
        return new CellConnection(lock, service, types, channel);
      }
    }
    SocketChannel channel = service.equals(AGENT) ? null : run.connect(AGENT + ".sock");
    if (channel == null) {
      throw holders.stream().anyMatch(CellHolder::isAlive) ? notAccepting() : notRunning();
    }
    return throughAgent(run, channel);
  }

  private CellConnection throughAgent(CellRunDirectory run, SocketChannel agent)
      throws IOException {
    SocketChannel channel =
        run.connect(reach(new CellConnection(lock, AGENT, new byte[] {(byte) 0x80}, agent)));
    if (channel == null) {
      throw notAccepting();
    }
    return new CellConnection(lock, service, types, channel);
  }

  /**
   * Has the agent start the service, or open a way to another machine. Returns the name of a
   * socket.
   */
  private String reach(CellConnection agent) {
    try {
      CellCall call =
          CellCall.once(
              agent, REACH, WireUnknown.CODEC.pack(List.of(service, species), "args"), null);
      String path = call.decode(WireCodecs.STRING, call.next(), "result");
      return path.substring(path.lastIndexOf('/') + 1);
    } catch (CellError error) {
      synchronized (lock) {
        if (error.code() != CellError.Code.NOT_FOUND || agent.handshake.knows(REACH)) {
          throw error;
        }
      }
      throw new CellError(
          CellError.Code.FAILED_PRECONDITION,
          "reaching "
              + service
              + ": the node agent is older than this client. Update it with cell restart nucleus");
    } finally {
      agent.end(null);
    }
  }

  private CellError notAccepting() {
    return new CellError(
        CellError.Code.UNAVAILABLE,
        service + " does not accept connections: it is starting or stopping");
  }

  private CellError notRunning() {
    return new CellError(
        CellError.Code.NOT_FOUND,
        "no service named " + service + " is running here: start it with cell run FILE");
  }

  /**
   * Lists the instances: this client's species first, then the newest release, equal ones by
   * chance.
   */
  private List<CellHolder> holders(Path run) throws IOException {
    Set<String> names = new HashSet<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(run)) {
      for (Path file : files) {
        Matcher parts = HOLDER_FILE.matcher(file.getFileName().toString());
        if (parts.matches() && parts.group(2).equals(service)) {
          names.add(parts.group(1));
        }
      }
    }
    List<CellHolder> holders = new ArrayList<>();
    for (String name : names) {
      String line = firstLine(run.resolve(name + ".lock"));
      boolean isOtherSpecies =
          !Pattern.compile("\"species\"\\s*:\\s*\"" + species + "\"").matcher(line).find();
      holders.add(
          new CellHolder(name, numberIn(line, "pid"), isOtherSpecies, numberIn(line, "release")));
    }
    Collections.shuffle(holders);
    holders.sort(
        Comparator.comparing(CellHolder::isOtherSpecies)
            .thenComparingLong(holder -> -holder.release()));
    return holders;
  }

  /** A lock file that is missing or damaged says nothing. */
  private static String firstLine(Path file) {
    try (InputStream content = Files.newInputStream(file)) {
      return new String(content.readNBytes(LOCK_FILE_BYTES_MAX), StandardCharsets.UTF_8)
          .split("\n", 2)[0];
    } catch (IOException unreadable) {
      return "";
    }
  }

  private static long numberIn(String json, String key) {
    Matcher found = Pattern.compile("\"" + key + "\"\\s*:\\s*([0-9]{1,15})").matcher(json);
    return found.find() ? Long.parseLong(found.group(1)) : 0;
  }
}
