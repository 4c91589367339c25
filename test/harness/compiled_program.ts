import { Glob } from "bun";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dir, "../..");

/**
 * Compiles a program for tests, and returns its path. Compiling takes seconds, so the program stays in `dist/programs` and
 * serves every file of tests until a source changes.
 */
export function compiledProgram(name: string, main: string, flags: readonly string[]): string {
  const folder = join(ROOT, "dist/programs", name);
  const path = join(folder, "program");
  if (existsSync(path) && statSync(path).mtimeMs > lastChangeMs()) return path;
  mkdirSync(folder, { recursive: true });
  const draft = mkdtempSync(join(folder, "draft-"));
  try {
    const command = [process.execPath, "build", ...flags, main, "--outfile", join(draft, "program")];
    const { success, stdout, stderr } = Bun.spawnSync(command, { cwd: ROOT, stdout: "pipe", stderr: "pipe" });
    if (!success) throw new Error(`compiling ${main} failed:\n${stdout}${stderr}`);
    renameSync(join(draft, "program"), path);
    return path;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

function lastChangeMs(): number {
  const sources = [...new Glob("{cmd,sdk,lib,test,scripts}/**/*.{ts,json}").scanSync(ROOT)];
  const paths = ["package.json", "package-lock.json", ...sources.filter((path) => !/\.(test|story)\.ts$/.test(path))];
  return Math.max(...paths.map((path) => statSync(join(ROOT, path)).mtimeMs));
}
