import com.example.SuiteClient;
import com.example.TypesClient;
import com.example.TypesClient.Address;
import com.example.TypesClient.Person;
import com.example.TypesClient.ShapeCircle;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Cases that are written as a user would. Each method whose name begins with "test" is one. */
final class OwnCases {
  private final TypesClient types = new TypesClient();
  private final SuiteClient suite = new SuiteClient();

  static void run(String name) {
    OwnCases cases = new OwnCases();
    try {
      new Reflected(cases).call(name);
    } finally {
      cases.types.close();
      cases.suite.close();
    }
  }

  private static void expectEqual(Object found, Object expected) {
    if (!Objects.equals(found, expected)) {
      throw new AssertionError("expected " + expected + ", found " + found);
    }
  }

  /** The text of an error has its code and its message. */
  private static RuntimeException expectError(String code, String text, Runnable call) {
    try {
      call.run();
    } catch (RuntimeException error) {
      if (error.toString().contains("CellError: " + code) && error.toString().contains(text)) {
        return error;
      }
      throw new AssertionError("expected " + code + " with " + text + ", found " + error);
    }
    throw new AssertionError("expected " + code + " with " + text);
  }

  private void await(String key, SuiteClient.State state) {
    while (suite.state(key) != state) {
      Thread.yield();
    }
  }

  void testRecords() {
    var address = new Address("a", null).withCity("London");
    var ada =
        new Person(
                "Ada",
                Instant.parse("1815-12-10T01:02:03.004Z"),
                List.of(address, new Address("b", null, "")))
            .withContact(new TypesClient.PersonContact("ada@example.org", List.of()));
    expectEqual(types.person(ada), ada);
    expectEqual(types.laterAsync(ada).join().addresses().get(0).city(), "London");
    expectEqual(types.sum("kg", null, 1, 2), new TypesClient.SumResult("kg", 3));
    expectEqual(types.sum("g", 10.0, 1, 2).total(), 30.0);
    expectEqual(types.mirror(new TypesClient.Point(1, -2)).y(), 2.0);
    expectEqual(types.maybe(), null);
  }

  void testUnionsAndEnums() {
    expectEqual(
        types.shape(new ShapeCircle(2)) instanceof ShapeCircle circle && circle.radius() == 2,
        true);
    var document = new TypesClient.JsonList(Arrays.asList(new TypesClient.JsonNumber(1), null));
    expectEqual(types.json(document), document);
    expectEqual(types.direction(TypesClient.Direction.NORTH).value(), "north");
    expectEqual(types.level(TypesClient.Level.N5).value(), 5);
  }

  void testAbsentNullOrThere() {
    for (var maybe :
        List.of(TypesClient.Maybe.absent(), TypesClient.Maybe.of(null), TypesClient.Maybe.of(1))) {
      expectEqual(
          Stream.of(maybe.isAbsent(), maybe.isNull(), maybe.value() != null)
              .filter(is -> is)
              .count(),
          1L);
    }
  }

  void testObjectTakesJavasOwnValues() {
    Object sent =
        List.of(
            1,
            new int[] {2},
            Set.of("a"),
            Long.MAX_VALUE,
            new ShapeCircle(1),
            TypesClient.Direction.EAST);
    expectEqual(
        types.anything(sent),
        List.of(
            1.0,
            List.of(2.0),
            List.of("a"),
            BigInteger.valueOf(Long.MAX_VALUE),
            Map.of("kind", "circle", "radius", 1.0),
            "east"));
  }

  void testValuesThatDoNotFit() {
    // A closed client shows that nothing is sent.
    types.close();
    List<Object> cycle = new ArrayList<>();
    cycle.add(cycle);
    var person =
        new Person("", Instant.EPOCH, List.of(new Address("", null), new Address(null, null)));
    Map<String, Runnable> misfits =
        Map.of(
            "args[0].addresses[1].street: expected string, found null", () -> types.person(person),
            "args[0][1]: expected Unicode text",
                () -> types.listAsync(List.of("\ud83e\udd91", "a\ud83e")).join(),
            "args[0]: expected Unicode text", () -> types.text("\udd91\ud83e"),
            "args[0]: expected u8", () -> types.countdown(256),
            "args[0].a: expected u32", () -> types.dictionary(Map.of("a", -1L)),
            "args[0]: expected a bigint of at most 64",
                () -> types.huge(BigInteger.ONE.shiftLeft(64)),
            "args[0]: expected a date", () -> types.moment(Instant.MAX),
            "args[0].f: expected a value that can be sent", () -> types.anything(Map.of("f", this)),
            "at most 128 levels", () -> types.anything(cycle),
            "args[0]: expected each key once",
                () -> types.attributes(new TypesClient.Attributes("", Map.of("id", ""))));
    misfits.forEach((text, call) -> expectError("INVALID_ARGUMENT", text, call));
  }

