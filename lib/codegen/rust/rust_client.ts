import { indented, type Lines, lines, type Model, type Operation, type Parameter, type Shape } from "../model/mod.ts";
import { block, byteString, documented, quoted } from "./rust_syntax.ts";
import { isCopied, type RustTypes } from "./rust_types.ts";

/** The client's own methods. */
const TAKEN_METHODS = ["new", "with_options", "with_timeout", "connect", "close", "clone", "default"];

const OWN_METHODS = `/// A client of the service in \`$CELL_HOME\`. It connects at its first call.
pub fn new() -> Self {
    Self::with_options(ClientOptions::default())
}

/// A client with another home, name of the service, or timeout.
pub fn with_options(options: ClientOptions) -> Self {
    Self { client: rt::Client::new(&SERVICE, options) }
}

/// A client on the same connection whose calls each have this time.
pub fn with_timeout(&self, timeout: Duration) -> Self {
    Self { client: self.client.with_timeout(timeout) }
}

/// Connects now instead of at the first call.
pub fn connect(&self) -> Call<()> {
    self.client.connect()
}

/// Ends the connection of this client and its clones. Their calls, later ones too, fail with \`Cancelled\`.
/// Without this the connection ends when the last client, call and stream is dropped.
pub fn close(&self) {
    self.client.close();
}`;

/** The names of the methods in Rust, by their index. */
export function rustMethodNames(model: Model, types: RustTypes): string[] {
  return types.snakeNames(model.methods, TAKEN_METHODS);
}

/** The client and its methods. */
export function clientCode(model: Model, types: RustTypes): string {
  const { clientName } = types;
  const names = rustMethodNames(model, types);
  const about = `A client of the service \`${model.name}\`. Its clones share one connection, and so may threads.`;
  return lines(
    documented({ ...model.doc, lines: [about, ...model.doc.lines.length > 0 ? ["", ...model.doc.lines] : []] }),
    "#[derive(Clone, Debug)]",
    block(`pub struct ${clientName}`, "client: rt::Client,"),
    "",
    block(`impl ${clientName}`, [
      OWN_METHODS,
      model.methods.map((method) => ["", methodCode(method, names[method.index]!, types)]),
    ]),
    "",
    block(`impl Default for ${clientName}`, block("fn default() -> Self", "Self::new()")),
  );
}

function methodCode(method: Operation, name: string, types: RustTypes): Lines {
  const { params, doc, result } = method;
  const names = types.snakeNames(params, types.constructors);
  const declared = params.map((param, index) => `, ${names[index]}: ${parameterType(param, types)}`).join("");
  const described = params.flatMap(({ doc }, index) =>
    doc.lines.length === 0 ? [] : [`* \`${names[index]}\`: ${doc.lines.join(" ")}`]
  );
  const stream = params.findIndex(({ form }) => form === "stream");
  const items = stream < 0 ? "" : `.with_items::<${types.codec(params[stream]!.shape)}>(${names[stream]})`;
  const [answer, verb] = method.isResultStream ? ["Stream", "stream"] : ["Call", "call"];
  const separator = doc.lines.length > 0 && described.length > 0 ? [""] : [];
  return [
    documented({ ...doc, lines: [...doc.lines, ...separator, ...described] }),
    block(
      `pub fn ${name}(&self${declared}) -> ${answer}<${types.type(result)}>`,
      block(
        `self.client.${verb}::<${types.codec(result)}>(&METHODS[${method.index}], self.client.arguments(|_args|`,
        [params.map((param, index) => `_args.${argumentCode(param, names[index]!, types)}?;`), "Ok(())"],
        `})${items})`,
      ),
    ),
  ];
}

/** Returns the type with which a method takes a value: borrowed, unless it is `Copy`. */
function borrowed(shape: Shape, types: RustTypes): string {
  if (shape.kind === "nullable") return `Option<${borrowed(shape.of, types)}>`;
  const type = types.type(shape);
  return isCopied(shape) ? type : `&${type === "String" ? "str" : type.replace(/^Vec<(.*)>$/, "[$1]")}`;
}

function parameterType({ shape, form, isOptional }: Parameter, types: RustTypes): string {
  if (form === "rest") return `&[${types.type(shape)}]`;
  if (form === "stream") return `impl IntoIterator<Item = ${types.type(shape)}> + Send + 'static`;
  return isOptional ? `Option<${borrowed(shape, types)}>` : borrowed(shape, types);
}

/** Returns the Rust call that encodes one argument, a method of the runtime's `Elements`. */
function argumentCode({ shape, form, isOptional }: Parameter, name: string, types: RustTypes): string {
  if (form === "stream") return "optional::<()>(None)";
  if (form === "rest") return `rest::<${types.codec(shape)}>(${name})`;
  const inner = shape.kind === "nullable" ? shape.of : shape;
  const options = [isOptional && "optional", inner !== shape && "nullable"].filter((word) => word !== false);
  const references = [`&${name}`, `${name}.as_ref()`, `${name}.as_ref().map(Option::as_ref)`];
  return `${options.join("_") || "put"}::<${types.codec(inner)}>(${
    isCopied(inner) ? references[options.length] : name
  })`;
}

/** Generates the tables that describe the service and its methods to the runtime. */
export function serviceTables({ calledName, species, positions, methods, negotiationTail }: Model): string {
  const rows = methods.map((method) =>
    block("rt::Method", [
      `name: ${quoted(method.name)},`,
      `index: ${method.index},`,
      `gene: 0x${method.gene},`,
      `is_idempotent: ${method.isIdempotent},`,
      `has_result_stream: ${method.isResultStream},`,
      `signature: ${byteString(method.negotiationHead)},`,
    ], "},")
  );
  return lines(
    block("static SERVICE: rt::Service = rt::Service", [
      `name: ${quoted(calledName)},`,
      `species: ${quoted(species)},`,
      `positions: ${quoted(positions)},`,
      `types: ${byteString(negotiationTail)},`,
    ], "};"),
    "",
    `static METHODS: [rt::Method; ${methods.length}] = [`,
    indented("    ", rows),
    "];",
  );
}
