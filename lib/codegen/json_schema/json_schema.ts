import { orElse } from "../../base/mod.ts";
import { type Annotations, type Definitions, type Type, type TypeOf, unionMembers } from "../../schema/mod.ts";

/** A schema of JSON Schema 2020-12. Keywords whose value is undefined are not written. */
export type JsonSchema = { [keyword: string]: unknown };

/** Writes the types of one service as JSON Schema. */
export class JsonSchemas {
  readonly #keys = new Map<string, string>();

  /** References to named types point below `refBase`, to keys that begin with `keyPrefix`. */
  constructor(readonly types: Definitions, private readonly refBase: string, keyPrefix = "") {
    // OpenAPI allows fewer characters in a component's name than TypeScript does in a type's.
    const taken = new Set<string>();
    for (const name of Object.keys(types)) {
      let key = keyPrefix + name.replace(/[^\w.-]/g, "_");
      while (taken.has(key)) key += "_";
      taken.add(key);
      this.#keys.set(name, key);
    }
  }

  /** The named types, by their keys. */
  components(): [key: string, schema: JsonSchema][] {
    return Object.entries(this.types).map(([name, definition]) => [this.#keys.get(name)!, this.described(definition)]);
  }

  /**
   * Returns a type's JSON Schema with the documentation of its property, parameter or definition. `schema` overrides
   * the type's own schema.
   */
  described(
    { type, doc, title, deprecated, default: initial, examples }: { type: Type; doc?: string } & Annotations,
    schema: JsonSchema = this.of(type),
  ): JsonSchema {
    // Put `@default` into the description. It is free text, and validators check the keyword `default` against the
    // type.
    const notes = [
      doc,
      schema["description"],
      initial && `Default: ${initial}`,
      deprecated && `Deprecated: ${deprecated}`,
    ];
    return {
      ...schema,
      title,
      description: notes.filter(Boolean).join("\n\n") || undefined,
      deprecated: deprecated === undefined ? undefined : true,
      examples: examples?.map((text) => orElse(() => JSON.parse(text), text)),
    };
  }

  of(type: Type): JsonSchema {
    switch (type.kind) {
      case "unknown":
        return {};
      case "null":
      case "undefined":
        return { type: "null" };
      case "boolean":
        return { type: "boolean" };
      case "number":
      case "integer":
        return numberSchema(type);
      case "bigint":
        return bigintSchema(type);
      case "string":
        return textSchema(type);
      case "bytes":
        return bytesSchema(type);
      case "date":
        return { type: "string", format: "date-time" };
      case "literal":
      case "bigintLiteral":
        return { type: typeof type.value, const: type.value };
      case "array":
        return {
          type: "array",
          items: this.of(type.items),
          ...itemBounds(type),
          uniqueItems: type.checks?.uniqueItems,
        };
      case "set":
        return {
          type: "array",
          items: this.of(type.items),
          ...itemBounds(type),
          uniqueItems: this.#isPrimitive(type.items) || undefined,
        };
      case "map":
        return this.#map(type);
      case "tuple":
        return this.#tuple(type);
      case "object":
        return this.#object(type);
      case "union":
        return this.#union(type);
      case "ref":
        return { $ref: this.refBase + this.#keys.get(type.name) };
    }
  }

  /** Whether a value of this type may be left out. */
  mayBeAbsent(type: Type): boolean {
    return unionMembers(type, this.types).some(({ kind }) => kind === "undefined" || kind === "unknown");
  }

  /** Whether all values of this type are JSON strings. */
  #isText(type: Type): boolean {
    return unionMembers(type, this.types).every((member) =>
      member.kind === "string" || (member.kind === "literal" && typeof member.value === "string")
    );
  }

  /** Whether a Set deduplicates equal values of this type. It does not for objects and dates. */
  #isPrimitive(type: Type): boolean {
    return unionMembers(type, this.types).every(({ kind }) =>
      !/^(unknown|date|bytes|array|set|map|tuple|object)$/.test(kind)
    );
  }

  #map(type: TypeOf<"map">): JsonSchema {
    const key = this.of(type.key);
    const value = this.of(type.value);
    const { minItems, maxItems } = itemBounds(type);
    if (this.#isText(type.key)) {
      return {
        type: "object",
        propertyNames: key,
        additionalProperties: value,
        minProperties: minItems,
        maxProperties: maxItems,
      };
    }
    const pair = { type: "array", prefixItems: [key, value], minItems: 2, maxItems: 2 };
    return {
      type: "array",
      items: pair,
      minItems,
      maxItems,
      uniqueItems: true,
      description: "Pairs of key and value; no key occurs twice.",
    };
  }

