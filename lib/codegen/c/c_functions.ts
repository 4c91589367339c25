import type { Doc, Lines, Model, Operation, Parameter, Shape } from "../model/mod.ts";
import { block, bytesCode, declared, quoted } from "./c_syntax.ts";
import { arrayOf, type CTables } from "./c_descriptor_tables.ts";
import { type CTypes, isCopied, isUnit, listOf } from "./c_types.ts";

/** A function that the header declares and the implementation defines. */
export interface CFunction {
  readonly doc: Doc;
  readonly signature: string;
  readonly body: Lines;
  /** Code to emit before the function's declaration (`typedef`), and before its definition (`helper`). */
  readonly typedef?: string;
  readonly helper?: Lines;
}

/** How a function takes a parameter. */
export type Passing = "omitted" | "flag" | "value" | "pointer" | "source";

const NIL: Shape = { kind: "nil", id: -1, text: "null" };
const ERROR = "cell_error **error";

/** Returns how a parameter is passed in C, the shape of the passed value, and the runtime's flag for it. */
export function passingOf({ shape, form, isOptional }: Parameter): { passing: Passing; shape: Shape; flag: string } {
  if (form === "stream") return { passing: "source", shape: NIL, flag: "CELL__OPTIONAL" };
  if (form === "rest") return { passing: "value", shape: listOf(shape), flag: "CELL__REST" };
  if (isOptional || shape.kind === "nullable") {
    const of = !isOptional && shape.kind === "nullable" ? shape.of : shape;
    return {
      passing: isUnit(of) ? "flag" : "pointer",
      shape: of,
      flag: isOptional ? "CELL__OPTIONAL" : "CELL__NULLABLE",
    };
  }
  const isLarge = ["object", "tuple", "union", "unknown"].includes(shape.kind);
  return { passing: isUnit(shape) ? "omitted" : isLarge ? "pointer" : "value", shape, flag: "0" };
}

/** Returns the extra C names of a method with a streamed result: the stream type and its two functions. */
export function streamNames({ name, index }: Operation, types: CTypes): { type: string; next: string; close: string } {
  return {
    type: types.typeName(`stream ${index}`, `${name} stream`),
    next: types.functionName(`next ${index}`, `${name} next`),
    close: types.functionName(`close ${index}`, `${name} close`),
  };
}

/** The functions that every client has. */
export function clientFunctions({ prefix, clientName }: CTypes): CFunction[] {
  const own = (returns: string, name: string, params: string, args: string, ...about: string[]): CFunction => ({
    doc: { lines: about },
    signature: `${declared(returns, `${prefix}_client_${name}`)}(${params})`,
    body: `${returns === "void" ? "" : "return "}cell__client_${name}(${args});`,
  });
  const client = `${clientName} *client`;
  return [
    own(
      `${clientName} *`,
      "new",
      "const cell_options *options",
      `&${prefix}__service, options`,
      "A client, which connects at its first call. `options` may be NULL. Threads may share it. In a child process its",
      "calls fail, and freeing it does nothing. Without memory it is NULL, and calls with that fail.",
    ),
    own(
      `${clientName} *`,
      "with_timeout",
      `${client}, uint32_t timeout_ms`,
      "client, timeout_ms",
      "A further client on the same connection whose calls each have this time; 0 is no limit. Free it too.",
    ),
    own("cell_code", "connect", `${client}, ${ERROR}`, "client, error", "Connects now instead of at the first call."),
    own(
      "void",
      "cancel",
      client,
      "client",
      "Lets the calls of this client fail with CELL_CANCELLED, later ones too. Any thread may do so. Other clients on",
      "the same connection go on.",
    ),
    own("void", "close", client, "client", "Ends the connection, and cancels all clients on it. Any thread may do so."),
    own(
      "void",
      "free",
      client,
      "client",
      "Frees a client that no thread uses any more. The connection ends with its last client and stream.",
    ),
  ];
}

