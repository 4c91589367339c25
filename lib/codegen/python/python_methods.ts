import {
  indented,
  lines,
  type Model,
  type ObjectShape,
  type Operation,
  type Parameter,
  Scope,
  type Slot,
  snakeCase,
  takesNil,
} from "../model/mod.ts";
import { methodObject } from "./python_codecs.ts";
import { docstring, INDENT, isIdentifier, KEYWORDS, listed, literal } from "./python_syntax.ts";
import type { PythonTypes } from "./python_types.ts";

const CLIENT_NAMES = new Set([...KEYWORDS, "connect", "close", "with_timeout"]);
const PARAMETER_NAMES = new Set([...KEYWORDS, "self", "MISSING", "Stream", "AsyncStream"]);

/** The parameters of a Python method, and the expressions that turn them into call arguments. */
interface Signature {
  readonly params: string[];
  readonly args: string[];
  /** The name of the stream parameter. */
  readonly items?: string | undefined;
  readonly described: (readonly [name: string, slot: Slot])[];
  /**
   * The source of Python dict entries that map property names to keyword arguments, for the names that are not valid as
   * keywords.
   */
  readonly renamed?: string[];
}

/** Generates the methods of the blocking client and the asyncio client. */
export class PythonMethods {
  readonly #names: ReadonlyMap<Operation, string>;
  /** The methods' names, which shadow builtins such as `list` in the annotations of their class. */
  readonly #hidden: ReadonlySet<string>;

  constructor(
    { methods }: Model,
    private readonly types: PythonTypes,
    private readonly warn: (message: string) => void,
  ) {
    const scope = new Scope(CLIENT_NAMES, warn);
    this.#names = new Map(methods.map((method) => [method, scope.claim(snakeCase(method.name), method.name)]));
    this.#hidden = new Set(this.#names.values());
  }

  /** The source of a method. */
  source(method: Operation, isAsync: boolean): string {
    const request = keywordsOf(method);
    const { params, args, items, described, renamed = [] } = request
      ? this.#keywords(request, method.params[0]!.isOptional)
      : this.#positional(method, isAsync);
    const result = this.types.annotation(method.result, this.#hidden);
    const tuple = args.length === 1 ? `(${args[0]},)` : listed("(", args, ")", 3);
    const stream = isAsync ? "AsyncStream" : "Stream";
    const awaits = isAsync && !method.isResultStream;
    const [returned, before] = method.isResultStream
      ? [`${stream}[${result}]`, `return ${stream}(`]
      : [result, `return ${awaits ? "await " : ""}self._call(`];
    const passed = [
      ...(method.isResultStream ? ["self"] : []),
      methodObject(method),
      tuple,
      ...(items === undefined && !method.isResultStream ? [] : [items ?? "None"]),
    ];
    const about = described.filter(([, { doc }]) => doc.lines.length > 0)
      .flatMap(([name, { doc }]) => indented(INDENT, `${name}: ${doc.lines.join(`\n${INDENT}`)}`));
    return lines(
      request !== undefined && "@_takes_record",
      renamed.length > 0 && listed("@_with_wire_names({", renamed, "})", 1),
      listed(`${awaits ? "async " : ""}def ${this.#names.get(method)}(`, ["self", ...params], `) -> ${returned}:`, 1),
      indented(
        INDENT,
        docstring(method.doc, about.length === 0 ? [] : ["Args:", ...about]),
        listed(before, passed, ")", 2),
      ),
    );
  }

  /**
   * Turns an object's properties into keyword parameters. They keep their wire names where possible, so that
   * `client.save(**person)` works. An optional object is omitted if no keyword is given.
   */
  #keywords({ fields }: ObjectShape, isOptional: boolean): Signature {
    const scope = new Scope(PARAMETER_NAMES, this.warn);
    const names = new Map<Slot, string>();
    const isKept = ({ name }: Slot): boolean => isIdentifier(name) && !PARAMETER_NAMES.has(name);
    for (const field of [...fields.filter(isKept), ...fields.filter((field) => !isKept(field))]) {
      const isWord = isKept(field) || PARAMETER_NAMES.has(field.name);
      names.set(field, scope.claim(isWord ? field.name : snakeCase(field.name), field.name));
    }
    const params = fields.map((field) => {
      const param = this.#parameter(names.get(field)!, field);
      if (field.isOptional) return param;
      if (field.shape.kind === "constant") return `${param} = ${literal(field.shape.value)}`;
      return isOptional ? `${param} | Missing = MISSING` : param;
    });
    const entry = (field: Slot, value: string): string => `${literal(field.name)}: ${value}`;
    const object = listed("{", fields.map((field) => entry(field, names.get(field)!)), "}", 4);
    const areAbsent = fields.filter(isChosen)
      .map((field) => `${names.get(field)} is ${field.isOptional && !takesNil(field.shape) ? "None" : "MISSING"}`);
    return {
      params: params.length === 0 ? [] : ["*", ...params],
      args: [isOptional ? `MISSING if ${areAbsent.join(" and ")} else ${object}` : object],
      described: fields.map((field) => [names.get(field)!, field]),
      renamed: fields.filter((field) => names.get(field) !== field.name)
        .map((field) => entry(field, literal(names.get(field)!))),
    };
  }

  #positional({ params }: Operation, isAsync: boolean): Signature {
    const scope = new Scope(PARAMETER_NAMES, this.warn);
    const described = params.map((param) => [scope.claim(snakeCase(param.name), param.name), param] as const);
    const declared = ([name, param]: readonly [string, Parameter], index: number): string => {
      const item = this.types.annotation(param.shape, this.#hidden);
      if (param.form === "single") return this.#parameter(name, param);
      if (param.form === "rest") return `*${name}: ${item}`;
      const hasDefault = params.slice(0, index + 1).some(({ isOptional }) => isOptional);
      return `${name}: Iterable[${item}]${isAsync ? ` | AsyncIterable[${item}]` : ""}${hasDefault ? " = ()" : ""}`;
    };
    return {
      params: described.map(declared),
      args: described.map(([name, { form }]) => form === "single" ? name : form === "rest" ? `*${name}` : "MISSING"),
      items: described.find(([, { form }]) => form === "stream")?.[0],
      described,
    };
  }

  #parameter(name: string, { shape, isOptional }: Slot): string {
    const type = this.types.annotation(shape, this.#hidden);
    return `${name}: ${type}${!isOptional ? "" : takesNil(shape) ? " | Missing = MISSING" : " | None = None"}`;
  }
}

/** Whether the caller supplies a property's value. A required literal, such as a tag, has only one possible value. */
function isChosen({ shape, isOptional }: Slot): boolean {
  return isOptional || shape.kind !== "constant";
}

/** Returns a method's only parameter if it is an object whose properties become keyword parameters. */
function keywordsOf({ params: [only, ...others] }: Operation): ObjectShape | undefined {
  if (only?.form !== "single" || others.length > 0) return undefined;
  const { shape, isOptional } = only;
  if (shape.kind !== "object" || shape.index !== undefined) return undefined;
  // Do not use keywords for an optional object that has only constant properties. The caller would have no keyword to
  // pass, so the object could never be sent.
  return isOptional && !shape.fields.some(isChosen) ? undefined : shape;
}
