import { type Change, compareSchemas, positionsOf, type Schema } from "../../schema/mod.ts";
import { PROXY_METHODS, withoutProxyMethods } from "./proxy_methods.ts";

/** `[cell.ports]` is not among them: only gateways use it, and closing a port must not need `--force`. */
const TABLES = [
  { path: "[cell.http]", method: PROXY_METHODS.get, traffic: "HTTP requests" },
  { path: "[cell.tcp]", method: PROXY_METHODS.tcp, traffic: "TCP connections" },
] as const;

/** The way on after a breaking change within one species, which `--parallel` cannot run beside itself. */
export const MOVED_NAMES_ADVICE =
  "Keep the order, give the changed method another name, or replace it nevertheless with --force.";

/**
 * Like `compareSchemas`, but reports added or removed proxy methods as one change of `[cell.http]` or `[cell.tcp]`.
 * Within one species it compares only if a name may have moved.
 */
export function compareServedSchemas(old: Schema, current: Schema): Change[] {
  if (old.species === current.species && positionsOf(old) === positionsOf(current)) return [];
  const ofTables = TABLES.flatMap(({ path, method, traffic }) => {
    const had = Object.hasOwn(old.methods, method);
    const has = Object.hasOwn(current.methods, method);
    const message = has ? "the table is new" : `the table is gone, so the service takes no ${traffic}`;
    return had === has ? [] : [{ path, compatible: has, message }];
  });
  return [...ofTables, ...compareSchemas(withoutProxyMethods(old), withoutProxyMethods(current))];
}
