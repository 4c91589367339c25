import { COMMAND_SERVICE } from "../../lib/base/mod.ts";
import { exampleWords } from "../../lib/schema/json/mod.ts";
import type { RoleEntry } from "../../lib/service/role/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import { isAllowed, parseAccessList } from "../../lib/service/mod.ts";
import { withoutProxyMethods } from "../../lib/service/proxy_protocol/mod.ts";

/** The information about a service that `firstExample` needs. */
export interface ExampleFacts {
  readonly role?: RoleEntry;
  /** The service's access list, from `[cell.access] allow`. */
  readonly allow?: readonly string[] | undefined;
}

/** Returns a `cell call` command line with an example for each required argument of a method. */
export function exampleCall(service: string, method: string, schema: Schema): string {
  return ["cell call", service, method, ...exampleWords(schema.methods[method]!, schema.types)].join(" ");
}

/**
 * Returns a usage hint for a service that has just started: its role's example, or else a call of its first method, or
 * else the tag of its first macro. Undefined if the service has no methods, or its access list excludes the command
 * line.
 */
export function firstExample(service: string, schema: Schema, { role, allow }: ExampleFacts): string | undefined {
  if (allow !== undefined && !isAllowed(parseAccessList(allow), COMMAND_SERVICE)) return undefined;
  if (role?.example !== undefined && role.name === service) return role.example;
  const names = Object.keys(withoutProxyMethods(schema).methods);
  const first = names.find((name) => !schema.methods[name]!.macro);
  if (first !== undefined) return exampleCall(service, first, schema);
  return names.length === 0 ? undefined : `/** @expand ${service}.${names[0]} */ on an interface, then: cell expand`;
}
