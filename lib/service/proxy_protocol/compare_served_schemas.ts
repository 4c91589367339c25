import { type Change, compareSchemas, type Schema } from "../../schema/mod.ts";
import { PROXY_METHODS, withoutProxyMethods } from "./proxy_methods.ts";

/** `[cell.ports]` is not among them: only gateways use it, and closing a port must not need `--force`. */
const TABLES = [
  { path: "[cell.http]", method: PROXY_METHODS.get, traffic: "HTTP requests" },
  { path: "[cell.tcp]", method: PROXY_METHODS.tcp, traffic: "TCP connections" },
] as const;

/** Like `compareSchemas`, but reports added or removed proxy methods as one change of `[cell.http]` or `[cell.tcp]`. */
export function compareServedSchemas(old: Schema, current: Schema): Change[] {
  const ofTables = TABLES.flatMap(({ path, method, traffic }) => {
    const had = Object.hasOwn(old.methods, method);
    const has = Object.hasOwn(current.methods, method);
    const message = has ? "the table is new" : `the table is gone, so the service takes no ${traffic}`;
    return had === has ? [] : [{ path, compatible: has, message }];
  });
  return [...ofTables, ...compareSchemas(withoutProxyMethods(old), withoutProxyMethods(current))];
}
