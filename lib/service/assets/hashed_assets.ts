import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { hasHexHash, isCode, isMedia, isNextStatic, mayBeHashed } from "./asset_names.ts";
import { hashedByLayout, hashedByManifest } from "./vite_build.ts";

/** Matches the manifests of Propshaft and Sprockets, which hash every file below `assets`. */
const RAILS_MANIFEST = /^\.(?:manifest|sprockets-manifest-\w+)\.json$/;

/** Tells which files of a build have a hash of their content in their name. It reads the build on first use. */
export class HashedAssets {
  #ofManifest: ReadonlySet<string> | undefined;
  #hasRailsManifest: boolean | undefined;
  readonly #ofFolder = new Map<string, ReadonlySet<string>>();

  /** The build is in the folder `root`, and is served below `prefix`, which has no final slash. */
  constructor(private readonly root: string, private readonly prefix: string) {}

  /** Whether an existing file is hashed. `name` is its path in the build, with a leading slash. */
  has(name: string): boolean {
    const path = this.prefix + name;
    if (!mayBeHashed(path)) return false;
    if (isNextStatic(path)) return true;
    if (hasHexHash(name) && (isCode(name) || this.#isWebpackMedia(name) || this.#isRailsMedia(name))) return true;
    const listed = this.#ofManifest ??= hashedByManifest(this.root);
    return (listed.size > 0 ? listed : this.#hashedIn(dirname(name))).has(name);
  }

  #isWebpackMedia(name: string): boolean {
    return isMedia(name) && name.startsWith("/static/media/") && existsSync(join(this.root, "asset-manifest.json"));
  }

  #isRailsMedia(name: string): boolean {
    if (!isMedia(name) || !name.startsWith("/assets/")) return false;
    return this.#hasRailsManifest ??= readdirSync(join(this.root, "assets")).some((file) => RAILS_MANIFEST.test(file));
  }

  #hashedIn(folder: string): ReadonlySet<string> {
    return this.#ofFolder.getOrInsertComputed(folder, () => hashedByLayout(this.root, folder));
  }
}
