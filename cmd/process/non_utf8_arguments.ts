import { isUtf8 } from "node:buffer";
import { UsageError } from "../../lib/base/mod.ts";
import { ownArgumentBytes } from "../../lib/host/sys/mod.ts";

/**
 * Throws UsageError if one of the last `count` arguments is not UTF-8. The runtime replaces invalid bytes with U+FFFD,
 * which would merge distinct keys and corrupt values or passwords. The raw bytes are available only on Linux.
 */
export function refuseNonUtf8Arguments(count: number): void {
  for (const [index, bytes] of ownArgumentBytes().slice(-count).entries()) {
    if (!isUtf8(bytes)) {
      throw new UsageError(`argument ${index + 1}: it is not UTF-8. Set your terminal to UTF-8, or convert the text`);
    }
  }
}
