import { CellError, nameList, tolerating } from "../../base/mod.ts";
import { derivePackage, packageManifest, withProtections } from "../../package/mod.ts";

/** The package that a rollback deploys, and the line that tells the user what it keeps. */
export interface ProtectedPackage {
  readonly package: string;
  readonly warnings: string[];
}

/**
 * Returns the package `earlier` with the stricter protections of the `present` packages, and stores it if it is new.
 * Throws like `packageManifest` for `earlier`, and like `withProtections` and `derivePackage`.
 */
export async function protectedPackage(earlier: string, present: readonly string[]): Promise<ProtectedPackage> {
  let manifest = packageManifest(earlier);
  const kept = new Set<string>();
  for (const sha256 of present) {
    // A rollback may be what repairs a damaged package. Its preview calls the settings unknown, so the command asks.
    const other = tolerating(CellError, () => packageManifest(sha256));
    if (other === undefined) continue;
    const stricter = withProtections(manifest, other);
    manifest = stricter.manifest;
    for (const name of stricter.kept) kept.add(name);
  }
  if (kept.size === 0) return { package: earlier, warnings: [] };
  const text = `${manifest.service} keeps its present ${nameList([...kept])}, because a rollback removes no ` +
    "protection. To loosen one, deploy a cell.toml that says so";
  return { package: await derivePackage(earlier, manifest), warnings: [text] };
}
