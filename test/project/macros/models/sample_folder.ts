import { afterAll } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sampleFiles } from "./samples.ts";

/** A folder with a macro's sample files, until the end of the test file. */
export function sampleFolder(macro: string): { folder: string; paths: string[] } {
  const folder = mkdtempSync(join(tmpdir(), "cell-models-"));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  const files = sampleFiles(macro);
  for (const [path, text] of Object.entries(files)) writeFileSync(join(folder, path), text);
  return { folder, paths: Object.keys(files) };
}
