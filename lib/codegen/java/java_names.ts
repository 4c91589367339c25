import {
  camelCase,
  type Declaration,
  type Declarations,
  type EnumShape,
  isDeclaration,
  type Model,
  type Operation,
  pascalCase,
  Scope,
  type Slot,
  type UnionShape,
  upperSnakeCase,
  type Variant,
} from "../model/mod.ts";
import { RUNTIME_NAMES } from "./java_runtime.ts";
import { fileSafe, KEYWORDS } from "./java_syntax.ts";

/** The methods of `Object` whose names a record component must not have. */
const OBJECT_METHODS = "clone finalize getClass hashCode notify notifyAll toString wait".split(" ");
const CLIENT_METHODS = "close connect equals withTimeout".split(" ");
/** The type names that generated code uses in addition to the runtime's. */
const GENERATED_TYPES = "Deprecated SafeVarargs WireMethods WireTypes".split(" ");

/** The name of the client's class. */
export function clientName({ name }: Model): string {
  return `${pascalCase(name)}Client`;
}

/** The identifiers of a Java client. */
export class JavaNames {
  readonly client: string;
  readonly #names = new Map<object, string>();
  readonly #asyncNames = new Map<Operation, string>();
  readonly #unions = new Map<Declaration, Set<UnionShape>>();

  /** `outer` is the class of the file. */
  constructor(model: Declarations, outer: string, private readonly warn: (message: string) => void) {
    this.client = outer;
    const types = new Scope(new Set([...RUNTIME_NAMES, ...GENERATED_TYPES, this.client]), warn);
    for (const declaration of model.declarations) {
      this.#names.set(declaration, types.claim(fileSafe(pascalCase(declaration.name)), declaration.name));
    }
    for (const union of model.declarations) if (union.kind === "union") this.#claimVariants(union, types);
    const methods = new Scope(new Set([...KEYWORDS, ...OBJECT_METHODS, ...CLIENT_METHODS]), warn);
    for (const method of model.methods) this.#names.set(method, methods.claim(camelCase(method.name), method.name));
    for (const method of model.methods.filter(({ isResultStream }) => !isResultStream)) {
      const name = `${this.of(method).replace(/_$/, "")}Async`;
      this.#asyncNames.set(method, methods.claim(name, `${method.name}, asynchronous`));
    }
  }

  #claimVariants(union: UnionShape, types: Scope): void {
    for (const variant of union.variants) {
      const { shape, name } = variant;
      if (isDeclaration(shape)) this.#unions.set(shape, (this.#unions.get(shape) ?? new Set()).add(union));
      const suffix = pascalCase(`x ${name}`).slice(1) || pascalCase(name);
      this.#names.set(
        variant,
        isDeclaration(shape) ? this.of(shape) : types.claim(this.of(union) + fileSafe(suffix), name),
      );
    }
  }

  /** Returns the identifier of a type, a method, or a variant's type. */
  of(what: Declaration | Operation | Variant): string {
    return this.#names.get(what)!;
  }

  /** Returns the name of the method's form that returns a future. Undefined for a method with a streamed result. */
  asyncOf(method: Operation): string | undefined {
    return this.#asyncNames.get(method);
  }

  /** Returns the names of the sealed interfaces that a type implements. */
  unionsOf(declaration: Declaration): string[] {
    return [...this.#unions.get(declaration) ?? []].map((union) => this.of(union));
  }

  /**
   * Returns the names of a record's components. `others` names the component for undeclared properties or extra
   * elements.
   */
  components(slots: readonly Slot[], others: string | undefined): string[] {
    return this.#variables(slots, [...OBJECT_METHODS, ...others === undefined ? [] : [others]]);
  }

  /** Returns the names of a method's parameters. */
  parameters({ params }: Operation): string[] {
    return this.#variables(params, []);
  }

  #variables(slots: readonly Slot[], reserved: readonly string[]): string[] {
    const scope = new Scope(new Set([...KEYWORDS, ...reserved]), this.warn);
    return slots.map(({ name }) => scope.claim(camelCase(name), name));
  }

  /** Returns the names of an enum's constants. */
  constants({ members }: EnumShape): string[] {
    const scope = new Scope(new Set(), this.warn);
    return members.map(({ name }) => scope.claim(upperSnakeCase(name), name));
  }
}