/** Returns the C functions of a method: one, or three if its result is a stream. */
export function methodFunctions(method: Operation, types: CTypes): CFunction[] {
  const { result } = method;
  const { declarations, statements, args, described, helper } = parametersOf(method, types);
  const doc = { ...method.doc, lines: [...method.doc.lines, ...described] };
  const name = types.functionName(method, method.name);
  const table = `&${types.prefix}__methods[${method.index}]`;
  const signature = (returns: string, ...last: string[]): string =>
    `${declared(returns, name)}(${[`${types.clientName} *client`, ...declarations, ...last].join(", ")})`;
  const place = (variable: string): string[] =>
    isUnit(result) ? [] : [`${types.type(result)} ${isCopied(result) ? "*" : "**"}${variable}`];
  const passed = (variable: string): string => isUnit(result) ? "nullptr" : variable;
  if (!method.isResultStream) {
    const call = `return cell__call_once(client, ${table}, ${args}, ${passed("result")}, error);`;
    return [{ doc, signature: signature("cell_code", ...place("result"), ERROR), body: [statements, call], helper }];
  }
  const { type, next, close } = streamNames(method, types);
  const stream = `${type} *stream`;
  return [{
    doc,
    typedef: `typedef struct ${type} ${type};`,
    signature: signature(`${type} *`),
    body: [statements, `return cell__stream_open(client, ${table}, ${args});`],
    helper,
  }, {
    doc: { lines: ["Waits for the next item. False at the end, and with an error."] },
    signature: `bool ${next}(${[stream, ...place("item"), ERROR].join(", ")})`,
    body: `return cell__stream_next(stream, ${table}, ${passed("item")}, error);`,
  }, {
    doc: { lines: ["Frees the stream, and cancels its call if that is not over."] },
    signature: `void ${close}(${stream})`,
    body: "cell__stream_close(stream);",
  }];
}

function parametersOf({ params, index: methodIndex }: Operation, types: CTypes) {
  const source = params.find(({ form }) => form === "stream");
  const names = types.localNames(params, ["client", "result", "error", ...source ? ["context"] : []]);
  const parts = params.map((param, index): [declaration: string | undefined, pointer: string] => {
    const name = names[index]!;
    const { passing, shape } = passingOf(param);
    switch (passing) {
      case "omitted":
        return [undefined, '""'];
      case "flag":
        return [`bool ${name}`, `${name} ? "" : nullptr`];
      case "value":
        return [`${types.type(shape)} ${name}`, `&${name}`];
      case "pointer":
        return [`const ${types.type(shape)} *${name}`, name];
      case "source":
        return [`cell_next (*${name})(void *context, ${types.type(param.shape)} *item), void *context`, "nullptr"];
    }
  });
  const caller = `${types.prefix}__next_${methodIndex}`;
  return {
    declarations: parts.flatMap(([declaration]) => declaration ?? []),
    statements: [
      params.length > 0 && `const void *cell__args[] = {${parts.map(([, pointer]) => pointer).join(", ")}};`,
      source && `cell__source cell__from = {${caller}, (void (*)(void))${names[params.indexOf(source)]}, context};`,
    ],
    args: `${params.length > 0 ? "cell__args" : "nullptr"}, ${source ? "&cell__from" : "nullptr"}`,
    described: params.flatMap((param, index) => {
      const about = [...param.doc.lines, ...absenceOf(param)];
      return about.length > 0 && parts[index]![0] !== undefined ? [`@param ${names[index]} ${about.join(" ")}`] : [];
    }),
    helper: source && block(
      `static cell_next ${caller}(void (*next)(void), void *context, void *item)`,
      `return ((cell_next (*)(void *, ${types.type(source.shape)} *))next)(context, item);`,
    ),
  };
}

/** Returns doc lines on how a caller omits an argument or passes null. */
function absenceOf(param: Parameter): string[] {
  if (param.form !== "single" || !(param.isOptional || param.shape.kind === "nullable")) return [];
  const none = passingOf(param).passing === "flag" ? "false" : "NULL";
  return [`(${none} ${param.isOptional ? "leaves it out" : "is null"})`];
}

/** The tables that describe the service and its methods to the runtime. */
export function serviceTables(model: Model, { prefix }: CTypes, tables: CTables): Lines {
  const rows = model.methods.map((method) => {
    const upload = method.params.find(({ form }) => form === "stream");
    const params = method.params.map(passingOf)
      .map(({ shape, flag }) => `{.type = ${tables.pointer(shape)}, .flags = ${flag}}`);
    return block("", [
      `.name = ${quoted(method.name)}, .index = ${method.index}, .gene = UINT64_C(0x${method.gene}),`,
      `.is_idempotent = ${method.isIdempotent}, .has_result_stream = ${method.isResultStream},`,
      `.result = ${tables.pointer(method.result)}, .is_result_copied = ${isCopied(method.result)},`,
      upload && `.upload = ${tables.pointer(upload.shape)},`,
      `.param_count = ${params.length},`,
      arrayOf("params", "cell__field", params),
      `.signature = ${bytesCode(method.negotiationHead)},`,
    ], "},");
  });
  return [
    "",
    block(`static const cell__service ${prefix}__service =`, [
      `.name = ${quoted(model.calledName)}, .species = ${quoted(model.species)}, .method_count = ${rows.length},`,
      `.positions = ${quoted(model.positions)},`,
      `.types = ${bytesCode(model.negotiationTail)},`,
    ], "};"),
    rows.length > 0 && ["", block(`static const cell__method ${prefix}__methods[] =`, rows, "};")],
  ];
}
