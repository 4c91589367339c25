import { existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { CellError } from "../../base/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";

/** Writes a generated file unless it already has this text. The write is atomic, since two checks may run at once. */
export function writeIfChanged(path: string, text: string): void {
  if (textIfReadable(path) === text) return;
  const partial = `${path}.${process.pid}.tmp`;
  try {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(partial, text);
    renameSync(partial, path);
  } catch (error) {
    if (existsSync(partial)) rmSync(partial);
    throw new CellError("FAILED_PRECONDITION", `writing ${path}: ${(error as Error).message}`, { cause: error });
  }
}
