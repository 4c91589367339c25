import {
  fsyncSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  rmSync,
  type Stats,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, relative } from "node:path";
import { orElse, succeeds, tolerating } from "../../base/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import { chunksOf, sourceFile } from "../store/mod.ts";

/** Matches the target of a link that Cell made from a working directory into a view, or directly into a package. */
const INTO_PACKAGE = /^(?:\.\.\/)+packages\/(?:\.shown|[0-9a-f]{64})\//;

/** Whether a path in a working directory is a link that `linkFiles` made. */
export function isLinkIntoPackage(path: string | Buffer): boolean {
  return INTO_PACKAGE.test(targetOf(path) ?? "");
}

/** The text of a symlink; undefined for any other path. */
export function targetOf(link: string | Buffer): string | undefined {
  return orElse(() => readlinkSync(link), undefined);
}

/** One pass of changes to Cell's links in a working directory. Only `write` replaces a file of the service. */
export class LinkedFolder {
  /** The folders that this pass has found or created. */
  readonly #folders = new Set(["."]);

  constructor(readonly path: string) {}

  /** The entry with this name, without following a link; undefined if the name is free. */
  entry(name: string): Stats | undefined {
    return tolerating(["ENOTDIR", "ELOOP"], () => lstatSync(join(this.path, name), { throwIfNoEntry: false }));
  }

  isLink(name: string): boolean {
    return isLinkIntoPackage(join(this.path, name));
  }

  linksTo(name: string, file: string): boolean {
    return targetOf(join(this.path, name)) === this.#textOf(name, file);
  }

  /** Whether `name` is one of Cell's links, or a folder with such links and nothing else but Python's cache. */
  hasOnlyLinks(name: string): boolean {
    if (!this.entry(name)?.isDirectory()) return this.isLink(name);
    const names = orElse(() => readdirSync(join(this.path, name)), []);
    return names.length > 0 && names.every((inner) => inner === "__pycache__" || this.hasOnlyLinks(join(name, inner)));
  }

  /** Links `name` to `file`. Returns false if the service's files occupy the name or one of its parent folders. */
  link(name: string, file: string): boolean {
    if (!this.makeFolder(dirname(name))) return false;
    if (this.linksTo(name, file)) return true;
    const found = this.entry(name);
    if (found !== undefined && !this.hasOnlyLinks(name)) return false;
    if (found?.isDirectory()) rmSync(join(this.path, name), { recursive: true });
    const draft = this.#draftBeside(name);
    symlinkSync(this.#textOf(name, file), draft);
    renameSync(draft, join(this.path, name));
    return true;
  }

  /** Removes a link that Cell made, and the parent folders that become empty. */
  unlink(name: string): void {
    if (!this.isLink(name)) return;
    rmSync(join(this.path, name), { force: true });
    for (let above = dirname(name); above !== "."; above = dirname(above)) {
      if (!succeeds(() => rmdirSync(join(this.path, above)))) return;
      this.#folders.delete(above);
    }
  }

  /** Puts a writable copy of `file` at `name`, if that name is free or one of Cell's links. */
  copy(name: string, file: string): void {
    if (!this.makeFolder(dirname(name)) || (this.entry(name) !== undefined && !this.isLink(name))) return;
    const draft = this.#draftBeside(name);
    const path = join(this.path, name);
    {
      const fd = openSync(draft, "w", statSync(file).mode & 0o100 ? 0o777 : 0o666);
      using _ = ownedFile(fd);
      for (const chunk of chunksOf(sourceFile(file))) writeFileSync(fd, chunk);
      fsyncSync(fd);
    }
    if (this.isLink(name)) return renameSync(draft, path);
    // A running instance may have created the file meanwhile, and a hard link never overwrites.
    tolerating(["EEXIST"], () => linkSync(draft, path));
    rmSync(draft);
  }

  /** Writes a file in one step. */
  write(name: string, text: string): void {
    const draft = this.#draftBeside(name);
    writeFileSync(draft, text, { flush: true });
    renameSync(draft, join(this.path, name));
  }

  /** Creates a folder and its parents. Returns false if a file or link of the service is in the way. */
  makeFolder(name: string): boolean {
    if (this.#folders.has(name)) return true;
    if (!this.makeFolder(dirname(name))) return false;
    if (this.isLink(name)) rmSync(join(this.path, name), { force: true });
    if (this.entry(name) === undefined) mkdirSync(join(this.path, name), { recursive: true });
    if (this.entry(name)?.isDirectory()) this.#folders.add(name);
    return this.#folders.has(name);
  }

  #textOf(name: string, file: string): string {
    return relative(join(this.path, dirname(name)), file);
  }

  /** Returns a temporary path beside `name`. It is random, because workers in sandboxes share the same pid. */
  #draftBeside(name: string): string {
    return join(this.path, dirname(name), `.draft-${Math.floor(Math.random() * Number.MAX_SAFE_INTEGER)}`);
  }
}
