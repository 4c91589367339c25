import { readdirSync, readFileSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { CellError, errorCode } from "../../../base/mod.ts";
import type { BunTsconfigOptions } from "../../../schema/typescript/mod.ts";
import { readSourceSchema, scanImports } from "../../../service/mod.ts";
import { bundle } from "../bundle.ts";
import { macroCalls } from "./find_macro_calls.ts";
import { isMacroFailure } from "../run_bundler.ts";

const TEST_FILE = /[._](?:test|spec)\.[cm]?[jt]sx?$/;
const THROWN = /: the macro \S+ (?:threw|cannot be loaded): /;

/**
 * If a Bun macro caused a file's `error`, reruns the macros as a build does, and throws an error with the macro's
 * message. Otherwise returns.
 */
export async function throwMacroFailure(
  file: string,
  error: Error,
  { schemaCommand, macroCommand }: { schemaCommand: readonly string[]; macroCommand: readonly string[] },
): Promise<void> {
  if (!isMacroFailure(error.message)) return;
  const { runtimeOptions = {} } = await readSourceSchema(file, "script", schemaCommand);
  await bundle(file, runtimeOptions, macroCommand);
}

/**
 * Reruns the macros that failed or hung tests import, and returns a line for each macro that throws. Throws
 * DEADLINE_EXCEEDED if one hangs. `paths` are test files or folders.
 */
export async function macroFailuresOfTests(
  paths: readonly string[],
  options: BunTsconfigOptions,
  macroCommand: readonly string[],
): Promise<string[]> {
  const imports = paths.flatMap((path) => testFilesAt(resolve(path))).map(scanImports);
  const files = imports.flatMap(({ files, types }) => [...types.values()].includes("macro") ? [...files] : []);
  const lines = new Set<string>();
  for (const file of new Set(files)) {
    if (macroCalls(file, readFileSync(file, "utf8")).length === 0) continue;
    await bundle(file, options, macroCommand).catch((error: unknown) => {
      if (!(error instanceof CellError) || error.code === "DEADLINE_EXCEEDED") throw error;
      // The test runner has already reported the other errors.
      for (const line of error.message.split("\n")) if (THROWN.test(line)) lines.add(line.trim());
    });
  }
  return [...lines];
}

function testFilesAt(path: string): string[] {
  try {
    if (!statSync(path).isDirectory()) return [path];
    return readdirSync(path, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() || entry.isFile() && TEST_FILE.test(entry.name))
      .filter(({ name }) => name !== "node_modules" && !name.startsWith("."))
      .flatMap(({ name }) => testFilesAt(join(path, name)));
  } catch (error) {
    // A folder may be unreadable, or a running test may have removed it.
    if (errorCode(error) === undefined) throw error;
    return [];
  }
}
