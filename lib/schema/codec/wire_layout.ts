import { GrowableBuffer } from "../../base/mod.ts";
import { type Definitions, type Method, resolve, type Type, type TypeOf } from "../types/mod.ts";
import { writeMapHeader } from "./length_headers.ts";
import { writeNumber } from "./number_codec.ts";
import { writeText } from "./text_codec.ts";

export type ObjectType = TypeOf<"object">;

/** The bytes of a string that is known when the code is made. */
export function textBytes(text: string): number[] {
  const writer = new GrowableBuffer(16);
  writer.length = writeText(writer, 0, text);
  return [...writer.written()];
}

/** The bytes of a number that is known when the code is made. */
export function numberBytes(value: number): number[] {
  const writer = new GrowableBuffer(16);
  writer.length = writeNumber(writer.bytes, writer.view, 0, value);
  return [...writer.written()];
}

/** The bytes of a map's header. */
export function mapHeaderBytes(count: number): number[] {
  const bytes = new Uint8Array(8);
  return [...bytes.subarray(0, writeMapHeader(bytes, 0, count))];
}

/**
 * Returns an object's property names in wire order. Literal tags come first, so that a receiver identifies a union
 * member at once. The rest follow as declared.
 */
export function wireOrder(type: ObjectType, definitions: Definitions): string[] {
  const names = Object.keys(type.properties);
  const isTag = (name: string): boolean => {
    const property = type.properties[name]!;
    return !property.optional && resolve(property.type, definitions).kind === "literal";
  };
  return [...names.filter(isTag), ...names.filter((name) => !isTag(name))];
}

/** Elements by position: a tuple, or the arguments of a method. */
export interface ListShape {
  /** The word for an element in messages. */
  unit: "element" | "argument";
  items: readonly ListItem[];
  rest?: Type;
}

/** One element of a list. */
export interface ListItem {
  type: Type;
  optional?: true;
  /** Marks a stream argument. It is encoded as nil, because the stream's items travel in their own frames. */
  stream?: true;
}

/** The arguments of a method as a list. */
export function argumentList(method: Method): ListShape {
  const items = method.params.filter((param) => !param.rest);
  const rest = method.params.find((param) => param.rest);
  return { unit: "argument", items, ...(rest === undefined ? {} : { rest: rest.type }) };
}

/** How many of a list's elements must be there. */
export function requiredCount(list: ListShape): number {
  let count = list.items.length;
  while (count > 0 && isOptional(list.items[count - 1]!)) count--;
  return count;
}

function isOptional(item: ListItem): boolean {
  return item.optional === true || item.stream === true;
}