  #tuple({ items, rest }: TypeOf<"tuple">): JsonSchema {
    const elements = items.map(({ type, optional }) =>
      optional ? { anyOf: [this.of(type), { type: "null" }] } : this.of(type)
    );
    return {
      type: "array",
      prefixItems: elements.length === 0 ? undefined : elements,
      items: rest === undefined ? undefined : this.of(rest),
      minItems: items.filter(({ optional }) => !optional).length,
      maxItems: rest === undefined ? items.length : undefined,
    };
  }

  #object({ properties, index, checks }: TypeOf<"object">): JsonSchema {
    const entries = Object.entries(properties);
    const required = entries.filter(([, { optional, type }]) => !optional && !this.mayBeAbsent(type)).map(([name]) =>
      name
    );
    return {
      type: "object",
      properties: entries.length === 0
        ? undefined
        : Object.fromEntries(entries.map(([name, property]) => [name, this.described(property)])),
      required: required.length === 0 ? undefined : required,
      additionalProperties: index === undefined ? undefined : this.of(index),
      minProperties: checks?.minProperties,
      maxProperties: checks?.maxProperties,
      propertyNames: checks?.propertyNames && textSchema({ kind: "string", checks: checks.propertyNames }),
    };
  }

  /** Converts a union. Literals of one JSON type become an `enum`, which client generators understand. */
  #union({ members }: TypeOf<"union">): JsonSchema {
    const literals = members.flatMap((member) => member.kind === "literal" ? [member.value] : []);
    const enums = [...Map.groupBy(literals, (value) => typeof value)].map(([type, values]) => ({ type, enum: values }));
    const others = members.filter(({ kind }) => kind !== "literal").map((member) => this.of(member));
    const all = [...new Map([...enums, ...others].map((schema) => [JSON.stringify(schema), schema])).values()];
    return all.length === 1 ? all[0]! : { anyOf: all };
  }
}

function numberSchema(type: TypeOf<"number" | "integer">): JsonSchema {
  const { checks, format } = type;
  const bits = type.kind === "integer" ? Number(type.format.slice(1)) : undefined;
  const isSigned = format?.startsWith("i") === true;
  const [least, most] = bits === undefined
    ? []
    : isSigned
    ? [-(2 ** (bits - 1)), 2 ** (bits - 1) - 1]
    : [0, 2 ** bits - 1];
  return {
    type: type.kind,
    format: bits === undefined ? (format === "f32" ? "float" : "double") : format === "u32" ? "int64" : "int32",
    minimum: tightest(Math.max, least, type.minimum, checks?.minimum),
    maximum: tightest(Math.min, most, type.maximum, checks?.maximum),
    exclusiveMinimum: checks?.exclusiveMinimum,
    exclusiveMaximum: checks?.exclusiveMaximum,
    multipleOf: checks?.multipleOf,
  };
}

/** Converts a bigint type. JSON Schema cannot compare numbers in strings, so the bounds go into the description. */
function bigintSchema({ format, minimum, maximum, checks }: TypeOf<"bigint">): JsonSchema {
  const bounds = Object.entries({ minimum, maximum, ...checks }).filter(([, bound]) => bound !== undefined);
  return {
    type: "string",
    format: format === "u64" ? "uint64" : "int64",
    pattern: format === "u64" ? "^[0-9]{1,20}$" : "^-?[0-9]{1,20}$",
    description: `An integer of 64 bits${bounds.map(([name, bound]) => `, ${name} ${bound}`).join("")}.`,
  };
}

function textSchema({ pattern, minLength, maxLength, checks }: TypeOf<"string">): JsonSchema {
  const all = [...pattern === undefined ? [] : [pattern], ...checks?.patterns ?? []];
  const [first, ...further] = all.flatMap((one) => portablePattern(one) ?? []);
  const told = all.filter((one) => portablePattern(one) === undefined).map((one) => `Matches \`/${one}/u\`.`);
  return {
    type: "string",
    format: checks?.format,
    minLength: tightest(Math.max, minLength, checks?.minLength),
    maxLength: tightest(Math.min, maxLength, checks?.maxLength),
    description: told.join(" ") || undefined,
    pattern: first,
    allOf: further.length === 0 ? undefined : further.map((pattern) => ({ pattern })),
  };
}

/**
 * Rewrites a pattern without JavaScript-only syntax, or returns undefined if that is impossible. Tools in Python and Go
 * would reject the whole document.
 */
function portablePattern(pattern: string): string | undefined {
  let isPortable = true;
  const portable = pattern.replace(/\\.\{?|\[(?:\\.|[^\]\\])*\]|\(\?<[^=!>][^>]*>/gs, (part) => {
    if (part === "[]" || /^(?:\\.|[^\\])*?\\(?:[pPu]\{|[ck])/s.test(part)) isPortable = false;
    return part === "[^]" ? "[\\s\\S]" : part.startsWith("(") ? "(" : part;
  });
  return isPortable ? portable : undefined;
}

function bytesSchema({ minLength, maxLength, checks }: TypeOf<"bytes">): JsonSchema {
  const inBase64 = (bytes: number | undefined) => bytes === undefined ? undefined : 4 * Math.ceil(bytes / 3);
  return {
    type: "string",
    format: "byte",
    contentEncoding: "base64",
    minLength: inBase64(tightest(Math.max, minLength, checks?.minLength)),
    maxLength: inBase64(tightest(Math.min, maxLength, checks?.maxLength)),
  };
}

function itemBounds({ minItems, maxItems, checks }: TypeOf<"array" | "set" | "map">): JsonSchema {
  return {
    minItems: tightest(Math.max, minItems, checks?.minItems),
    maxItems: tightest(Math.min, maxItems, checks?.maxItems),
  };
}

function tightest(choose: (...bounds: number[]) => number, ...bounds: (number | undefined)[]): number | undefined {
  const given = bounds.filter((bound) => bound !== undefined);
  return given.length === 0 ? undefined : choose(...given);
}
