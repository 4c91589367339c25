import { UsageError } from "../../../lib/base/mod.ts";

/**
 * Returns the keys that a command selects: one key or a prefix. Throws UsageError unless exactly one of them is given.
 */
export function selectedKeys(
  key: string | undefined,
  prefix: string | undefined,
): { key: string } | { prefix: string } {
  if (key !== undefined && prefix !== undefined) throw new UsageError("a key or --prefix: give one of them");
  if (key !== undefined) return { key };
  if (prefix !== undefined) return { prefix };
  throw new UsageError("which key? --prefix P is about all that begin with P, `cell kv ls` lists them");
}
