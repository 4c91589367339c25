import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { home, nodeFile, readNodeFile, REGISTRY_DEFAULTS } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { type DiskSteps, inTurns } from "./disk_steps.ts";
import { packagePath } from "./open_package.ts";

const FOLDER_MODE = 0o700;
const PINNED = "pinned\n";

/**
 * Offers a stored registry package to peers, and protects it from `prunePackages` within the limit `[registry] keep`. A
 * pinned package is exempt from that limit, which is meant for an author's package that no git mirror has. Throws like
 * `replaceFile`.
 */
export function offerPackage(sha256: string, { isPinned = false }: { isPinned?: boolean } = {}): void {
  write(markOf(sha256), isPinned || isPinnedPackage(sha256) ? PINNED : "");
}

/**
 * Whether other nodes may download a package from this node. That applies only to registry packages, never to those
 * deployed from source.
 */
export function isOffered(sha256: string): boolean {
  return existsSync(markOf(sha256)) && existsSync(packagePath(sha256));
}

/**
 * Records that a package is known to be public: this machine has published it as open, or got it from outside its
 * cluster. A release alone does not prove that, since its author can name any hash. Throws like `replaceFile`.
 */
export function markOpen(sha256: string): void {
  write(openMarkOf(sha256), "");
}

/** Whether a package is offered, and has the mark of `markOpen`. */
export function isOpenPackage(sha256: string): boolean {
  return isOffered(sha256) && existsSync(openMarkOf(sha256));
}

/** Returns the hashes of the offered packages, most recently installed or published first. */
export function offeredPackages(): string[] {
  const folder = join(home(), "registry", "offered");
  const names = existsSync(folder) ? readdirSync(folder) : [];
  return names.filter((name) => /^[0-9a-f]{64}$/.test(name) && isOffered(name))
    .map((name) => ({ name, atMs: statSync(markOf(name), { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.atMs - a.atMs)
    .map(({ name }) => name);
}

/** The file with the sources that a package was built from. It need not exist; peers get it with the package. */
export function storedSourceFile(sha256: string): string {
  return join(home(), "registry", "sources", basename(packagePath(sha256)));
}

/** Stores the sources of a package. Throws as `replaceFile`. */
export function storeSource(sha256: string, bytes: Uint8Array): void {
  write(storedSourceFile(sha256), bytes);
}

/**
 * Stops offering the oldest packages until the rest fit into `[registry] keep`, and returns the rest. Pinned packages
 * and those in `needed` always stay, and do not count towards the limit.
 */
export async function trimOffered(needed: ReadonlySet<string>): Promise<string[]> {
  const offered = offeredPackages();
  const staying = offered.filter((sha256) => needed.has(sha256) || isPinnedPackage(sha256));
  if (staying.length === offered.length) return staying;
  const { keepBytes } = readNodeFile(nodeFile())?.registry ?? REGISTRY_DEFAULTS;
  let totalBytes = 0;
  for (const sha256 of new Set(offered).difference(new Set(staying))) {
    for (const path of [packagePath(sha256), storedSourceFile(sha256)]) totalBytes += await inTurns(bytesOf(path));
    if (totalBytes <= keepBytes) staying.push(sha256);
    else removeOffer(sha256);
  }
  return staying;
}

/** The size of a stored package with its sources. */
export async function packageBytes(sha256: string): Promise<number> {
  return await inTurns(bytesOf(packagePath(sha256))) + await inTurns(bytesOf(storedSourceFile(sha256)));
}

/** Stops offering an open package unless it is pinned, so that `prunePackages` removes it once no release needs it. */
export function stopOffering(sha256: string): void {
  if (isPinnedPackage(sha256) || !isOpenPackage(sha256)) return;
  removeOffer(sha256);
  // A young package would be spared, since a deploy may be about to use it.
  tolerating(["ENOENT"], () => utimesSync(packagePath(sha256), 0, 0));
}

function* bytesOf(path: string): DiskSteps<number> {
  const found = lstatSync(path, { throwIfNoEntry: false });
  yield;
  if (!found?.isDirectory()) return found?.isFile() ? found.size : 0;
  let bytes = 0;
  for (const name of tolerating(["ENOENT"], () => readdirSync(path)) ?? []) bytes += yield* bytesOf(join(path, name));
  return bytes;
}

function removeOffer(sha256: string): void {
  for (const path of [openMarkOf(sha256), markOf(sha256), storedSourceFile(sha256)]) rmSync(path, { force: true });
}

function openMarkOf(sha256: string): string {
  return join(home(), "registry", "open", basename(packagePath(sha256)));
}

function isPinnedPackage(sha256: string): boolean {
  return existsSync(markOf(sha256)) && readFileSync(markOf(sha256), "utf8") === PINNED;
}

function markOf(sha256: string): string {
  return join(home(), "registry", "offered", basename(packagePath(sha256)));
}

function write(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(path), { recursive: true, mode: FOLDER_MODE });
  replaceFile(path, content);
}
