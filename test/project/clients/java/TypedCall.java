import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** A call of a client's public method, with arguments of its own types. */
final class TypedCall {
  /** The codec of the result. */
  final Reflected result;

  private final Class<?> client;
  private final String name;
  private final List<?> params;

  TypedCall(Class<?> client, String wireName) throws ReflectiveOperationException {
    var found =
        Reflected.fieldsOf(client, "WireMethods").entrySet().stream()
            .filter(field -> !field.getKey().equals("TYPES"))
            .filter(field -> field.getValue().call("method").call("name").value().equals(wireName))
            .findAny()
            .orElseThrow();
    this.client = client;
    name = found.getKey();
    params = (List<?>) found.getValue().call("params").value();
    result = found.getValue().call("result");
  }

  Object invoke(Reflected target, Map<String, String> command) throws ReflectiveOperationException {
    List<String> given = partsOf(command.get("args"));
    Object[] arguments = new Object[params.size()];
    for (int index = 0; index < arguments.length; index++) {
      Reflected param = new Reflected(params.get(index));
      Reflected codec = param.call("codec");
      String form = param.call("form").value().toString();
      if (form.equals("STREAM")) {
        int repeat = Integer.parseInt(command.getOrDefault("repeat", "1"));
        List<String> items = partsOf(command.get("items"));
        arguments[index] =
            IntStream.range(0, repeat * items.size())
                .mapToObj(at -> codec.unhex(items.get(at % items.size()), "item"))
                .iterator();
      } else if (form.equals("REST")) {
        arguments[index] = rest(codec, given, index);
      } else if (index < given.size() && !given.get(index).equals("-")) {
        Object value = codec.unhex(given.get(index), "args[" + index + "]");
        arguments[index] = form.equals("MAYBE") ? maybeOf(value) : value;
      }
    }
    if (command.containsKey("timeoutMs")) {
      target =
          target.call("withTimeout", Duration.ofMillis(Long.parseLong(command.get("timeoutMs"))));
    }
    return target.call(name, arguments).value();
  }

  private Object maybeOf(Object value) throws ReflectiveOperationException {
    return Class.forName(client.getName() + "$Maybe")
        .getMethod("of", Object.class)
        .invoke(null, value);
  }

  private Object rest(Reflected codec, List<String> given, int first) {
    Method method =
        Arrays.stream(client.getMethods())
            .filter(each -> each.getName().equals(name))
            .findAny()
            .orElseThrow();
    Object rest =
        Array.newInstance(
            method.getParameterTypes()[first].componentType(), Math.max(0, given.size() - first));
    for (int index = first; index < given.size(); index++) {
      Array.set(rest, index - first, codec.unhex(given.get(index), "args[" + index + "]"));
    }
    return rest;
  }

  private static List<String> partsOf(String list) {
    return list == null || list.isEmpty() ? List.of() : List.of(list.split(","));
  }
}
