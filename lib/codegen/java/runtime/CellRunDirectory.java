import java.io.IOException;
import java.net.ConnectException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The folder of the sockets, once it is certain that nobody else can have put one there. */
final class CellRunDirectory {
  /** What the address of a Unix socket holds on every system. */
  private static final int SOCKET_PATH_BYTES_MAX = 100;

  final Path path;

  /** Without a home it is the one that the environment names. */
  CellRunDirectory(Path home) throws IOException {
    path = (home == null ? defaultHome() : home).resolve("run").toAbsolutePath();
    Map<String, Object> status;
    try {
      status = Files.readAttributes(path, "unix:uid,mode,isDirectory");
    } catch (NoSuchFileException missing) {
      throw missing;
    } catch (FileSystemException denied) {
      throw new CellError(CellError.Code.PERMISSION_DENIED, "cannot enter " + denied.getMessage())
          .causedBy(denied);
    }
    int mode = (int) status.get("mode") & 0777;
    if (!(boolean) status.get("isDirectory")
        || !isOurs((int) status.get("uid"))
        || (mode & 0077) != 0) {
      throw new CellError(
          CellError.Code.PERMISSION_DENIED,
          "expected %s to be a directory of this user with mode 0700, found user %s and mode %04o"
              .formatted(path, status.get("uid"), mode));
    }
  }

  private static Path defaultHome() {
    String given = System.getenv().getOrDefault("CELL_HOME", "");
    String own = System.getenv().getOrDefault("HOME", "");
    return given.isEmpty()
        ? Path.of(own.isEmpty() ? System.getProperty("user.home") : own, ".cell")
        : Path.of(given);
  }

  /**
   * Java cannot ask for the effective user. Linux shows it in a file; elsewhere the user's name has
   * to do.
   */
  private boolean isOurs(int owner) throws IOException {
    Path status = Path.of("/proc/self/status");
    if (!Files.exists(status)) {
      return Files.getOwner(path).getName().equals(System.getProperty("user.name"));
    }
    Matcher users =
        Pattern.compile("(?m)^Uid:\\s+\\d+\\s+(\\d+)")
            .matcher(Files.readString(status, StandardCharsets.ISO_8859_1));
    return users.find() && Integer.parseUnsignedInt(users.group(1)) == owner;
  }

  /** Connects to a socket in the folder. Returns null if nobody listens there. */
  SocketChannel connect(String file) throws IOException {
    Path socket = path.resolve(file);
    try {
      boolean isShort =
          socket.toString().getBytes(StandardCharsets.UTF_8).length <= SOCKET_PATH_BYTES_MAX;
      return isShort ? open(socket) : openThroughLink(socket);
    } catch (IOException failure) {
      if (failure instanceof ConnectException || !Files.exists(socket)) {
        return null;
      }
      throw failure;
    }
  }

  private static SocketChannel openThroughLink(Path socket) throws IOException {
    Path folder = Files.createTempDirectory(Path.of("/tmp"), "cell");
    Path link = folder.resolve("socket");
    try {
      return open(Files.createSymbolicLink(link, socket));
    } finally {
      Files.deleteIfExists(link);
      Files.delete(folder);
    }
  }

  private static SocketChannel open(Path socket) throws IOException {
    SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
    channel.configureBlocking(false);
    return channel;
  }
}
