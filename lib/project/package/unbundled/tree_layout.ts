import { lstatSync, realpathSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { orElse } from "../../../base/mod.ts";
import { isInstalled } from "../bundler/import_graph.ts";
import { commonFolder } from "../bundler/source_map.ts";
import { LINKED_FOLDER, PROJECT_FOLDER } from "../format/tree_manifest.ts";
import { isInside, kindOf } from "./file_patterns.ts";

/** The files and the links that a tree will hold, by their paths on this machine. */
export class TreeContent {
  /** The real paths of the files. */
  readonly files = new Set<string>();
  /** Where each link leads. */
  readonly links = new Map<string, string>();
  readonly #realPaths = new Map<string, string>([["/", "/"]]);

  /** Adds a file and the links on the way to it; returns its real path. */
  add(path: string): string {
    const real = this.follow(path);
    this.files.add(real);
    return real;
  }

  /** Whether a path leads to one of the files, or to a folder with one. */
  holds(path: string): boolean {
    const real = orElse(() => realpathSync(path), undefined);
    if (real === undefined || this.files.has(real)) return real !== undefined;
    return kindOf(real) === "folder" && this.files.values().some((file) => isInside(file, real));
  }

  /** Adds a link if it leads to what the tree holds, and not to a folder around itself. Returns whether it does. */
  addLinkToContent(link: string): boolean {
    if (!this.holds(link) || isInside(link, realpathSync(link))) return false;
    this.follow(link);
    return true;
  }

  /** Adds the links on the way to a path; returns its real path. A path that leads nowhere stays as it is. */
  follow(path: string): string {
    let real = this.#realPaths.get(path);
    if (real !== undefined) return real;
    const near = join(this.follow(dirname(path)), path.slice(path.lastIndexOf("/") + 1));
    try {
      real = lstatSync(near).isSymbolicLink() ? realpathSync(near) : near;
    } catch {
      real = near;
    }
    if (real !== near) this.links.set(near, real);
    this.#realPaths.set(path, real);
    return real;
  }
}

/**
 * Gives each path of a tree its name in the package. The innermost folder around the user's files becomes `app`. A
 * `node_modules` elsewhere, which a link leads to, gets a number below `linked`: so no name holds a path of this machine.
 */
export class TreeLayout {
  readonly root: string;
  readonly #outside: string[];

  /** `entry` and `others` get a name below `app`, even if they are not among the files. */
  constructor({ files, links }: TreeContent, entry: string, others: readonly string[] = []) {
    const paths = [...files, ...links.keys(), ...others];
    const own = paths.filter((path) => !isInstalled(`${path}/`));
    const parents = [...new Set(paths.filter((path) => isInstalled(`${path}/`)).map(parentOfModules))];
    const above = parents.filter((parent) => [entry, ...own].some((path) => path.startsWith(`${parent}/`)));
    this.root = commonFolder([entry, ...own, ...above.map((parent) => `${parent}/node_modules`)]);
    this.#outside = parents.filter((parent) => !this.#isInside(parent)).sort();
  }

  /** Returns a path's name in the package, or undefined if it is outside the tree. */
  nameOf(path: string): string | undefined {
    if (this.#isInside(path)) return join(PROJECT_FOLDER, relative(this.root, path));
    const index = isInstalled(`${path}/`) ? this.#outside.indexOf(parentOfModules(path)) : -1;
    return index === -1 ? undefined : join(LINKED_FOLDER, String(index), relative(this.#outside[index]!, path));
  }

  #isInside(path: string): boolean {
    return isInside(path, this.root);
  }
}

/** The folder of the outermost `node_modules` of a path. */
function parentOfModules(path: string): string {
  return path.slice(0, `${path}/`.indexOf("/node_modules/"));
}
