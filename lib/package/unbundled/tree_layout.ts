import { lstatSync, realpathSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { orElse } from "../../base/mod.ts";
import { commonFolder, isInstalled } from "../bundler/mod.ts";
import { LINKED_FOLDER, PROJECT_FOLDER } from "../format/mod.ts";
import { type SourceFile, sourceFile } from "../store/mod.ts";
import { isInside, kindOf } from "./file_patterns.ts";

/** The files and symbolic links that an unbundled package will contain, by their paths on this machine. */
export class TreeContent {
  /** The real paths of the files. */
  readonly files = new Set<string>();
  /** The target of each symbolic link. */
  readonly links = new Map<string, string>();
  readonly #realPaths = new Map<string, string>([["/", "/"]]);
  readonly #described = new Map<string, SourceFile>();

  /** Adds a file and the links on the way to it; returns its real path. */
  add(path: string): string {
    const real = this.follow(path);
    this.files.add(real);
    return real;
  }

  /** Describes a file as it was at the first call, so that all steps of a build share one system call for it. */
  describe(file: string): SourceFile {
    return this.#described.getOrInsertComputed(file, sourceFile);
  }

  /** Whether a path resolves to one of the tree's files, or to a folder that contains one. */
  holds(path: string): boolean {
    const real = orElse(() => realpathSync(path), undefined);
    if (real === undefined || this.files.has(real)) return real !== undefined;
    return kindOf(real) === "folder" && this.files.values().some((file) => isInside(file, real));
  }

  /**
   * Adds a link if its target is in the tree and is not one of the link's own ancestors. Returns whether it was added.
   */
  addLinkToContent(link: string): boolean {
    if (!this.holds(link) || isInside(link, realpathSync(link))) return false;
    this.follow(link);
    return true;
  }

  /**
   * Resolves a path, adds the links that it passes through, and returns the real path. A dangling path is returned
   * unchanged.
   */
  follow(path: string): string {
    let real = this.#realPaths.get(path);
    if (real !== undefined) return real;
    const near = join(this.follow(dirname(path)), path.slice(path.lastIndexOf("/") + 1));
    real = orElse(() => lstatSync(near).isSymbolicLink() ? realpathSync(near) : near, near);
    if (real !== near) this.links.set(near, real);
    this.#realPaths.set(path, real);
    return real;
  }
}

/**
 * Maps each local path of an unbundled package to its name inside the package. The innermost folder that contains the
 * user's files becomes `app`. A linked `node_modules` outside it gets a numbered folder below `linked`, so that no name
 * contains a path of this machine.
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
    this.#outside = parents.filter((parent) => !isInside(parent, this.root)).sort();
  }

  /** Returns a path's name in the package, or undefined if it is outside the tree. */
  nameOf(path: string): string | undefined {
    if (isInside(path, this.root)) return join(PROJECT_FOLDER, relative(this.root, path));
    const index = isInstalled(`${path}/`) ? this.#outside.indexOf(parentOfModules(path)) : -1;
    return index === -1 ? undefined : join(LINKED_FOLDER, String(index), relative(this.#outside[index]!, path));
  }
}

/** Returns the folder that contains the outermost `node_modules` of a path. */
function parentOfModules(path: string): string {
  return path.slice(0, `${path}/`.indexOf("/node_modules/"));
}
