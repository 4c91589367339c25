import { basename } from "node:path";
import { inspectPath, usersThatCount } from "./ownership.ts";

const NODE_MODULES = /^.*?\/node_modules(?=\/|$)/;

/** Says of paths whether they lead into packages that do not count for a source file, so that no import finds them. */
export class UntrustedPackageFilter {
  readonly #users: ReadonlySet<number>;
  readonly #places = new Map<string, boolean>();

  constructor(source: string) {
    this.#users = usersThatCount(source);
  }

  /** What is in a node_modules that counts was installed by somebody who counts. */
  has(path: string): boolean {
    const place = NODE_MODULES.exec(path)?.[0] ?? (basename(path) === "package.json" ? path : undefined);
    if (place === undefined) return false;
    let isHidden = this.#places.get(place);
    if (isHidden === undefined) {
      isHidden = inspectPath(place, this.#users)?.objection !== undefined;
      this.#places.set(place, isHidden);
    }
    return isHidden;
  }
}
