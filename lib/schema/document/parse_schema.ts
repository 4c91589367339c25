import { SERVICE_NAME } from "../../base/mod.ts";
import { checkSchema } from "./check_schema.ts";
import { fingerprints } from "./fingerprint.ts";
import {
  decimal,
  fail,
  type Fields,
  flag,
  type Found,
  hash,
  list,
  literal,
  namesOf,
  nameText,
  oneOf,
  optional,
  type Reader,
  type Readers,
  record,
} from "./field_parsers.ts";
import { ABOUT, CONSTRAINTS, doc, METHOD } from "./optional_fields.ts";
import {
  type Definitions,
  DEFINITIONS_MAX,
  type Method,
  METHODS_MAX,
  type Param,
  PARAMS_MAX,
  PROPERTIES_MAX,
  type Property,
  type Schema,
  SCHEMA_FORMAT,
  type Type,
  TYPE_DEPTH_MAX,
  TYPE_NODES_MAX,
  UNION_MEMBERS_MAX,
} from "../types/mod.ts";

/**
 * Parses an untrusted schema document, and checks its shape, bounds, names, unions and fingerprints. Unknown fields are
 * dropped; if they were part of a type, the fingerprints would not match. Throws INVALID_ARGUMENT with the path of the
 * error.
 */
export function parseSchema(document: unknown): Schema {
  const reader = new DocumentReader();
  const schema = reader.schema(document);
  checkSchema(schema);
  const expected = fingerprints(schema.methods, schema.types);
  for (const [name, method] of Object.entries(schema.methods)) {
    const gene = expected.genes.get(name)!;
    if (method.gene !== gene) {
      throw fail(`methods.${name}.gene`, `expected "${gene}", the fingerprint of its types`, method.gene);
    }
  }
  if (schema.species !== expected.species) {
    throw fail("species", `expected "${expected.species}", the fingerprint of the methods`, schema.species);
  }
  return schema;
}

/**
 * Parses an untrusted method with its types, as a caller sends it. It is checked like a whole document, except that its
 * fingerprint is computed instead of verified.
 */
export function parseMethod(document: unknown): { name: string; method: Method; types: Definitions } {
  const reader = new DocumentReader();
  const fields = record(document, "");
  const name = nameText(fields["name"], "name");
  const types = reader.definitions(fields["types"], "types");
  const method = reader.method({ ...record(fields["method"], "method"), gene: "0".repeat(16) }, "method");
  checkSchema({ methods: { [name]: method }, types });
  const gene = fingerprints({ [name]: method }, types).genes.get(name)!;
  return { name, method: { ...method, gene }, types };
}

/** Reads the shape of a document and counts what it has read, so that no document costs more than its bounds allow. */
class DocumentReader {
  private nodes = 0;

  schema(value: unknown): Schema {
    const fields = record(value, "");
    if (fields["format"] !== SCHEMA_FORMAT) throw fail("format", `expected ${SCHEMA_FORMAT}`, fields["format"]);
    const name = nameText(fields["name"], "name");
    if (!SERVICE_NAME.test(name)) {
      throw fail("name", "expected lower-case letters, digits and hyphens, a letter first, at most 63", name);
    }
    const species = hash(fields["species"], "species");
    const methods: Schema["methods"] = {};
    for (const name of namesOf(fields["methods"], "methods", METHODS_MAX).sort()) {
      methods[name] = this.method((fields["methods"] as Fields)[name], `methods.${name}`);
    }
    const types = this.definitions(fields["types"], "types");

    return { format: SCHEMA_FORMAT, name, ...optional(fields, "", { doc, role: nameText }), species, methods, types };
  }

  definitions(value: unknown, path: string): Definitions {
    const types: Definitions = {};
    for (const name of namesOf(value, path, DEFINITIONS_MAX).sort()) {
      const at = `${path}.${name}`;
      const fields = record((value as Fields)[name], at);
      types[name] = { ...optional(fields, at, ABOUT), type: this.type(fields["type"], `${at}.type`, 0) };
    }
    return types;
  }

