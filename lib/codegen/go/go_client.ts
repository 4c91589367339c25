import { indented, type Lines, type Model, type Operation, type Parameter } from "../model/mod.ts";
import type { GoNames } from "./go_names.ts";
import { spell, spellSlot } from "./go_type_expressions.ts";
import { elementWriter } from "./go_structs.ts";
import { aligned, block, byteString, comment, quoted } from "./go_syntax.ts";

/** The client's type, its constructor and its methods. */
export function clientType(model: Model, names: GoNames): Lines[] {
  const { client } = names;
  return [
    [
      comment("Species is the fingerprint of the schema that this file was made from."),
      `const Species = "${model.species}"`,
    ],
    [
      comment(
        `${client} calls the service ${model.name}. Many goroutines may use one at once.`,
        "A call's context carries its deadline and cancels it. Every error is a [*CellError].",
      ),
      block(`type ${client} struct`, "channel *channel"),
    ],
    [
      comment(`New${client} returns a client, which connects at its first call.`),
      block(
        `func New${client}(options ...ClientOption) *${client}`,
        `return &${client}{newChannel(${quoted(model.calledName)}, Species, schemaTypes, ${
          quoted(model.positions)
        }, options)}`,
      ),
    ],
    [
      comment("Connect connects now, so that the first call need not."),
      block(`func (c *${client}) Connect(ctx context.Context) error`, "return c.channel.connect(ctx)"),
    ],
    [
      comment("Close ends the client. Open calls and later ones fail with [ErrCancelled]."),
      block(`func (c *${client}) Close() error`, ["c.channel.close()", "return nil"]),
    ],
    ...model.methods.map((method) => clientMethod(method, names)),
  ];
}

function clientMethod(method: Operation, names: GoNames): Lines {
  const result = spell(method.result, names);
  const table = names.internal("method", method);
  const spellings = method.params.map((param) =>
    param.form === "single" ? spellSlot(param, names) : spell(param.shape, names)
  );
  const identifiers = names.parameters(method);
  const params = method.params.map((param, index) => ({ ...param, ...spellings[index]!, id: identifiers[index]! }));
  const declared = params.map(({ id, form, type }) => `${id} ${parameterType(form, type)}`);
  const stream = params.find(({ form }) => form === "stream");
  const writers = params.map((param) => {
    if (param.form === "stream") return "writeElement(args, struct{}{}, writeNil)";
    return param.form === "rest"
      ? `writeRestElements(args, ${param.id}, ${param.write})`
      : elementWriter("args", param.id, param);
  });
  const [returned, caller, reader] = method.isResultStream
    ? [`iter.Seq2[${result.type}, error]`, "callForStream", `, ${result.read}`]
    : method.result.kind === "nil"
    ? ["error", "callForNothing", ""]
    : [`(${result.type}, error)`, "callForResult", `, ${result.read}`];
  const upload = stream === undefined ? "nil" : `uploadOf(${stream.id}, ${stream.write})`;
  return [
    comment(
      `${names.of(method)} calls the method ${method.name}.`,
      method.doc,
      ...params.map(({ id, doc }) => doc.lines.length > 0 && { lines: doc.lines.with(0, `${id}: ${doc.lines[0]}`) }),
      method.isResultStream && "The call begins with the loop over the result. Leaving the loop cancels it.",
    ),
    block(
      `func (c *${names.client}) ${names.of(method)}(${["ctx context.Context", ...declared].join(", ")}) ${returned}`,
      block(
        `return ${caller}(ctx, c.channel.prepare(${table}, ${upload}, func(args *elements)`,
        writers,
        `})${reader})`,
      ),
    ),
  ];
}

function parameterType(form: Parameter["form"], type: string): string {
  return form === "stream" ? `iter.Seq2[${type}, error]` : form === "rest" ? `...${type}` : type;
}

/** Generates the tables that describe the methods to the runtime. */
export function methodTables(model: Model, names: GoNames): Lines[] {
  const tableOf = (method: Operation): Lines => [
    `var ${names.internal("method", method)} = &method{`,
    indented(
      "\t",
      aligned([
        { name: "name:", rest: `${quoted(method.name)},` },
        { name: "index:", rest: `${method.index},` },
        { name: "gene:", rest: `0x${method.gene},` },
        ...method.isIdempotent ? [{ name: "isIdempotent:", rest: "true," }] : [],
        ...method.isResultStream ? [{ name: "streamsResult:", rest: "true," }] : [],
      ]),
      "",
      `signature: ${byteString(method.negotiationHead)},`,
    ),
    "}",
  ];
  return [...model.methods.map(tableOf), `const schemaTypes = ${byteString(model.negotiationTail)}`];
}
