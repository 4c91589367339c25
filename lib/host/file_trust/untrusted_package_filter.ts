import { basename } from "node:path";
import { inspectPath, usersThatCount } from "./ownership.ts";

const NODE_MODULES = /^.*?\/node_modules(?=\/|$)/;

/** Detects paths inside untrusted packages, so that module resolution can ignore them. */
export class UntrustedPackageFilter {
  readonly #users: ReadonlySet<number>;
  readonly #places = new Map<string, boolean>();

  constructor(source: string) {
    this.#users = usersThatCount(source);
  }

  /**
   * Whether a path is an untrusted package.json or inside an untrusted node_modules. All contents of a trusted
   * node_modules are trusted.
   */
  has(path: string): boolean {
    const place = NODE_MODULES.exec(path)?.[0] ?? (basename(path) === "package.json" ? path : undefined);
    if (place === undefined) return false;
    return this.#places.getOrInsertComputed(place, () => inspectPath(place, this.#users)?.objection !== undefined);
  }
}
