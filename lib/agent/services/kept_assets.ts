import { existsSync, realpathSync, rmdirSync, statSync } from "node:fs";
import { link, mkdir, readFile, rename, rm, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { KeyedMutex, setBounded, toCellError, tolerating } from "../../base/mod.ts";
import { assetFolder, assetFolders } from "../../host/home/mod.ts";
import { namesIfPresent } from "../../host/sys/mod.ts";
import { allowsLinks, packageManifest, packagePath, programSettings } from "../../package/mod.ts";
import { HashedAssets, keptPackagesIn } from "../../service/assets/mod.ts";

/**
 * The most packages of a service whose assets stay although its stored state no longer names them: failed releases, and
 * the history of a service.
 */
export const PAST_PACKAGES_MAX = 12;
/** The name under which a package's assets are collected, so that an interruption leaves no incomplete set. */
const DRAFT = "draft";
const REMEMBERED_PACKAGES_MAX = 2000;

/** The packages that are no static site. Each deploy updates all services, and must not parse all their manifests. */
const withoutSite = new Map<string, true>();

/** Keeps the hashed assets of a service's releases in its asset folder, while the node has their packages. */
export class KeptAssets {
  readonly #updates = new KeyedMutex();

  /** `packagesOf` returns the packages that a service runs or may go back to; undefined if it is not deployed. */
  constructor(
    private readonly packagesOf: (service: string) => readonly string[] | undefined,
    private readonly log: (line: string) => void,
  ) {}

  /** Updates the folder of a service that has changed. A failure is logged, and the next update tries again. */
  async update(service: string): Promise<void> {
    try {
      const needed = this.packagesOf(service);
      await this.#updates.run(service, () => needed === undefined ? this.#remove(service) : keep(service, needed));
    } catch (error) {
      this.log(`warn: keeping the hashed assets of ${service}: ${toCellError(error).message}`);
    }
  }

  /** Updates all folders, after packages were added or removed. A failure is logged. */
  async updateAll(): Promise<void> {
    try {
      for (const service of namesIfPresent(assetFolders())) await this.update(service);
    } catch (error) {
      this.log(`warn: keeping the hashed assets: ${toCellError(error).message}`);
    }
  }

  async #remove(service: string): Promise<void> {
    const folder = assetFolder(service);
    if (!existsSync(folder)) return;
    for (const name of namesIfPresent(folder)) await rm(join(folder, name), { recursive: true });
    // If the name was deployed again meanwhile, a sandbox may have mounted the folder.
    if (this.packagesOf(service) === undefined) rmdirSync(folder);
  }
}

/** Throws the error of the first damaged package, after it has kept the assets of the others. */
async function keep(service: string, needed: readonly string[]): Promise<void> {
  const folder = assetFolder(service);
  const isStored = (sha256: string): boolean => existsSync(packagePath(sha256));
  const neededAtMs = (sha256: string): number => statSync(join(folder, sha256)).mtimeMs;
  const past = keptPackagesIn(folder).filter((sha256) => !needed.includes(sha256) && isStored(sha256))
    .sort((one, other) => neededAtMs(other) - neededAtMs(one));
  const kept = [...needed.filter(isStored), ...past.slice(0, PAST_PACKAGES_MAX)];
  for (const name of namesIfPresent(folder)) {
    if (!kept.includes(name)) await rm(join(folder, name), { recursive: true });
  }
  const errors: unknown[] = [];
  for (const sha256 of needed.filter(isStored)) {
    const path = join(folder, sha256);
    try {
      await (existsSync(path) ? utimes(path, new Date(), new Date()) : linkAssets(sha256, folder));
    } catch (error) {
      errors.push(error);
      await rm(join(folder, DRAFT), { recursive: true, force: true });
    }
  }
  if (errors.length > 0) throw errors[0];
}

async function linkAssets(sha256: string, folder: string): Promise<void> {
  if (withoutSite.has(sha256)) return;
  const manifest = packageManifest(sha256);
  const { http } = programSettings(manifest);
  if (http?.static === undefined || manifest.tree?.folder === undefined) {
    return void setBounded(withoutSite, sha256, true, REMEMBERED_PACKAGES_MAX);
  }
  const path = realpathSync(packagePath(sha256));
  const named = join(path, manifest.tree.folder, http.static);
  const root = tolerating(["ENOENT"], () => realpathSync(named));
  if (root === undefined) return;
  const prefix = http.path === "/" ? "" : http.path;
  const hashed = new HashedAssets(root, prefix);
  const draft = join(folder, DRAFT);
  await mkdir(draft, { recursive: true, mode: 0o700 });
  for (const [packed, hash] of Object.entries(manifest.files)) {
    const file = join(path, packed);
    const name = file.slice(root.length);
    if (!file.startsWith(`${root}/`) || !hashed.has(name)) continue;
    const target = join(draft, join("/", prefix, name));
    await mkdir(dirname(target), { recursive: true, mode: 0o700 });
    // The cache may lie on another file system, or on one without hard links.
    const isLinked = await link(file, target).then(() => true, () => false);
    // Ask after linking: a worker that forbids links later finds this one, and takes a copy for itself.
    if (!isLinked || !allowsLinks(path)) await copyIfIntact(file, hash, target);
  }
  await rename(draft, join(folder, sha256));
}

/** Replaces `target` with a copy of a packed file, or removes it if the release has changed the file. */
async function copyIfIntact(file: string, hash: string, target: string): Promise<void> {
  await rm(target, { force: true });
  const bytes = await readFile(file);
  if (Bun.CryptoHasher.hash("sha256", bytes, "hex") === hash) await writeFile(target, bytes, { mode: 0o400 });
}
