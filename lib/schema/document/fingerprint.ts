import { setBounded } from "../../base/mod.ts";
import { CanonicalWriter, type MethodShape } from "./canonical_form.ts";
import { type Definitions, type Method, type Schema, SCHEMA_FORMAT } from "../types/mod.ts";
import { checkSchema } from "./check_schema.ts";
import { sha256 } from "./sha256.ts";

/** A schema before it is checked, sorted and fingerprinted. */
export interface SchemaDraft {
  name: string;
  doc?: string;
  methods: { [name: string]: Omit<Method, "gene"> };
  types: Definitions;
}

/** The fingerprint of a service and those of its methods. */
interface Fingerprints {
  readonly species: string;
  readonly genes: ReadonlyMap<string, string>;
}

/**
 * The latest results of `fingerprints`, by the hash of their input. An agent reads a schema a dozen times in one deploy,
 * and the canonical forms of 300 methods that share 100 types take a second.
 */
const remembered = new Map<string, Fingerprints>();
const REMEMBERED_MAX = 16;
/** With `REMEMBERED_MAX`, this keeps the documents of strangers from holding more than about 10 MiB. */
const REMEMBERED_METHODS_MAX = 2048;

/** Returns a method's canonical JSON, whose hash is the method's fingerprint (its `gene`). */
export function canonicalMethod(method: MethodShape, definitions: Definitions): string {
  return new CanonicalWriter(definitions).method(method);
}

/** The first 8 bytes of the SHA-256 of a text in UTF-8, as 16 hex digits. */
export function fingerprint(text: string): string {
  return sha256(new TextEncoder().encode(text)).slice(0, 16);
}

/**
 * Checks a draft, sorts its methods and types by name and fills in its fingerprints. Throws INVALID_ARGUMENT saying
 * where the draft breaks a rule.
 */
export function finishSchema(draft: SchemaDraft): Schema {
  checkSchema(draft);
  const types = sortedByName(draft.types);
  const { species, genes } = fingerprints(draft.methods, types);
  const methods: Schema["methods"] = {};
  for (const [name, method] of Object.entries(sortedByName(draft.methods))) {
    const { doc, ...rest } = method;
    methods[name] = { ...(doc === undefined ? {} : { doc }), gene: genes.get(name)!, ...rest };
  }
  return {
    format: SCHEMA_FORMAT,
    name: draft.name,
    ...(draft.doc === undefined ? {} : { doc: draft.doc }),
    species,
    methods,
    types,
  };
}

/** Returns the fingerprints of a service. Throws RESOURCE_EXHAUSTED if its types are too complex. */
export function fingerprints(methods: { [name: string]: MethodShape }, definitions: Definitions): Fingerprints {
  const shapes = Object.keys(methods).sort().map((name) => {
    const { params, result, resultStream } = methods[name]!;
    return [name, params, result, resultStream];
  });
  const key = sha256(new TextEncoder().encode(JSON.stringify([shapes, definitions])));
  const found = remembered.get(key) ?? computeFingerprints(methods, definitions);
  if (found.genes.size <= REMEMBERED_METHODS_MAX) setBounded(remembered, key, found, REMEMBERED_MAX);
  return found;
}

function computeFingerprints(methods: { [name: string]: MethodShape }, definitions: Definitions): Fingerprints {
  const writer = new CanonicalWriter(definitions);
  const genes = new Map<string, string>();
  const texts: string[] = [];
  for (const name of Object.keys(methods).sort()) {
    const text = writer.method(methods[name]!);
    genes.set(name, fingerprint(text));
    texts.push(`${JSON.stringify(name)}:${text}`);
  }
  return { species: fingerprint(`{"format":${SCHEMA_FORMAT},"methods":{${texts.join(",")}}}`), genes };
}

/** Returns a table with its names in ascending order, so that equal tables give the same JSON. */
export function sortedByName<T>(table: { [name: string]: T }): { [name: string]: T } {
  return Object.fromEntries(Object.keys(table).sort().map((name) => [name, table[name]!]));
}
