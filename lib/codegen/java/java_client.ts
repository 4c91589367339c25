import { indented, type Lines, type Model, type Operation, type Parameter } from "../model/mod.ts";
import type { JavaNames } from "./java_names.ts";
import { describeSlot } from "./java_records.ts";
import { type SlotSpelling, spell, spellSlot } from "./java_type_expressions.ts";
import { block, byteArray, javadoc, parenthesized, quoted, spaced } from "./java_syntax.ts";

/** The fields, constructors and methods of the client's class. */
export function clientMembers(model: Model, names: JavaNames): Lines[] {
  const { client } = names;
  return [
    `/** The fingerprint of the schema that this file was made from. */
public static final String SPECIES = "${model.species}";

private final CellChannel channel;
private final Duration timeout;

/** Makes a client, which connects at its first call. */
public ${client}() {
  this(new CellOptions());
}

/** Makes a client that looks for its service elsewhere. */
public ${client}(CellOptions options) {
  this(new CellChannel(options, ${quoted(model.calledName)}, SPECIES, ${
      quoted(model.positions)
    }, WireMethods.TYPES), null);
}

private ${client}(CellChannel channel, Duration timeout) {
  this.channel = channel;
  this.timeout = timeout;
}

/**
 * Returns a client whose calls fail with {@code DEADLINE_EXCEEDED} after this time; null for no
 * limit of its own. Both clients share the connection, and closing one closes both.
 */
public ${client} withTimeout(Duration timeout) {
  return new ${client}(channel, timeout);
}

/** Connects now, so that the first call need not. */
public void connect() {
  channel.connect(timeout);
}

/** Ends the client. Open calls and later ones fail with {@code CANCELLED}. */
@Override
public void close() {
  channel.close();
}`,
    ...model.methods.flatMap((method) => clientMethods(method, names)),
  ];
}

function spellParameter(param: Parameter, names: JavaNames): SlotSpelling {
  if (param.form === "single") return spellSlot(param, names);
  const { type, boxed, codec } = spell(param.shape, names);
  const field = `WireField.${param.form}(${codec})`;
  return { type: param.form === "rest" ? `${type}...` : `Iterator<? extends ${boxed}>`, field };
}

/** The blocking and the asynchronous form of a method, each also without its optional parameters. */
function clientMethods(method: Operation, names: JavaNames): Lines[] {
  const identifiers = names.parameters(method);
  const params = method.params.map((param, index) => ({
    ...spellParameter(param, names),
    name: identifiers[index]!,
    lines: describeSlot(param),
  }));
  const required = params.slice(0, params.findLastIndex(({ absent }) => absent === undefined) + 1);
  const { type, boxed } = spell(method.result, names);
  const name = names.of(method);
  const summary = method.doc.lines.length > 0 ? method.doc.lines : [`Calls the method ${method.name}.`];
  const form = (returned: string, identifier: string, runtime: string, lines: readonly string[]): Lines[] =>
    (required.length < params.length ? [params, required] : [params]).map((taken) => {
      const values = params.map((param, index) => index < taken.length ? param.name : param.absent);
      const call = `this.channel.${runtime}(WireMethods.${name}, this.timeout, new Object[] {${values.join(", ")}});`;
      return [
        javadoc({ ...method.doc, lines }, taken),
        /<.*\.\.\.$/.test(taken.at(-1)?.type ?? "") && ["@SafeVarargs", '@SuppressWarnings("varargs")'],
        block(
          `public ${taken.at(-1)?.type.endsWith("...") ? "final " : ""}${returned} ${identifier}` +
            parenthesized(taken.map(({ type, name }) => `${type} ${name}`)),
          returned === "void" ? call : `return ${call}`,
        ),
      ];
    });
  if (method.isResultStream) return form(`CellStream<${boxed}>`, name, "stream", summary);
  const asyncSummary = [`As \`${name}\`, without waiting. Cancelling the future cancels the call.`];
  return [
    ...form(method.result.kind === "nil" ? "void" : type, name, "call", summary),
    ...form(`CompletableFuture<${boxed}>`, names.asyncOf(method)!, "callAsync", asyncSummary),
  ];
}

/** Generates the class that describes the methods to the runtime. */
export function methodTable(model: Model, names: JavaNames): Lines {
  const signatureOf = (method: Operation): Lines => {
    const { boxed, codec } = spell(method.result, names);
    const facts = [quoted(method.name), method.index, `0x${method.gene}L`, method.isIdempotent, method.isResultStream];
    const parts = [
      `new CellMethod${parenthesized([facts.join(", "), byteArray(method.negotiationHead)])}`,
      codec,
      `List.of${parenthesized(method.params.map((param) => spellParameter(param, names).field))}`,
    ];
    return `static final CellSignature<${boxed}> ${names.of(method)} = new CellSignature<>${parenthesized(parts)};`;
  };
  return block(
    "private static final class WireMethods",
    spaced(
      ["static final byte[] TYPES =", indented("    ", `${byteArray(model.negotiationTail)};`)],
      ...model.methods.map(signatureOf),
    ),
  );
}
