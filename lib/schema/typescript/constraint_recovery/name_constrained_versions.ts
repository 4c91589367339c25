import {
  type Definition,
  type Definitions,
  definitionsReached,
  type Method,
  type Type,
  typesOfMethod,
} from "../../types/mod.ts";

/** The methods and types from one reading of the source, without fingerprints. */
export interface Draft {
  methods: { [name: string]: Omit<Method, "gene"> };
  types: Definitions;
}

/** A copy of a named type with recovered constraints added. */
export interface Version {
  definition: Definition;
  /** The reference object that all users of this version share. Its name is assigned at the end. */
  reference: Type & { kind: "ref" };
  original: string;
  wanted: string;
}

/**
 * Names the constrained versions of types, and returns all definitions. A version gets its wanted name or the
 * original's, unless a type still in use has it. Originals that their versions have made unused are dropped.
 */
export function nameTypeVersions(plain: Draft, methods: Draft["methods"], versions: readonly Version[]): Definitions {
  const byTemporaryName = new Map(versions.map((version, index) => {
    // Use a temporary name that is not an identifier, and so cannot collide with a real type's name.
    version.reference.name = `${index} ${version.original}`;
    return [version.reference.name, version];
  }));
  const find = (name: string): Definition => byTemporaryName.get(name)?.definition ?? plain.types[name]!;
  const before = definitionsReached(Object.values(plain.methods).flatMap(typesOfMethod), (name) => plain.types[name]!);
  const after = definitionsReached(Object.values(methods).flatMap(typesOfMethod), find);
  const types: { [name: string]: Definition } = {};
  for (const [name, definition] of Object.entries(plain.types)) {
    if (after.has(name) || !before.has(name)) types[name] = definition;
  }
  for (const [name, { definition, reference, original, wanted }] of byTemporaryName) {
    if (!after.has(name)) continue;
    const isFree = (candidate: string): boolean => !Object.hasOwn(types, candidate);
    let free = [wanted, original].find(isFree);
    for (let count = 2; free === undefined; count++) if (isFree(`${wanted}${count}`)) free = `${wanted}${count}`;
    reference.name = free;
    types[free] = definition;
  }
  return types;
}
