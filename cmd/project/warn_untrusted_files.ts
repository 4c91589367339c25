import { passedOver } from "../../lib/host/file_trust/mod.ts";
import { warn } from "../terminal/warn.ts";

/**
 * Warns of files near the sources that are ignored because other users can write them, or because they are misnamed.
 */
export function warnUntrustedFiles(sources: readonly string[]): void {
  warn(new Set(sources.flatMap(passedOver)));
}