  method(value: unknown, path: string): Method {
    const fields = record(value, path);
    return {
      ...optional(fields, path, ABOUT),
      gene: hash(fields["gene"], `${path}.gene`),
      params: list(PARAMS_MAX, (param, at) => this.param(param, at))(fields["params"], `${path}.params`),
      result: this.type(fields["result"], `${path}.result`, 0),
      ...optional(fields, path, METHOD),
    };
  }

  private param(value: unknown, path: string): Param {
    const fields = record(value, path);
    return {
      name: nameText(fields["name"], `${path}.name`),
      ...optional(fields, path, ABOUT),
      type: this.type(fields["type"], `${path}.type`, 0),
      ...optional(fields, path, { optional: flag, rest: flag, stream: flag }),
    };
  }

  private type(value: unknown, path: string, depth: number): Type {
    if (depth > TYPE_DEPTH_MAX) throw fail(path, `expected at most ${TYPE_DEPTH_MAX} types inside one another`);
    if (++this.nodes > TYPE_NODES_MAX) throw fail(path, `expected at most ${TYPE_NODES_MAX} types in one document`);
    const fields = record(value, path);
    const { kind } = fields;
    const inner: Reader<Type> = (part, at) => this.type(part, at, depth + 1);
    const required = <T>(name: string, read: Reader<T>): T => read(fields[name], `${path}.${name}`);
    const given = <Table extends Readers>(readers: Table): Found<Table> => optional(fields, path, readers);
    switch (kind) {
      case "unknown":
      case "null":
      case "undefined":
      case "boolean":
      case "date":
        return { kind };
      case "number":
        return { kind, ...given({ format: oneOf("f32"), ...CONSTRAINTS.number }) };
      case "integer": {
        const format = required("format", oneOf("i8", "u8", "i16", "u16", "i32", "u32"));
        return { kind, format, ...given(CONSTRAINTS.number) };
      }
      case "bigint":
        return { kind, ...given({ format: oneOf("i64", "u64"), ...CONSTRAINTS.bigint }) };
      case "string":
      case "bytes":
        return { kind, ...given(CONSTRAINTS[kind]) };
      case "literal":
        return { kind, value: required("value", literal) };
      case "bigintLiteral":
        return { kind, value: required("value", decimal) };
      case "array":
      case "set":
        return { kind, items: required("items", inner), ...given(CONSTRAINTS.collection) };
      case "map":
        return { kind, key: required("key", inner), value: required("value", inner), ...given(CONSTRAINTS.collection) };
      case "tuple": {
        const items = list(PROPERTIES_MAX, (item, at) => this.element(item, at, depth, { label: nameText }));
        return { kind, items: required("items", items), ...given({ rest: inner }) };
      }
      case "object": {
        const properties: { [name: string]: Property } = {};
        for (const name of namesOf(fields["properties"], `${path}.properties`, PROPERTIES_MAX)) {
          const property = (fields["properties"] as Fields)[name];
          properties[name] = this.element(property, `${path}.properties.${name}`, depth, ABOUT);
        }
        return { kind, properties, ...given({ index: inner, ...CONSTRAINTS.object }) };
      }
      case "union": {
        const members = required("members", list(UNION_MEMBERS_MAX, inner));
        if (members.length < 2) throw fail(`${path}.members`, "expected at least two members", members.length);
        return { kind, members };
      }
      case "ref":
        return { kind, name: required("name", nameText) };
      default:
        throw fail(`${path}.kind`, "expected a kind of type", kind);
    }
  }

  /** Reads a property or an element of a tuple, with the fields that describe it. */
  private element<About extends Readers>(value: unknown, path: string, depth: number, about: About) {
    const fields = record(value, path);
    return {
      ...optional(fields, path, about),
      type: this.type(fields["type"], `${path}.type`, depth + 1),
      ...optional(fields, path, { optional: flag }),
    };
  }
}
