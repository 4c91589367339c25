import { existsSync, realpathSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { CellError, orElse } from "../../../base/mod.ts";
import { expansionFileOf } from "./macro_declaration_path.ts";
import { readSourceText } from "./source_text.ts";

/** What a reading saw of the disk: the same look at the same disk later gives the same schema. */
export interface Evidence {
  /** The text of every file that was read, by path. */
  readonly texts: ReadonlyMap<string, string>;
  /** Whether there was something at a path that was looked at but not read: a new file may change what an import means. */
  readonly presence: ReadonlyMap<string, boolean>;
  /** For each file with tags the place of its declaration, which moves with the root of the project. */
  readonly expansionFiles: ReadonlyMap<string, string | undefined>;
}

/** The disk as the compiler sees it, taking notes. */
export class RecordingFileSystem implements Evidence {
  readonly texts = new Map<string, string>();
  readonly presence = new Map<string, boolean>();
  readonly expansionFiles = new Map<string, string | undefined>();
  private readonly kinds = new Map<string, "file" | "folder" | "nothing">();

  /** The paths of `hidden` look as if they were not there. The texts of `given` stand for files on the disk. */
  constructor(private readonly hidden: { has(path: string): boolean }, given: ReadonlyMap<string, string> = new Map()) {
    for (const [path, text] of given) {
      this.texts.set(path, text);
      this.kinds.set(path, "file");
      for (let folder = dirname(path); !this.kinds.has(folder); folder = dirname(folder)) {
        this.kinds.set(folder, "folder");
      }
    }
  }

  fileExists(path: string): boolean {
    return this.kind(path) === "file";
  }

  directoryExists(path: string): boolean {
    return this.kind(path) === "folder";
  }

  readFile(path: string): string | undefined {
    const known = this.texts.get(path);
    if (known !== undefined) return known;
    if (this.hidden.has(path)) return undefined;
    let text: string;
    try {
      text = readSourceText(path);
    } catch (error) {
      if (error instanceof CellError) throw error;
      this.presence.set(path, false);
      return undefined;
    }
    this.texts.set(path, text);
    this.presence.delete(path);
    return text;
  }

  /** `expansionFileOf`, taking note. */
  expansionOf(source: string): string | undefined {
    if (!this.expansionFiles.has(source)) this.expansionFiles.set(source, expansionFileOf(source));
    return this.expansionFiles.get(source);
  }

  realpath(path: string): string {
    return orElse(() => realpathSync(path), path);
  }

  private kind(path: string): "file" | "folder" | "nothing" {
    const known = this.kinds.get(path);
    if (known !== undefined) return known;
    if (this.hidden.has(path)) return "nothing";
    // A path that leads through a file would make `statSync` throw.
    const stat = existsSync(path) ? statSync(path, { throwIfNoEntry: false }) : undefined;
    const kind = stat === undefined ? "nothing" : stat.isDirectory() ? "folder" : "file";
    this.kinds.set(path, kind);
    if (!this.texts.has(path)) this.presence.set(path, kind !== "nothing");
    return kind;
  }
}