  void testErrorsHaveTheCallersStack() {
    var error =
        (SuiteClient.CellError) expectError("NOT_FOUND", "gone", () -> suite.fail("gone", 7));
    expectEqual(
        List.of(error.code(), error.retryable(), error.data()),
        List.of(SuiteClient.CellError.Code.NOT_FOUND, false, 7.0));
    expectEqual(
        Arrays.toString(error.getStackTrace()).contains("testErrorsHaveTheCallersStack"), true);
    expectError("DEADLINE_EXCEEDED", "", () -> suite.withTimeout(Duration.ZERO).hang("java late"));
  }

  void testAnInterruptEndsOneCallAlone() {
    var other = suite.hangAsync("java other");
    await("java other", SuiteClient.State.RUNNING);
    Thread caller = Thread.currentThread();
    CompletableFuture.runAsync(() -> {
      await("java interrupted", SuiteClient.State.RUNNING);
      caller.interrupt();
    });
    expectError("CANCELLED", "interrupted", () -> suite.hang("java interrupted"));
    // This thread writes while it is still marked as interrupted.
    var sum = suite.addAsync(1, 2);
    expectEqual(Thread.interrupted(), true);
    expectEqual(sum.join(), 3.0);
    await("java interrupted", SuiteClient.State.STOPPED);
    expectEqual(
        List.of(other.isDone(), suite.state("java other")),
        List.of(false, SuiteClient.State.RUNNING));
  }

  void testACallbackMayWaitForAnotherCall() {
    var sums =
        IntStream.range(0, 20)
            .mapToObj(a -> suite.addAsync(a, 1).thenApply(b -> suite.add(b, 1)))
            .toList();
    expectEqual(sums.stream().mapToDouble(CompletableFuture::join).sum(), 230.0);
  }

  void testManyFuturesNeedFewThreads() {
    int before = Thread.activeCount();
    var sums = IntStream.range(0, 3000).mapToObj(a -> suite.addAsync(a, 1)).toList();
    expectEqual(sums.stream().mapToDouble(CompletableFuture::join).sum(), 4_501_500.0);
    expectEqual(
        Thread.activeCount() - before < 10 + Runtime.getRuntime().availableProcessors(), true);
  }

  void testBothStreamsTakeTurns() {
    var turns = Stream.generate(CompletableFuture<String>::new).limit(3).toList();
    turns.get(0).complete("a");
    List<String> words = new ArrayList<>();
    for (String word :
        suite.prefixed("+", turns.stream().map(CompletableFuture::join).iterator())) {
      words.add(word);
      turns.get(words.size() % 3).complete(word);
    }
    expectEqual(words, List.of("+a", "++a", "+++a"));
  }

  void testAStreamParameterThatFails() {
    var numbers = Stream.of("1", "x").map(Double::valueOf).iterator();
    var error = expectError("CANCELLED", "NumberFormatException", () -> suite.total(numbers));
    expectEqual(error.getCause() instanceof NumberFormatException, true);
    expectError(
        "INVALID_ARGUMENT",
        "item: expected number",
        () -> suite.total(Arrays.asList(1.0, null).iterator()));
    expectEqual(suite.total(List.of(1.0, 2.0).iterator()), 3.0);
  }

  void testLeavingAStreamCancelsIt() {
    try (var items = suite.endless("java closed").stream()) {
      expectEqual(items.limit(2).toList(), List.of(1, 1));
    }
    await("java closed", SuiteClient.State.STOPPED);
    expectEqual(suite.endless("java dropped").next(), 1);
    while (suite.state("java dropped") != SuiteClient.State.STOPPED) {
      System.gc();
    }
  }

  void testADroppedClientEndsAfterItsCalls() {
    Set<Thread> before = readers();
    var open = new SuiteClient().withTimeout(Duration.ofHours(1)).hangAsync("java unowned");
    await("java unowned", SuiteClient.State.RUNNING);
    System.gc();
    expectEqual(suite.state("java unowned"), SuiteClient.State.RUNNING);
    expectEqual(open.cancel(false), true);
    open = null;
    suite.close();
    while (!before.containsAll(readers())) {
      System.gc();
    }
  }

  /** Each connection has one such thread. */
  private static Set<Thread> readers() {
    var stacks = Thread.getAllStackTraces();
    stacks.values().removeIf(stack -> !Arrays.toString(stack).contains("CellConnection.read"));
    return stacks.keySet();
  }

  void testCloseEndsOpenCalls() {
    var open = suite.hangAsync("java open");
    await("java open", SuiteClient.State.RUNNING);
    suite.close();
    expectError("CANCELLED", "closed", open::join);
  }
}
