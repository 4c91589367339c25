import {
  camelCase,
  type ConstantShape,
  type Declaration,
  type Declarations,
  type EnumShape,
  hasField,
  isDeclaration,
  nameWithin,
  type ObjectShape,
  type Operation,
  pascalCase,
  Scope,
  type Shape,
  type Slot,
  type TupleShape,
  type Variant,
} from "../model/mod.ts";
import { CONTAINERS } from "./go_containers.ts";
import { RUNTIME_NAMES } from "./go_runtime.ts";
import { exportedName, KEYWORDS, withInitialisms } from "./go_syntax.ts";

/** The reserved method names: the client's own methods, and those for which `go vet` requires a specific signature. */
const RESERVED_METHODS = ("Close Connect GobDecode GobEncode MarshalJSON MarshalXML ReadByte ReadRune UnmarshalJSON " +
  "UnmarshalXML UnreadByte UnreadRune WriteByte").split(" ");

/** The identifiers that the body of a generated method uses, apart from the package's names. */
const RESERVED_PARAMETERS = "c ctx args elements nil true false int8 int16 int32 uint8 uint16 uint32".split(" ");

/** The names of the helper types and constructors that generated Go declarations use. */
export const SUPPORT: readonly string[] = ["Maybe", "MapEntry", "Some", "Null", ...Object.keys(CONTAINERS)];

/**
 * Assigns the identifiers of a Go client, or of a single type's file. Such files share a package, so their identifiers
 * begin with the type's name.
 */
export class GoNames {
  readonly client: string;
  /** The prefix of the names of the generated helper types and constructors (`SUPPORT`). */
  readonly prefix: string;
  readonly isClient: boolean;
  readonly #package: Scope;
  readonly #internalNames: Set<string>;
  readonly #names = new Map<object, string>();
  readonly #internals = new Map<string, string>();

  constructor(model: Declarations, private readonly warn: (message: string) => void) {
    this.#internalNames = new Set(RUNTIME_NAMES.filter((name) => /[A-Z]/.test(name)));
    this.client = `${pascalCase(model.name)}Client`;
    this.isClient = !("root" in model);
    const own = [this.client, `New${this.client}`, "Species", "schemaTypes"];
    const root = "root" in model ? exportedName(model.name) : undefined;
    const within = (name: string): string => root === undefined ? name : nameWithin(root, name);
    this.prefix = root === undefined ? "" : `${root}_`;
    const reserved = root === undefined ? [...RUNTIME_NAMES, ...own] : SUPPORT.map((name) => this.prefix + name);
    this.#package = new Scope(new Set(reserved), warn);
    for (const declaration of model.declarations) {
      this.#names.set(declaration, this.#package.claim(within(exportedName(declaration.name)), declaration.name));
    }
    for (const declaration of model.declarations) this.#claimParts(declaration);
    const methods = new Scope(new Set(RESERVED_METHODS), warn);
    for (const method of model.methods) this.#claim(methods, method, method.name);
  }

  #claim(scope: Scope, what: object, name: string): void {
    this.#names.set(what, scope.claim(exportedName(name), name));
  }

  #claimParts(declaration: Declaration): void {
    const owner = this.of(declaration);
    const claim = (part: { name: string }): void => {
      const suffix = withInitialisms(pascalCase(`x ${part.name}`).slice(1) || pascalCase(part.name));
      this.#names.set(part, this.#package.claim(owner + suffix, part.name));
    };
    if (declaration.kind === "enum") declaration.members.forEach(claim);
    if (declaration.kind === "union") declaration.variants.filter(({ shape }) => !isDeclaration(shape)).forEach(claim);
    if (declaration.kind === "object" || declaration.kind === "tuple") {
      const fields = new Scope(new Set(othersOf(declaration)?.field.split(" ")), this.warn);
      for (const slot of this.fieldsOf(declaration)) this.#claim(fields, slot, slot.name);
    }
  }

  /**
   * Returns the properties or tuple elements that get a field in the Go struct. A constant gets none in a client, whose
   * codec writes it, but needs one in a macro's output, for `encoding/json`.
   */
  fieldsOf({ fields }: ObjectShape | TupleShape): Slot[] {
    return fields.filter((slot) => hasField(slot) || (!this.isClient && slot.shape.kind === "constant"));
  }

  /** Returns the identifier of a type, a field, a method, a constant, or a variant that needs its own type. */
  of(what: Declaration | Slot | Operation | Variant | EnumShape["members"][number]): string {
    return this.#names.get(what)!;
  }

  /** Returns the name of an unexported function or table for a type or a method, such as `decodePerson`. */
  internal(role: "decode" | "layout" | "enum" | "union" | "method", what: Declaration | Operation): string {
    return this.#internal(role + this.of(what));
  }

  /** Returns the name of the generated table with which the Go runtime encodes and decodes a literal type. */
  constant({ id }: ConstantShape): string {
    return this.#internal(`constantNo${id}`);
  }

  #internal(wanted: string): string {
    return this.#internals.getOrInsertComputed(wanted, () => {
      let name = wanted;
      while (this.#internalNames.has(name)) name += "_";
      this.#internalNames.add(name);
      return name;
    });
  }

  /** Returns the names of a method's parameters. Call it after requesting the names that the method's body uses. */
  parameters({ params }: Operation): string[] {
    const scope = new Scope(new Set([...KEYWORDS, ...RESERVED_PARAMETERS, ...this.#internalNames]), this.warn);
    return params.map(({ name }) => scope.claim(withInitialisms(camelCase(name)), name));
  }
}

/** The field for the undeclared properties of an object, or for the further elements of a tuple. */
export function othersOf(struct: ObjectShape | TupleShape): { field: string; shape: Shape } | undefined {
  if (struct.kind === "object") return struct.index && { field: "Extra", shape: struct.index };
  return struct.rest && { field: "Rest", shape: struct.rest };
}
