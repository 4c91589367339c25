import { isUtf8 } from "node:buffer";
import { wrongByte } from "../../lib/base/mod.ts";
import { ownArgumentBytes } from "../../lib/host/sys/mod.ts";
import { UsageError } from "./usage_error.ts";

/**
 * Throws UsageError if one of the last `count` arguments is not UTF-8. The runtime has put U+FFFD in the place of such bytes, so
 * two keys would become one, and a value or a password would be stored damaged. Only Linux shows the bytes.
 */
export function refuseNonUtf8Arguments(count: number): void {
  for (const [index, bytes] of ownArgumentBytes().slice(-count).entries()) {
    if (!isUtf8(bytes)) throw new UsageError(`argument ${index + 1}: ${wrongByte(bytes)}`);
  }
}
