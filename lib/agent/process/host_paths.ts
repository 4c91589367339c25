import { readdirSync } from "node:fs";
import { hostMountsIn, hostPathsOf } from "../../base/mod.ts";
import { packagesDirectory } from "../../host/home/mod.ts";
import type { HostPaths } from "../../host/sandbox/mod.ts";
import { pendingHostPaths, resolveHostPaths } from "../../image/container/mod.ts";
import { imageOfPackage } from "../../package/mod.ts";

const NO_IMAGE = { mounts: {} };

/** The folders and devices that a stored package gets from this machine now. Throws like `resolveHostPaths`. */
export function hostPathsOfPackage(sha256: string): HostPaths {
  return resolveHostPaths(imageOfPackage(sha256) ?? NO_IMAGE, writableFolders);
}

/** Resolves when `hostPathsOfPackage` is up to date. Undefined if it already is. */
export function pendingPathsOfPackage(sha256: string): Promise<unknown> | undefined {
  return pendingHostPaths(hostPathsOf(imageOfPackage(sha256) ?? NO_IMAGE));
}

/** Stopped services and earlier releases count too, because the links that they have made stay. */
function writableFolders(): string[] {
  const mounts = readdirSync(packagesDirectory()).flatMap((name) => hostMountsIn(imageOfPackage(name)?.mounts ?? {}));
  return [...new Set(mounts.filter(({ isReadOnly }) => !isReadOnly).map(({ path }) => path))];
}
