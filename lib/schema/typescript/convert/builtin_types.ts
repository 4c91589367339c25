import type ts from "typescript";
import type { Type } from "../../types/mod.ts";
import { isFromLibrary, type ReadContext } from "../read_context.ts";
import { inside, type Place } from "../place.ts";
import { argument, type Written } from "./source_type_nodes.ts";

/** Converts a serializable standard library type, such as Date or Map; returns undefined for any other. */
export function convertBuiltin(
  context: ReadContext,
  name: string,
  type: ts.Type,
  place: Place,
  written: Written,
): Type | undefined {
  const parameters = context.checker.getTypeArguments(type as ts.TypeReference);
  const part = (index: number, step: string): Type =>
    context.convertType(context, parameters[index]!, inside(place, step), argument(context, written, index));
  switch (name) {
    case "Date":
      return { kind: "date" };
    case "Uint8Array":
    case "Buffer":
      return { kind: "bytes" };
    case "Set":
    case "ReadonlySet":
      return { kind: "set", items: part(0, "[]") };
    case "Map":
    case "ReadonlyMap": {
      const key = part(0, "[key]");
      context.unionChecks.mapKey(key, inside(place, "[key]"));
      return { kind: "map", key, value: part(1, "[value]") };
    }
    // Treat the wrapper types as the primitives, which is what users mean.
    case "String":
      return { kind: "string" };
    case "Number":
      return { kind: "number" };
    case "Boolean":
      return { kind: "boolean" };
    default:
      return undefined;
  }
}

/** Whether a standard library type can be serialized although it has methods. */
export function isSentWhole(name: string): boolean {
  return /^(Date|Uint8Array|Buffer|(Readonly)?(Set|Map))$/.test(name);
}

/** The library's types that people try to send, and what to write instead. */
const INSTEAD: { [name: string]: string } = {
  Promise: "await it, and write the type of its value",
  PromiseLike: "await it, and write the type of its value",
  AsyncGenerator: "a stream can only be a whole result or a whole parameter",
  AsyncIterable: "a stream can only be a whole result or a whole parameter",
  AsyncIterableIterator: "a stream can only be a whole result or a whole parameter",
  AsyncIterator: "a stream can only be a whole result or a whole parameter",
  AsyncIteratorObject: "a stream can only be a whole result or a whole parameter",
  ReadableStream: "a stream can only be a whole result or a whole parameter",
  Generator: "write an array, or make the stream the whole result",
  Iterable: "write an array, or AsyncIterable for a stream",
  Iterator: "write an array, or AsyncIterable for a stream",
  IterableIterator: "write an array, or AsyncIterable for a stream",
  IteratorObject: "write an array, or AsyncIterable for a stream",
  ArrayLike: "write an array",
  WeakMap: "write a Map",
  WeakSet: "write a Set",
  WeakRef: "write the type of what it refers to",
  RegExp: "send its source as a string",
  Error: "throw it to fail the call, or send its message as a string",
  Function: "send data; to be told of what happens, return an AsyncIterable",
  CallableFunction: "send data; to be told of what happens, return an AsyncIterable",
  Symbol: "use a string, or a union of string literals",
  Object: "write an interface, or Record<string, unknown>",
  BigInt: "write bigint",
  URL: "send its href as a string",
  URLSearchParams: "send it as a string, or as Record<string, string>",
  Headers: "write Record<string, string>",
  Request: "send what is needed of it, such as its url and its bytes",
  Response: "send what is needed of it, such as its status and its bytes",
  Blob: "write Uint8Array",
  File: "write Uint8Array, and its name as a string",
  FormData: "write an interface with its fields",
  ArrayBuffer: "write Uint8Array",
  SharedArrayBuffer: "write Uint8Array",
  DataView: "write Uint8Array",
  ArrayBufferView: "write Uint8Array",
  AbortSignal: 'a caller cancels the call itself: see context().signal of "cell"',
  WritableStream: "return an AsyncIterable instead",
  Timer: "send how long is left as a number",
  Timeout: "send how long is left as a number",
};

/**
 * Whether a standard library type is refused although it is all data. Errors are, because a stack trace must not leak.
 */
function isRefused(name: string): boolean {
  return Object.hasOwn(INSTEAD, name) || /Error$/.test(name);
}

/** The hint for a type of the library that cannot cross the wire. */
export function hintFor(name: string): string {
  if (/^(Int8|Uint8Clamped|Int16|Uint16|Int32|Uint32|Float16|Float32|Float64)Array$/.test(name)) {
    return "write number[], or Uint8Array for its bytes";
  }
  if (/^Big(Int|Uint)64Array$/.test(name)) return "write bigint[], or Uint8Array for its bytes";
  if (/Error$/.test(name)) return INSTEAD["Error"]!;
  return Object.hasOwn(INSTEAD, name) ? INSTEAD[name]! : "write an interface with the data that is needed of it";
}

/**
 * Whether a type is an array, a tuple or a library type with behaviour. These are not sent as objects with properties.
 */
export function isContainer(context: ReadContext, type: ts.Type): boolean {
  const { checker } = context;
  if (checker.isArrayType(type) || checker.isTupleType(type)) return true;
  return isLibraryType(type) && hasBehaviour(context, type);
}

/** Whether a type is declared by TypeScript's library, the SDK, Bun or Node. */
export function isLibraryType(type: ts.Type): boolean {
  const symbol = type.getSymbol();
  return symbol !== undefined && isFromLibrary(symbol);
}

/** Whether a type of the library is more than data: its methods would be lost. */
export function hasBehaviour(context: ReadContext, type: ts.Type): boolean {
  const { SymbolFlags } = context.compiler;
  return isRefused(type.symbol.name) || type.getCallSignatures().length > 0 ||
    type.getConstructSignatures().length > 0 ||
    context.checker.getPropertiesOfType(type).some((property) => property.flags & SymbolFlags.Method);
}
