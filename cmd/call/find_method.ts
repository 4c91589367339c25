import { CellError, didYouMean } from "../../lib/base/mod.ts";
import type { Method, Schema } from "../../lib/schema/mod.ts";

/** The maximum number of methods listed in the error for an unknown method, when no method has a similar name. */
const LISTED_MAX = 10;

/** Returns a method of a service. Throws NOT_FOUND, with similar names or a list of the methods. */
export function findMethod(schema: Schema, name: string): Method {
  const method = Object.hasOwn(schema.methods, name) ? schema.methods[name] : undefined;
  if (method !== undefined) return method;
  const names = Object.keys(schema.methods);
  const listed = names.slice(0, LISTED_MAX).join(", ") + (names.length > LISTED_MAX ? ", ..." : "");
  const hint = didYouMean(name, names) || ` It has ${listed || "none"}.`;
  throw new CellError("NOT_FOUND", `${schema.name} has no method "${name}".${hint}`);
}
