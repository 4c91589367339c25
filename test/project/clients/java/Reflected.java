import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;

/** An object of a client's class. Each client has its own runtime, most of which is private. */
record Reflected(Object value) {
  /** Calls a method that has this name and as many parameters. */
  Reflected call(String name, Object... arguments) {
    for (Method method : value.getClass().getDeclaredMethods()) {
      if (method.getName().equals(name)
          && method.getParameterCount() == arguments.length
          && !method.isBridge()) {
        try {
          method.setAccessible(true);
          return new Reflected(method.invoke(value, arguments));
        } catch (InvocationTargetException thrown) {
          throw thrown.getCause() instanceof RuntimeException error
              ? error
              : new IllegalStateException(thrown.getCause());
        } catch (IllegalAccessException denied) {
          throw new IllegalStateException(denied);
        }
      }
    }
    throw new IllegalArgumentException("no method " + name);
  }

  /** Returns the static fields of a class that is nested in another. */
  static Map<String, Reflected> fieldsOf(Class<?> outer, String nested)
      throws ReflectiveOperationException {
    Map<String, Reflected> fields = new HashMap<>();
    for (var field : Class.forName(outer.getName() + "$" + nested).getDeclaredFields()) {
      field.setAccessible(true);
      fields.put(field.getName(), new Reflected(field.get(null)));
    }
    return fields;
  }

  /** Reads hex with this codec. */
  Object unhex(String hex, String place) {
    return call("unpack", HexFormat.of().parseHex(hex), place).value();
  }

  /** Writes a value with this codec, as a string of JSON. */
  String hex(Object written) {
    return '"' + HexFormat.of().formatHex((byte[]) call("pack", written, "result").value()) + '"';
  }
}
