import com.example.SuiteClient;
import com.example.TypesClient;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The Java program of the suite. ../README.md has its commands. */
public final class Program {
  private static final Pattern ENTRY = Pattern.compile("\"(\\w+)\":\"?((?<=\")[^\"]*|\\d+)");

  private Reflected client;
  private Object stream;
  private Reflected itemCodec;
  private CompletableFuture<Void> started;
  private final AtomicBoolean isLoaded = new AtomicBoolean();
  private List<CompletableFuture<Long>> loads;

  public static void main(String[] arguments) throws Exception {
    Program program = new Program();
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
    for (String line; (line = input.readLine()) != null; ) {
      Map<String, String> command = new HashMap<>();
      ENTRY.matcher(line).results().forEach(entry -> command.put(entry.group(1), entry.group(2)));
      try {
        System.out.println("{\"ok\":" + program.perform(command) + "}");
      } catch (RuntimeException | AssertionError failure) {
        System.out.println(
            "{\"error\":{"
                + describe(failure instanceof CompletionException ? failure.getCause() : failure)
                + "}}");
      }
    }
  }

  /** Takes the CellError of any of the clients. */
  private static String describe(Throwable failure) throws ReflectiveOperationException {
    if (!failure.getClass().getSimpleName().equals("CellError")) {
      String message = failure + " at " + Arrays.toString(failure.getStackTrace());
      return "\"code\":\"UNKNOWN\",\"retryable\":false,\"message\":" + json(message);
    }
    Reflected error = new Reflected(failure);
    Object data = error.call("data").value();
    return "\"code\":\"%s\",\"retryable\":%s,\"message\":%s%s"
        .formatted(
            error.call("code").value(),
            error.call("retryable").value(),
            json(failure.getMessage()),
            data == null
                ? ""
                : ",\"data\":"
                    + Reflected.fieldsOf(SuiteClient.class, "WireUnknown").get("CODEC").hex(data));
  }

  private static String json(String text) {
    return text.chars()
        .mapToObj(unit -> "\\u" + HexFormat.of().toHexDigits((char) unit))
        .collect(Collectors.joining("", "\"", "\""));
  }

  private Object perform(Map<String, String> command) throws ReflectiveOperationException {
    switch (command.get("do")) {
      case "open" -> open(command);
      case "connect", "close" -> client.call(command.get("do"));
      case "call" -> {
        TypedCall call = new TypedCall(client.value().getClass(), command.get("method"));
        return call.result.hex(call.invoke(client, command));
      }
      case "stream" -> {
        leave();
        TypedCall call = new TypedCall(client.value().getClass(), command.get("method"));
        stream = call.invoke(client, command);
        itemCodec = call.result;
      }
      case "take" -> {
        return take(Integer.parseInt(command.get("count")));
      }
      case "leave" -> leave();
      case "start" -> started = ((SuiteClient) client.value()).hangAsync(command.get("key"));
      case "cancel" -> started.cancel(true);
      case "load" -> load(Integer.parseInt(command.get("threads")));
      case "unload" -> {
        isLoaded.set(false);
        return loads.stream().mapToLong(CompletableFuture::join).sum();
      }
      case "own" -> OwnCases.run(command.get("name"));
      default -> throw new IllegalArgumentException("unknown command " + command);
    }
    return true;
  }

  private void open(Map<String, String> command) {
    if (client != null) {
      client.call("close");
    }
    Path home = command.containsKey("home") ? Path.of(command.get("home")) : null;
    String service = command.get("service");
    client =
        new Reflected(
            switch (command.get("client")) {
              case "types" -> new TypesClient(new TypesClient.CellOptions(home, service));
              case "suite" ->
                  new SuiteClient(
                      new SuiteClient.CellOptions().withHome(home).withService(service));
              case "vectors" -> new VectorsClient(new VectorsClient.CellOptions(home, service));
              default -> new NamesClient(new NamesClient.CellOptions(home, service));
            });
  }

  private List<String> take(int count) {
    List<String> items = new ArrayList<>();
    for (Iterator<?> source = (Iterator<?>) stream; items.size() < count && source.hasNext(); ) {
      items.add(itemCodec.hex(source.next()));
    }
    return items;
  }

  private void leave() {
    if (stream != null) {
      new Reflected(stream).call("close");
      stream = null;
    }
  }

  private void load(int threads) {
    SuiteClient suite = (SuiteClient) client.value();
    isLoaded.set(true);
    loads =
        IntStream.range(0, threads)
            .mapToObj(thread ->
                CompletableFuture.supplyAsync(
                    () -> addWhileLoaded(suite, thread), task -> new Thread(task).start()))
            .toList();
  }

  private long addWhileLoaded(SuiteClient suite, int thread) {
    long calls = 0;
    do {
      double sum = suite.add(thread, calls);
      if (sum != thread + calls++) {
        throw new AssertionError("a wrong sum: " + sum);
      }
    } while (isLoaded.get());
    return calls;
  }
}
