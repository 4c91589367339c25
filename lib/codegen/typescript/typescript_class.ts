import { jsonText } from "../../base/mod.ts";
import { comment, type Method, methodDocumentation, type Schema, type TypePrinter } from "../../schema/mod.ts";
import { lines } from "../model/mod.ts";
import { className, methodNames, parameterNames } from "./typescript_names.ts";

const INDENT = "  ";

/** The members of every client. */
const OWN_MEMBERS = `  readonly #remote: CellRemote;

  /** The first call connects. A client without calls in flight keeps no process alive. */
  constructor(options: ClientOptions = {}) {
    this.#remote = runtime.open(SCHEMA, options);
  }

  /** Connects now. Throws NOT_FOUND when nobody serves the service. */
  connect(): Promise<void> {
    return this.#remote.connect();
  }

  /** Cancels the calls in flight, and all later ones. */
  close(): Promise<void> {
    return this.#remote.close();
  }`;

/** The class whose methods are those of the service. */
export function clientClass(schema: Schema, printer: TypePrinter, warn: (message: string) => void): string {
  const identifiers = methodNames(schema, warn);
  return lines(
    `${comment([schema.doc || `Calls the service ${schema.name}.`], "")}export class ${className(schema)} {`,
    OWN_MEMBERS,
    Object.entries(schema.methods).map((
      [name, method],
    ) => ["", methodText(name, identifiers.get(name)!, method, printer)]),
    "}",
  );
}

function methodText(name: string, identifier: string, method: Method, printer: TypePrinter): string {
  const names = parameterNames(method.params.map((param) => param.name));
  const options = names.at(-1)!;
  const params = [...parameters(method, names, printer), `${options}?: CallOptions`];
  const args = method.params.map(({ rest }, index) => rest ? `...${names[index]}` : names[index]);
  const result = method.result.kind === "undefined" ? "void" : printer.type(method.result, INDENT);
  const [returned, how] = method.resultStream
    ? [`AsyncGenerator<${result}, void, void>`, "stream"]
    : [`Promise<${result}>`, "call"];
  return lines(
    `${comment(methodDocumentation(method), INDENT)}  ${identifier}(${params.join(", ")}): ${returned} {`,
    `    return this.#remote.${how}(${jsonText(name)}, [${args.join(", ")}], ${options});`,
    "  }",
  );
}

/** Returns a method's parameter list. The call options come last, so a rest parameter becomes an array. */
function parameters({ params }: Method, names: readonly string[], printer: TypePrinter): string[] {
  const lastRequired = params.findLastIndex(({ optional, rest }) => !optional && !rest);
  return params.map(({ type, optional, rest, stream }, index) => {
    if (rest) return `${names[index]}: ${printer.type({ kind: "array", items: type }, INDENT)} = []`;
    const text = stream ? `AsyncIterable<${printer.type(type, INDENT)}>` : printer.type(type, INDENT);
    if (index > lastRequired) return `${names[index]}?: ${text}`;
    return `${names[index]}: ${text}${optional ? " | undefined" : ""}`;
  });
}
