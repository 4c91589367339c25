import * as fs from "node:fs";
import type { Dice } from "./dice.ts";

/** Each character of a name stands for a byte. The last name is not UTF-8. */
const NAMES = ["a", "b", "c", "d.log", ".e", "two\nlines *", "caf\xc3\xa9", "caf\xe9"];
/** The program sets only times before this one. Later times come from the clock, and differ between runs. */
const SET_SECONDS_MAX = 1e9;

/** Random work on plain files, links and folders. */
export class Files {
  /** The descriptors of the files that stay open for appending. */
  readonly #logs: number[] = [];

  constructor(private readonly top: string) {
    fs.mkdirSync(top, { recursive: true });
  }

  /** Tries one change, and returns its description and its error code. */
  step(dice: Dice): string {
    const entries = [...walk(this.top)];
    const pathsOf = (kind: "isFile" | "isDirectory"): string[] =>
      entries.filter(([, stats]) => stats[kind]()).map(([path]) => path);
    const fresh = `${dice.pick([this.top, ...pathsOf("isDirectory")])}/${dice.pick(NAMES)}`;
    const oneOf = (paths: string[]): Buffer => bytesOf(paths.length === 0 ? fresh : dice.pick(paths));
    const target = bytesOf(fresh);
    const draft = `${this.top}/draft`;
    const file = oneOf(pathsOf("isFile"));
    const folder = oneOf(pathsOf("isDirectory"));
    const any = oneOf(entries.map(([path]) => path));
    const actions: Record<string, () => unknown> = {
      create: () => fs.writeFileSync(this.#closed(target), dice.bytes()),
      rewrite: () => fs.writeFileSync(this.#closed(file), dice.bytes(), { flag: dice.pick(["w", "r+"]) }),
      replace: () => (fs.writeFileSync(this.#closed(draft), dice.bytes()), fs.renameSync(draft, target)),
      truncate: () => fs.truncateSync(this.#closed(file), dice.bytes().length),
      append: () => fs.appendFileSync(file, dice.bytes()),
      "open a log": () => this.#logs.push(fs.openSync(dice.pick([file, target]), "a")),
      "write the logs": () => this.#logs.forEach((fd) => fs.writeSync(fd, dice.bytes())),
      copy: () => fs.copyFileSync(file, this.#closed(target)),
      rename: () => fs.renameSync(any, target),
      "rename a folder": () => fs.renameSync(folder, target),
      swap: () => (fs.renameSync(file, draft), fs.renameSync(any, file), fs.renameSync(draft, any)),
      link: () => fs.linkSync(file, target),
      symlink: () => fs.symlinkSync(bytesOf(dice.pick(NAMES)), target),
      mkdir: () => fs.mkdirSync(target, dice.pick([0o700, 0o755])),
      remove: () => fs.rmSync(any, { recursive: true }),
      chmod: () => fs.chmodSync(file, dice.pick([0o600, 0o666, 0o755, 0o444])),
      "chmod a folder": () => fs.chmodSync(folder, dice.pick([0o700, 0o750, 0o1777])),
      touch: () => fs.lutimesSync(any, 0, dice.below(SET_SECONDS_MAX) + 0.5),
    };
    const [title, action] = dice.pick(Object.entries(actions));
    const line = `${title} ${JSON.stringify([target, file, folder, any].map((path) => path.toString("latin1")))}`;
    try {
      action();
      return line;
    } catch (error) {
      return `${line}: ${(error as NodeJS.ErrnoException).code}`;
    }
  }

  /** Returns a line for each path: its kind and mode, the time that was set, its first hard link, and its contents. */
  describe(): string[] {
    const entries = [...walk(this.top)];
    return entries.map(([path, stats]) => {
      const time = stats.mtimeMs < 1000 * SET_SECONDS_MAX ? stats.mtimeMs : "recent";
      const line = `${JSON.stringify(path)} ${stats.mode.toString(8)} ${time}`;
      if (stats.isDirectory()) return line;
      if (stats.isSymbolicLink()) return `${line} -> ${fs.readlinkSync(bytesOf(path), "buffer").toString("hex")}`;
      const first = JSON.stringify(entries.find(([, { ino }]) => ino === stats.ino)![0]);
      return `${line} ${stats.nlink} x ${first} ${stats.size} ${Bun.hash(fs.readFileSync(bytesOf(path)))}`;
    });
  }

  /** Closes a file that is about to be overwritten. Cell does not fail over after a change within an open file. */
  #closed(path: fs.PathLike): fs.PathLike {
    const inode = fs.statSync(path, { throwIfNoEntry: false })?.ino;
    for (const fd of this.#logs.splice(0)) {
      if (fs.fstatSync(fd).ino === inode) fs.closeSync(fd);
      else this.#logs.push(fd);
    }
    return path;
  }
}

function bytesOf(path: string): Buffer {
  return Buffer.from(path, "latin1");
}

function* walk(folder: string): Generator<[string, fs.Stats], void, void> {
  const names = fs.readdirSync(bytesOf(folder), "buffer").map((name) => Buffer.from(name).toString("latin1"));
  for (const path of names.sort().map((name) => `${folder}/${name}`)) {
    const stats = fs.lstatSync(bytesOf(path));
    yield [path, stats];
    if (stats.isDirectory()) yield* walk(path);
  }
}
