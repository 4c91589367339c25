import type { Schema } from "../../schema/mod.ts";
import { type CalledService, untypedCall } from "./untyped_call.ts";

/** A remote method as the importing code sees it. */
export type RemoteFunction = (...args: unknown[]) => Promise<unknown> | AsyncGenerator<unknown, void, void>;

/** The source of a service's function names: its schema, or else the names that the importer uses. */
export type KnownMethods = { readonly schema: Schema } | { readonly names: readonly string[] };

/** The exports of the module "cell:SERVICE": one function per method. The connection is made by the first call. */
export function remoteFunctions(remote: CalledService, known: KnownMethods): Record<string, RemoteFunction> {
  // A method may be named like anything, __proto__ included: properties are defined, on an object without a prototype.
  const functions: Record<string, RemoteFunction> = Object.create(null);
  const names = "schema" in known ? Object.keys(known.schema.methods) : new Set(known.names);
  for (const name of names) {
    const value = "schema" in known ? typed(remote, known.schema, name) : untypedFunction(remote, name);
    Object.defineProperty(value, "name", { value: name });
    Object.defineProperty(functions, name, { value, enumerable: true });
  }
  return functions;
}

function typed(remote: CalledService, schema: Schema, method: string): RemoteFunction {
  return schema.methods[method]?.resultStream
    ? (...args) => remote.stream(method, args)
    : (...args) => remote.call(method, args);
}

/** The function of a method of which only the name is known. */
export function untypedFunction(remote: CalledService, method: string): RemoteFunction {
  return (...args) => untypedCall(remote, method, args);
}
