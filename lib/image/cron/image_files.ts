import { lstatSync, readdirSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import { KIB, MIB, orElse } from "../../base/mod.ts";
import { resolveInRoot } from "../store/mod.ts";

/** Larger files are not scripts. */
const TEXT_BYTES_MAX = 256 * KIB;
/** The maximum number of reads, since the agent waits for them and an image may have any number of scripts. */
export const READS_MAX = 1000;
/** The maximum size of all texts together, for the same reason. */
const TOTAL_BYTES_MAX = 1 * MIB;

/** The files that a container has at its start, without its volumes. No link leads out of them. */
export class ImageFiles {
  #reads = 0;
  #bytes = 0;

  /** `mounts` has the name in `filesFolder` for each path in the container. */
  constructor(
    private readonly root: string,
    private readonly filesFolder: string,
    private readonly mounts: { readonly [target: string]: string },
  ) {}

  /** The text of a file without its comment lines. Empty for a binary, and for anything but a file. */
  text(path: string): string {
    return this.#read(path, "", (real) => {
      const entry = lstatSync(real);
      const fits = entry.size <= Math.min(TEXT_BYTES_MAX, TOTAL_BYTES_MAX - this.#bytes);
      const text = entry.isFile() && fits ? readFileSync(real, "latin1") : "";
      if (text.includes("\0")) return "";
      this.#bytes += text.length;
      return text.replace(/^[ \t]*[#;].*/gm, "");
    });
  }

  /** The paths in a folder; empty for anything else. */
  list(folder: string): string[] {
    const own = this.#read(folder, [], (real) => readdirSync(real)).map((name) => posix.join(folder, name));
    return [...new Set([...own, ...Object.keys(this.mounts).filter((target) => posix.dirname(target) === folder)])];
  }

  #read<T>(path: string, otherwise: T, read: (real: string) => T): T {
    if (++this.#reads > READS_MAX) return otherwise;
    const target = Object.keys(this.mounts).sort().findLast((one) => `${path}/`.startsWith(`${one}/`));
    const [top, inner] = target === undefined
      ? [this.root, path]
      : [this.filesFolder, this.mounts[target] + path.slice(target.length)];
    return orElse(() => read(resolveInRoot(top, inner)), otherwise);
  }
}
