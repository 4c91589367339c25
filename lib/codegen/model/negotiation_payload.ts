import { GrowableBuffer } from "../../base/mod.ts";
import { type Definitions, type Method, type Type, unknownCodec } from "../../schema/mod.ts";

/**
 * Encodes the payload of `negotiate`, `[{name, method, types}]`, up to the types. The types are the same for all
 * methods, so a client stores them only once.
 */
export function negotiationHead(name: string, { gene, params, result, resultStream }: Method): Uint8Array {
  const method = {
    gene,
    params: params.map(({ name, type, optional, rest, stream }) => ({
      name,
      type: bare(type),
      optional,
      rest,
      stream,
    })),
    result: bare(result),
    resultStream,
  };
  // Cut off the empty map of types, which is one byte.
  return packed([{ name, method, types: {} }]).slice(0, -1);
}

/** Encodes the types that end every `negotiate` payload. */
export function negotiationTail(types: Definitions): Uint8Array {
  return packed(mapValues(types, ({ type }) => ({ type: bare(type) })));
}

function packed(value: unknown): Uint8Array {
  const writer = new GrowableBuffer();
  // JSON leaves out the flags that are undefined.
  unknownCodec("schema").encode(JSON.parse(JSON.stringify(value)), writer);
  return writer.bytes.slice(0, writer.length);
}

/** A type without the descriptions of its properties. */
function bare(type: Type): unknown {
  switch (type.kind) {
    case "array":
    case "set":
      return { ...type, items: bare(type.items) };
    case "map":
      return { ...type, value: bare(type.value) };
    case "tuple": {
      const items = type.items.map((item) => ({ ...item, type: bare(item.type) }));
      return { ...type, items, rest: type.rest && bare(type.rest) };
    }
    case "object": {
      const properties = mapValues(type.properties, ({ type, optional }) => ({ type: bare(type), optional }));
      return { ...type, properties, index: type.index && bare(type.index) };
    }
    case "union":
      return { ...type, members: type.members.map(bare) };
    default:
      return type;
  }
}

function mapValues<Value>(object: { [name: string]: Value }, change: (value: Value) => unknown): object {
  return Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value)]));
}
