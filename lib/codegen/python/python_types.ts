import {
  type Declaration,
  type Declarations,
  indented,
  isDeclaration,
  lines,
  type Literal,
  type ObjectShape,
  pascalCase,
  type ScalarKind,
  Scope,
  type Shape,
  takesNil,
  type TupleShape,
} from "../model/mod.ts";
import { wordsIn } from "./python_module.ts";
import { docstring, INDENT, isIdentifier, listed, literal } from "./python_syntax.ts";

const SCALARS: { readonly [Kind in ScalarKind]?: string } = { boolean: "bool", string: "str", bytes: "bytes" };

/** The annotations of a model's shapes, and the declarations of those with a name. */
export class PythonTypes {
  readonly names = new Map<Declaration, string>();
  /**
   * The declarations that have not been emitted yet. Annotations that use them are forward references, and need quotes.
   */
  readonly #ahead: Set<Shape>;

  constructor(private readonly model: Declarations, scope: Scope) {
    this.#ahead = new Set(model.declarations);
    for (const shape of model.declarations) this.names.set(shape, scope.claim(pascalCase(shape.name), shape.name));
  }

  /** Returns a shape's type annotation. `hidden` lists the builtins that are shadowed where it is used. */
  annotation(shape: Shape, hidden: ReadonlySet<string> = new Set()): string {
    const builtin = (name: string): string => hidden.has(name) ? `_builtins.${name}` : name;
    if (isDeclaration(shape)) return this.names.get(shape)!;
    switch (shape.kind) {
      case "unknown":
        return "Any";
      case "nil":
        return "None";
      case "date":
        return "_DateTime";
      case "f32":
      case "f64":
        return builtin("float");
      case "constant":
        return isFraction(shape.value) ? builtin("float") : `Literal[${literal(shape.value)}]`;
      case "list":
        return `${builtin("list")}[${this.annotation(shape.items, hidden)}]`;
      case "map":
        return `${builtin("dict")}[${this.annotation(shape.key, hidden)}, ${this.annotation(shape.value, hidden)}]`;
      case "nullable":
        return `${this.annotation(shape.of, hidden)} | None`;
      default:
        return builtin(SCALARS[shape.kind] ?? "int");
    }
  }

  /** The source of all declarations. */
  declarations(): string[] {
    return this.model.buildOrder.map((shape) => {
      const source = this.declaration(shape, this.names.get(shape)!);
      this.#ahead.delete(shape);
      return source;
    });
  }

  protected declaration(shape: Declaration, name: string): string {
    const alias = (before: string, items: string[], after: string): string =>
      lines(listed(`${name}: TypeAlias = ${before}`, items, after), docstring(shape.doc));
    const union = (members: string[]): string =>
      members.length === 1
        ? lines(`${name}: TypeAlias = ${members[0]}`, docstring(shape.doc))
        : alias("Union[", members, "]");
    switch (shape.kind) {
      case "object": {
        if (shape.index === undefined) return this.#typedDict(shape, name);
        // Use a plain dict for an object with an index signature. Before Python 3.15, a TypedDict cannot have
        // undeclared keys.
        const isUniform = shape.fields.every((field) => field.shape === shape.index);
        return alias("dict[", ["str", isUniform ? this.quoted(shape.index) : "Any"], "]");
      }
      case "tuple":
        return union(this.tuples(shape, (item, suffix) => this.quoted(item, suffix)));
      case "enum": {
        const values = shape.members.map(({ value }) => value);
        const exact = [...new Set(values.filter((value) => !isFraction(value)).map(literal))];
        if (!values.some(isFraction)) return alias("Literal[", exact, "]");
        return union([...(exact.length === 0 ? [] : [`Literal[${exact.join(", ")}]`]), "float"]);
      }
      case "union":
        return union([...new Set(shape.variants.map((variant) => this.quoted(variant.shape)))]);
      case "recursive":
        return shape.of.kind === "list"
          ? alias("list[", [this.quoted(shape.of.items)], "]")
          : alias("dict[", [this.quoted(shape.of.key), this.quoted(shape.of.value)], "]");
    }
  }

  #typedDict({ fields, doc }: ObjectShape, name: string): string {
    // For pyright, a key in the body of a class hides the builtin or the type of the same name.
    const keys = new Set(fields.map((field) => field.name));
    const types = fields.map(({ shape, isOptional }) =>
      isOptional ? `NotRequired[${this.quoted(shape, "", keys)}]` : this.quoted(shape, "", keys)
    );
    const typeNames = new Set(["Any", "Literal", "NotRequired", "_DateTime", "_builtins", ...this.names.values()]);
    const hidesType = [...wordsIn(types.join())].some((word) => keys.has(word) && typeNames.has(word));
    if (hidesType || !fields.every((field) => isIdentifier(field.name))) {
      const entries = fields.map((field, index) => `${literal(field.name)}: ${types[index]}`);
      const pragma = keys.has("") && "# An empty key is valid Python.\n# pyright: reportGeneralTypeIssues=false";
      return lines(pragma, listed(`${name} = TypedDict("${name}", {`, entries, "})"), docstring(doc));
    }
    const body = [
      docstring(doc),
      fields.map((field, index) => [`${field.name}: ${types[index]}`, docstring(field.doc)]),
    ];
    const text = indented(INDENT, body);
    return lines(`class ${name}(TypedDict):`, text.length === 0 ? `${INDENT}pass` : text);
  }

  /** Returns a tuple type for each possible length. An absent element before a present one is None. */
  protected tuples({ fields, rest }: TupleShape, spell: (shape: Shape, suffix: string) => string): string[] {
    const required = fields.filter(({ isOptional }) => !isOptional).length;
    return Array.from({ length: fields.length - required + 1 }, (_, more) => {
      const hasRest = rest !== undefined && required + more === fields.length;
      const items = fields.slice(0, required + more).map(({ shape, isOptional }, index, { length }) =>
        spell(shape, isOptional && !takesNil(shape) && (hasRest || index < length - 1) ? " | None" : "")
      );
      if (hasRest) items.push(`*tuple[${spell(rest, "")}, ...]`);
      return `tuple[${items.length === 0 ? "()" : items.join(", ")}]`;
    });
  }

  /** Returns a shape's annotation, quoted if it contains a forward reference. */
  protected quoted(shape: Shape, suffix = "", hidden?: ReadonlySet<string>): string {
    const text = this.annotation(shape, hidden) + suffix;
    return this.looksAhead(shape) ? literal(text) : text;
  }

  protected looksAhead(shape: Shape): boolean {
    if (shape.kind === "list") return this.looksAhead(shape.items);
    if (shape.kind === "map") return this.looksAhead(shape.key) || this.looksAhead(shape.value);
    return shape.kind === "nullable" ? this.looksAhead(shape.of) : this.#ahead.has(shape);
  }
}

/** Whether a literal is a float, which Python's `Literal` does not accept. */
export function isFraction(value: Literal): boolean {
  return typeof value === "number" && !/^-?\d+$/.test(String(value));
}
