import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { LARGE_PACKAGE, MANIFEST_FILE, type PackageManifest, parseManifest, sha256Of } from "../format/mod.ts";
import { atOnce } from "./disk_steps.ts";
import { packagePath, verifiedPackage } from "./open_package.ts";
import { PackageDraft, type StoredPackage, storedState } from "./package_draft.ts";
import { fillDraft } from "./write_package.ts";

/** Throws RESOURCE_EXHAUSTED for a package that is too large for the registry, which holds its files in memory. */
export function assertSmall({ service, largeBytes }: PackageManifest): void {
  if (largeBytes === undefined) return;
  throw new CellError(
    "RESOURCE_EXHAUSTED",
    `${service} is ${LARGE_PACKAGE}, which the registry does not carry. Use cell deploy, or an image`,
  );
}

/** All files of a package by name, with its manifest. Throws like `openPackage` and `assertSmall`. */
export function packageFiles(sha256: string, path: string = packagePath(sha256)): Map<string, Uint8Array> {
  const manifest = verifiedPackage(path, sha256);
  assertSmall(manifest);
  const names = [MANIFEST_FILE, ...Object.keys(manifest.files)];
  return new Map(names.map((name) => [name, readFileSync(join(path, name))]));
}

/**
 * Verifies untrusted files against `sha256` and stores them as a package. Files that the manifest does not list are
 * ignored. On a mismatch it stores nothing, and throws DATA_LOSS with the file's name. Also throws like
 * `assertSmall`.
 */
export function storeFiles(sha256: string, files: ReadonlyMap<string, Uint8Array>): StoredPackage {
  const checked = (name: string, hash: string): [string, Uint8Array] => {
    const bytes = files.get(name);
    if (bytes !== undefined && sha256Of(bytes) === hash) return [name, bytes];
    const why = bytes === undefined ? "is missing" : "has a wrong hash";
    throw new CellError("DATA_LOSS", `${name} of the package ${sha256.slice(0, 8)} ${why}`);
  };
  const [, manifestBytes] = checked(MANIFEST_FILE, sha256);
  const manifest = parseManifest(new TextDecoder().decode(manifestBytes), MANIFEST_FILE);
  assertSmall(manifest);
  const contents = Object.entries(manifest.files).map(([name, hash]) => checked(name, hash));
  if (atOnce(storedState(sha256)) === "whole") return { sha256, path: packagePath(sha256), isNew: false };
  using draft = new PackageDraft();
  fillDraft(draft, manifest, contents);
  draft.add(MANIFEST_FILE, manifestBytes);
  return atOnce(draft.place(sha256));
}
