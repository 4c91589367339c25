import { findAbove } from "../../../host/file_trust/mod.ts";

/** Returns the nearest trusted tsconfig.json in a source file's folder or above. */
export function configFileOf(source: string): string | undefined {
  return findAbove(source, "tsconfig.json").path;
}
