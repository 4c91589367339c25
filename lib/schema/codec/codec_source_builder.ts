import { type Definitions, hasParts, type Type, typeText } from "../types/mod.ts";

/**
 * Builds the source code of one codec. Nothing from a schema enters the code verbatim: names and literals go through
 * `quote`, bytes and counts are numbers, and everything else is passed to the code as a constant.
 */
export class CodecSourceBuilder {
  private readonly functions: string[] = [];
  private readonly names = new Map<unknown, string>();
  private readonly pending: (() => string)[] = [];
  private readonly constants: unknown[] = [];
  private readonly constantNames = new Map<string, string>();
  private typeNames: Map<Type, string> | undefined;
  private locals = 0;

  /**
   * @param explains Whether the code reports what is wrong and where. The fast path only detects a failure, and tracks
   * no path.
   * @param isLenient Whether the code skips the constraints that are not part of fingerprints.
   * @param known Union values that are already known to be valid.
   * @param carriesFor The service whose unknown fields records carry (`carried_fields.ts`). Without it, none are kept.
   */
  constructor(
    readonly definitions: Definitions,
    readonly explains: boolean,
    private readonly isLenient = false,
    readonly known?: KnownValues,
    readonly carriesFor?: string,
  ) {}

  /**
   * Returns a type's `checks`, the constraints that do not affect schema fingerprints. Returns undefined if this codec
   * is lenient, and so skips them.
   */
  checks<Checks extends object>(type: { checks?: Checks }): Checks | undefined {
    return this.isLenient ? undefined : type.checks;
  }

  /** Passes a value to the generated code, and returns its name there. Values with the same key share one name. */
  constant(key: string, value: () => unknown): string {
    const known = this.constantNames.get(key);
    if (known !== undefined) return known;
    const name = `k${this.constants.push(value()) - 1}`;
    this.constantNames.set(key, name);
    return name;
  }

  /** Returns a fresh variable name. */
  local(): string {
    return `v${this.locals++}`;
  }

  /**
   * Returns the name of the function for `key`. `write` generates its text later, so types may be nested or recursive
   * to any depth.
   */
  functionFor(key: unknown, write: (name: string) => string): string {
    const known = this.names.get(key);
    if (known !== undefined) return known;
    const name = `f${this.names.size}`;
    this.names.set(key, name);
    this.pending.push(() => write(name));
    return name;
  }

  /**
   * Returns a statement that throws if `condition` holds. `explanation` returns the expression that creates the error.
   */
  refuseIf(condition: string, explanation: () => string): string {
    return `if (${condition}) ${this.refuse(explanation)}`;
  }

  /** Returns a statement that throws a refusal. */
  refuse(explanation: () => string): string {
    return this.explains ? `throw ${explanation()};\n` : "throw REFUSED;\n";
  }

  /** Returns the trailing path argument of a generated function, or "" in code that does not explain errors. */
  path(expression: string): string {
    return this.explains ? `, ${expression}` : "";
  }

  /** Returns an expression for the type's name in error messages. */
  expected(type: Type): string {
    if (!this.explains) return "undefined";
    this.typeNames ??= new Map(
      Object.entries(this.definitions).filter(([, { type }]) => !isPlain(type)).map(([name, { type }]) => [type, name]),
    );
    const named = type.kind === "ref" ? this.definitions[type.name]?.type : undefined;
    const shown = named !== undefined && isPlain(named) ? named : type;
    return quote(typeText(shown, (part) => this.typeNames!.get(part)));
  }

  /** Compiles the code and returns the function named `entry`. */
  link(entry: string, runtime: { readonly [name: string]: unknown }): unknown {
    for (let next = this.pending.pop(); next !== undefined; next = this.pending.pop()) this.functions.push(next());
    const constants = this.constants.map((_, index) => `k${index}`).join(", ");
    const source = `"use strict";
const { ${Object.keys(runtime).join(", ")} } = runtime;
const [${constants}] = constants;
${this.functions.join("\n")}
return ${entry};`;
    return new Function("runtime", "constants", source)(runtime, this.constants);
  }
}

/** The values that a check skips, because they are known to be valid. */
export interface KnownValues {
  has(value: unknown): boolean;
}

/** The error that the fast generated code throws for any invalid value, without details. */
export const REFUSED = new Error("refused");

/** Quotes a string for generated code. It escapes line separators, which JavaScript allows but some tools mishandle. */
export function quote(text: string): string {
  return JSON.stringify(text).replace(/[\u2028\u2029]/g, (character) => `\\u${character.charCodeAt(0).toString(16)}`);
}

/** An expression for what a property adds to a path. */
export function propertySuffix(name: string): string {
  return quote(/^[A-Za-z_$][A-Za-z0-9_$]*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`);
}

/** An expression for the path of a property. */
export function propertyPath(name: string): string {
  return `at + ${propertySuffix(name)}`;
}

/** Whether a type is short enough to spell out in errors. A reader knows what a number is, but not what `Age` is. */
function isPlain(type: Type): boolean {
  return type.kind === "union" ? type.members.every(isPlain) : type.kind !== "ref" && !hasParts(type);
}
