import { readdirSync } from "node:fs";
import { tolerating } from "../../base/mod.ts";

/** The hashes of the packages in an asset folder. */
export function keptPackagesIn(folder: string): string[] {
  const names = tolerating(["ENOENT", "EACCES"], () => readdirSync(folder)) ?? [];
  return names.filter((name) => /^[0-9a-f]{64}$/.test(name));
}
