import { passedOver } from "../../lib/host/file_trust/mod.ts";
import { warn } from "../terminal/warn.ts";

/** Says which files around the sources, files or folders, do not count: others can write them, or they are misnamed. */
export function warnUntrustedFiles(sources: readonly string[]): void {
  warn(new Set(sources.flatMap(passedOver)));
}
