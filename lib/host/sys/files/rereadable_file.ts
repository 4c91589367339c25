import { closeSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { libc } from "../ffi/libc.ts";
import { SEEK_FROM_CURRENT } from "../ffi/platform_table.ts";
import { anonymousFile } from "./anonymous_file.ts";
import { makeTemporaryFolder } from "./make_temporary_folder.ts";
import { ownedFile } from "./owned_file.ts";

/** A temporary text file, which can be read at `path` until it is disposed. */
export interface RereadableFile extends Disposable {
  readonly path: string;
}

let isDup: boolean | undefined;

/** Whether opening `/dev/fd/N` is `dup(N)`, as on macOS. All readers then share one position, and only the first gets the text. */
export function isDevFdDup(): boolean {
  if (isDup !== undefined) return isDup;
  using file = ownedFile(anonymousFile("?"));
  readFileSync(`/dev/fd/${file.fd}`);
  return isDup = positionOf(file.fd) > 0;
}

/** Returns the current offset of an open file. */
export function positionOf(fd: number): number {
  return libc().lseek(fd, 0, SEEK_FROM_CURRENT);
}

/** A file for code that takes only a path, and may read it several times. No other user can change it. */
export function rereadableFile(name: string, text: string): RereadableFile {
  if (!isDevFdDup()) {
    const fd = anonymousFile(text);
    return { path: `/dev/fd/${fd}`, [Symbol.dispose]: () => closeSync(fd) };
  }
  const folder = makeTemporaryFolder("cell-text-");
  const path = join(folder, name);
  writeFileSync(path, text);
  return { path, [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
}
