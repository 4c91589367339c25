import { Database } from "bun:sqlite";
import { expect } from "bun:test";
import {
  closeSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { KIB } from "../../../base/mod.ts";
import { encodeChanges, FileTable, FolderWriter, removeTreeSync, scanFolder } from "../../changes/mod.ts";
import type { ReaderOptions } from "../capture_interface.ts";
import {
  type Capture,
  type CaptureOptions,
  type ChangeReader,
  foldLogs,
  openCapture,
  PreparedCapture,
} from "../mod.ts";

/** A folder that one reader keeps up to date. */
export class TestCopy {
  constructor(readonly path: string, readonly reader: ChangeReader) {}

  /** Applies one batch, and returns the number of bytes in its writes. */
  async pull(afterGroup?: () => unknown): Promise<number> {
    using writer = new FolderWriter(this.path);
    let bytes = 0;
    for await (const group of this.reader.read()) {
      expect(encodeChanges(group).length).toBeLessThan(512 * KIB);
      for (const change of group) {
        await writer.apply(change);
        if ("bytes" in change) bytes += change.bytes.length;
      }
      await afterGroup?.();
    }
    return bytes;
  }

  get paths(): string[] {
    return [...this.reader.table.entries.keys()].sort();
  }

  get lacking(): string[] {
    return this.reader.lacking.map(({ path }) => path).sort();
  }

  text(path: string): string {
    return readFileSync(join(this.path, path), "utf8");
  }

  /** The first row of a query, after `integrity_check` has passed. */
  query(sql: string, path = "a.db"): unknown[] {
    rmSync(`${this.path}.db`, { force: true });
    copyFileSync(join(this.path, path), `${this.path}.db`);
    using database = new Database(`${this.path}.db`);
    expect(database.query("PRAGMA integrity_check").values()).toEqual([["ok"]]);
    return database.query(sql).values()[0]!;
  }
}

/** A temporary data folder. Its capture begins at first use. */
export class CapturedFolder implements Disposable {
  readonly top: string = mkdtempSync(join(tmpdir(), "cell-capture-"));
  readonly path: string = mkdtempSync(join(this.top, "data-"));
  exclude: string[] = [];
  maySwitchToWal = false;
  mayPause = false;
  pids: number[] = [process.pid];
  onChange: () => void = () => {};
  #capture: Capture | undefined;
  readonly #fds: number[] = [];

  get capture(): Capture {
    return this.#capture ??= openCapture(this.path, this.#options);
  }

  /** Begins the capture as a follower does that takes over. Returns the folder's table. */
  async takeOver(): Promise<FileTable> {
    const table = await scanFolder(this.path);
    using prepared = new PreparedCapture(this.path, table, this.#options);
    this.#capture = (await prepared.open(() => this.onChange())).capture;
    return table.clone();
  }

  get #options(): CaptureOptions {
    return {
      exclude: () => this.exclude,
      maySwitchToWal: () => this.maySwitchToWal,
      pids: () => this.pids,
      mayPause: this.mayPause,
      onChange: () => this.onChange(),
    };
  }

  at(path: string): string {
    return join(this.path, path);
  }

  write(path: string, content: string | Uint8Array = path): void {
    mkdirSync(dirname(this.at(path)), { recursive: true });
    writeFileSync(this.at(path), content);
  }

  /** Opens a file, until `closeFiles`. */
  open(path: string, flags: string): number {
    this.#fds.push(openSync(this.at(path), flags));
    return this.#fds.at(-1)!;
  }

  closeFiles(): void {
    for (const fd of this.#fds.splice(0)) closeSync(fd);
  }

  newCopy(table: FileTable = new FileTable(), options?: ReaderOptions): TestCopy {
    return new TestCopy(mkdtempSync(join(this.top, "copy-")), this.capture.reader(table, options));
  }

  /** After the program's end: the copies, their tables and the folded folder are equal. */
  async expectEqual(...copies: TestCopy[]): Promise<void> {
    await this.capture.onProgramEnd();
    for (const copy of copies) await copy.pull();
    await this.capture.syncToDisk();
    await foldLogs(this.path);
    const { checksum, entries } = await scanFolder(this.path);
    for (const copy of copies) {
      expect(copy.paths).toEqual([...entries.keys()].sort());
      expect([copy.reader.table.checksum, (await scanFolder(copy.path)).checksum]).toEqual([checksum, checksum]);
    }
  }

  [Symbol.dispose](): void {
    this.closeFiles();
    this.#capture?.[Symbol.dispose]();
    removeTreeSync(this.top);
  }
}
