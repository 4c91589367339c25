import {
  chmodSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmSync,
  type Stats,
  symlinkSync,
} from "node:fs";
import { basename, dirname } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { invalidImage, quoted } from "../format/mod.ts";
import { resolveInRoot } from "../store/mod.ts";

const IMPLIED_FOLDER_MODE = 0o755;

/** The changes of one layer to a root. The methods take absolute and normalized paths of the image, and stay within the root. */
export class LayerTree {
  /** The paths that this layer has written, and their parents. Hashes keep the set small, and a collision only spares a file. */
  readonly #written = new Set<number>();
  /** The devices and pipes that this layer has left out. */
  readonly #dropped = new Set<number>();
  /** The folder of the last entry, as most entries share it. A removal or a new link invalidates it. */
  #lastFolder: { readonly path: string; readonly place: string } | undefined;

  /** `onImpliedFolder` is called for each folder that is created without an entry. */
  constructor(private readonly root: string, private readonly onImpliedFolder: () => void) {}

  /** Creates a folder. An existing one keeps its contents. */
  addFolder(path: string, mode: number): void {
    const place = this.#placeFor(path);
    if (!statOf(place)?.isDirectory()) mkdirSync(this.#vacate(place));
    chmodSync(place, mode);
  }

  /** Creates an empty file, and returns its descriptor. */
  addFile(path: string): number {
    return openSync(this.#vacate(this.#placeFor(path)), "wx", 0o600);
  }

  addSymbolicLink(path: string, target: string): void {
    symlinkSync(target, this.#vacate(this.#placeFor(path)));
    this.#lastFolder = undefined;
  }

  addHardLink(path: string, target: string): void {
    const place = this.#placeFor(path);
    if (place !== this.#find(target)) this.#vacate(place);
    const original = this.#find(target);
    const found = statOf(original);
    if (found === undefined && this.#dropped.has(hashOf(original))) return;
    if (found === undefined || found.isDirectory()) {
      throw invalidImage(`it is a hard link to ${quoted(target)}, which is not a file of the image`);
    }
    if (place !== original) linkSync(original, place);
    this.#lastFolder = undefined;
  }

  /** Leaves out a device or a pipe. It still replaces an earlier file. */
  drop(path: string): void {
    this.#dropped.add(hashOf(this.#vacate(this.#placeFor(path))));
  }

  /** Removes what earlier layers have put at a path. */
  hide(path: string): void {
    this.#removeEarlier(this.#find(path));
  }

  /** Removes what earlier layers have put into a folder. */
  hideContents(path: string): void {
    this.#removeEarlierIn(resolveInRoot(this.root, path));
  }

  #removeEarlier(place: string): void {
    if (this.#written.has(hashOf(place))) this.#removeEarlierIn(place);
    else this.#vacate(place);
  }

  #removeEarlierIn(place: string): void {
    if (!statOf(place)?.isDirectory()) return;
    for (const name of readdirSync(place)) this.#removeEarlier(`${place}/${name}`);
  }

  /** The place of a path on this machine. Only its last name can be a symbolic link. */
  #find(path: string): string {
    return `${resolveInRoot(this.root, dirname(path))}/${basename(path)}`;
  }

  /** Like `#find`, but creates the parents, and notes that this layer writes the place. */
  #placeFor(path: string): string {
    const folder = dirname(path);
    if (this.#lastFolder?.path !== folder) {
      this.#lastFolder = { path: folder, place: this.#implyFolder(resolveInRoot(this.root, folder)) };
    }
    const place = `${this.#lastFolder.place}/${basename(path)}`;
    this.#written.add(hashOf(place));
    return place;
  }

  #implyFolder(place: string): string {
    const exists = statOf(place) !== undefined;
    if (place === this.root || (exists && this.#written.has(hashOf(place)))) return place;
    this.#implyFolder(dirname(place));
    this.#written.add(hashOf(place));
    if (exists) return place;
    this.onImpliedFolder();
    mkdirSync(place);
    chmodSync(place, IMPLIED_FOLDER_MODE);
    return place;
  }

  #vacate(place: string): string {
    if (statOf(place) === undefined) return place;
    rmSync(place, { recursive: true });
    this.#lastFolder = undefined;
    return place;
  }
}

function statOf(place: string): Stats | undefined {
  return tolerating(["ENOTDIR"], () => lstatSync(place, { throwIfNoEntry: false }));
}

function hashOf(place: string): number {
  return Number(Bun.hash(place));
}
