import { findAbove } from "../../../host/file_trust/mod.ts";

/** The tsconfig.json that applies to a source file: the nearest one, in its folder or above, that counts for it. */
export function configFileOf(source: string): string | undefined {
  return findAbove(source, "tsconfig.json").path;
}
