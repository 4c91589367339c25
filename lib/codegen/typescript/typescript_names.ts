import { RESERVED_WORDS, type Schema, USED_TYPES } from "../../schema/mod.ts";
import { camelCase, pascalCase, Scope } from "../model/mod.ts";

type Warn = (message: string) => void;

const IDENTIFIER = /^[\p{ID_Start}_$][\p{ID_Continue}$]*$/u;

/** Words that cannot name a type, and the types and imports that `runtime/cell_client.ts` declares or uses. */
const TAKEN_TYPES = [
  ...RESERVED_WORDS,
  ...USED_TYPES,
  ..."as infer intrinsic keyof readonly unique".split(" "),
  ..."AbortSignal CallOptions CellError CellErrorCode CellRemote CellRuntime ClientOptions Error Record".split(" "),
  ..."globalThis nodeFs nodeNet nodeOs nodePath".split(" "),
];

/**
 * The reserved method names: the client's own members, those of every object, and `then`, which would make `await`
 * treat a client as a promise.
 */
const TAKEN_METHODS: ReadonlySet<string> = new Set([
  ..."close connect then toJSON constructor hasOwnProperty isPrototypeOf propertyIsEnumerable".split(" "),
  ..."toLocaleString toString valueOf __proto__".split(" "),
]);

/** Returns the name of the client's class: `my-service` gives `MyServiceClient`. */
export function className({ name }: Schema): string {
  return `${pascalCase(name)}Client`;
}

/** The identifier of each named type. */
export function typeNames(schema: Schema, warn: Warn): Map<string, string> {
  const scope = new Scope(new Set([...TAKEN_TYPES, className(schema)]), warn);
  return claimAll(Object.keys(schema.types), scope, pascalCase);
}

/** The identifier of each method. A keyword stays, since `client.delete()` is allowed. */
export function methodNames(schema: Schema, warn: Warn): Map<string, string> {
  return claimAll(Object.keys(schema.methods), new Scope(TAKEN_METHODS, warn), camelCase);
}

/** Returns the identifiers of a method's parameters, followed by the identifier of the call options. */
export function parameterNames(names: readonly string[]): string[] {
  // Callers never write these names, so a numeric suffix needs no warning.
  const scope = new Scope(RESERVED_WORDS, () => {});
  const claimed = names.map((name) => scope.claim(IDENTIFIER.test(name) ? name : camelCase(name)));
  return [...claimed, scope.claim(claimed.includes("options") ? "callOptions" : "options")];
}

/**
 * Allocates an identifier for each name. Names that already are identifiers have priority and stay unchanged, since
 * services are written in TypeScript too.
 */
function claimAll(names: readonly string[], scope: Scope, toIdentifier: (name: string) => string): Map<string, string> {
  const kept = names.filter((name) => IDENTIFIER.test(name));
  const changed = names.filter((name) => !IDENTIFIER.test(name));
  return new Map([
    ...kept.map((name) => [name, scope.claim(name)] as const),
    ...changed.map((name) => [name, scope.claim(toIdentifier(name), name)] as const),
  ]);
}
