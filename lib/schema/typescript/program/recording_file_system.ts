import { existsSync, realpathSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { CellError, orElse } from "../../../base/mod.ts";
import { expansionFileOf } from "./macro_declaration_path.ts";
import { readSourceText } from "./source_text.ts";

/**
 * A record of the file system accesses made while reading a schema. While they give the same results, the schema is the
 * same.
 */
export interface Evidence {
  /** The text of every file that was read, by path. */
  readonly texts: ReadonlyMap<string, string>;
  /** Whether each path that was checked but not read existed. A new file may change how an import resolves. */
  readonly presence: ReadonlyMap<string, boolean>;
  /** The path of the generated declaration for each file with `@expand` tags. It depends on the project root. */
  readonly expansionFiles: ReadonlyMap<string, string | undefined>;
}

/** The compiler's file system. Records every access. */
export class RecordingFileSystem implements Evidence {
  readonly texts = new Map<string, string>();
  readonly presence = new Map<string, boolean>();
  readonly expansionFiles = new Map<string, string | undefined>();
  private readonly kinds = new Map<string, "file" | "folder" | "nothing">();

  /** Paths in `hidden` appear not to exist. Texts in `given` override files on disk. */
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

  /** Calls `expansionFileOf` and records the result. */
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
