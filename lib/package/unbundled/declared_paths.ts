import { dirname, join, relative } from "node:path";
import { CellError } from "../../base/mod.ts";
import { LINKED_FOLDER, type TreeManifest } from "../format/mod.ts";
import { hasLinkOnTheWay } from "./data_paths.ts";
import { isInside, kindOf } from "./file_patterns.ts";
import { gitignoreFilter, listFolder } from "./folder_files.ts";

/** The folder with the initial contents of files whose paths in the package link to the data folder. */
export const SEEDS_FOLDER: string = `${LINKED_FOLDER}/seeds`;

/** The paths of `[cell] writable`. Methods take absolute paths of the source folder. */
export class DeclaredPaths {
  /** The kind of each path that lies in no other. */
  readonly #kinds = new Map<string, "file" | "folder">();

  /** Throws INVALID_ARGUMENT for a name that does not fit the files in `root`. */
  constructor(private readonly root: string, names: readonly string[] = []) {
    for (const name of names.toSorted()) {
      const path = join(root, name.replace(/\/$/, ""));
      if (hasLinkOnTheWay(path, root)) throw refused(`${name} is a link, or lies behind one. Name the link's target`);
      const isFolder = name.endsWith("/") || kindOf(path) === "folder";
      for (let folder = isFolder ? path : dirname(path); folder !== root; folder = dirname(folder)) {
        if ((this.#kinds.get(folder) ?? kindOf(folder)) !== "file") continue;
        throw refused(`${name} needs a folder ${relative(root, folder)}, and that is a file`);
      }
      if (!this.has(path)) this.#kinds.set(path, isFolder ? "folder" : "file");
    }
  }

  /** Whether a path is a declared one, or lies in one. */
  has(path: string): boolean {
    return this.#kinds.keys().some((declared) => isInside(path, declared));
  }

  /** The files at the declared paths, without those that `.gitignore` names. */
  files(): string[] {
    return [...this.#kinds].flatMap(([path, kind]) => {
      const isIgnored = gitignoreFilter(this.root);
      if (kindOf(path) !== kind || isIgnored(path, kind === "folder")) return [];
      return kind === "file" ? [path] : listFolder(path, isIgnored).files;
    });
  }

  /** Throws INVALID_ARGUMENT if the file that starts the service is declared. */
  assertNotDeclared(program: string | undefined): void {
    if (program === undefined || !this.has(program)) return;
    throw refused(`${relative(this.root, program)} starts the service. As data, no later deploy would change it`);
  }

  /** Warns of each declared path in `[cell.http] static`, which serves only packed files. Throws if all of it is data. */
  staticWarnings(staticFolder: string | undefined): string[] {
    if (staticFolder === undefined) return [];
    const served = join(this.root, staticFolder);
    if (this.has(served)) throw refused(`the folder of [cell.http] static, ${staticFolder}, cannot be data`);
    return [...this.#kinds.keys()].filter((path) => isInside(path, served)).map((path) =>
      `${relative(this.root, path)} is writable, so [cell.http] static leaves its requests to the program`
    );
  }

  /** Adds the declared paths to a tree. Those of the packed `files` that they hold must be in `SEEDS_FOLDER`. */
  addTo(tree: TreeManifest, files: Iterable<string>): TreeManifest {
    if (this.#kinds.size === 0) return tree;
    const shown = { ...tree.shown };
    const writable = { ...tree.writable };
    for (const [path, kind] of this.#kinds) writable[relative(this.root, path)] = kind === "folder" ? null : "";
    for (const name of [...files].filter((file) => this.has(file)).map((file) => relative(this.root, file)).sort()) {
      writable[name] = join(SEEDS_FOLDER, name);
      delete shown[name];
    }
    return { ...tree, shown, writable, declared: [...this.#kinds.keys()].map((path) => relative(this.root, path)) };
  }
}

function refused(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", `[cell] writable: ${why}`);
}
