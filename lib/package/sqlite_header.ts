import { closeSync, openSync, readSync, statSync } from "node:fs";
import { orElse } from "../base/mod.ts";

const SQLITE_MAGIC = "SQLite format 3\0";

/** Whether `path` is a readable file that begins as a SQLite database, whatever its name. */
export function hasSqliteHeader(path: string): boolean {
  return orElse(() => {
    if (!statSync(path).isFile()) return false;
    using stack = new DisposableStack();
    const head = Buffer.alloc(SQLITE_MAGIC.length);
    return head.toString("latin1", 0, readSync(stack.adopt(openSync(path, "r"), closeSync), head)) === SQLITE_MAGIC;
  }, false);
}
