/** This file runs only at build time, because it is imported as a Bun macro (`with { type: "macro" }`). */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { USER_PAGES } from "../guide/embed_pages.ts";

const ROOT = join(import.meta.dir, "../..");
/** The sources of the binary. A change anywhere else does not make a build differ from its commit. */
const SOURCES = [
  "main.ts",
  "cmd",
  "lib",
  "sdk",
  "package.json",
  "package-lock.json",
  "scripts/build.ts",
  "scripts/program_sources.ts",
  "scripts/bytecode.order",
  "CHANGELOG.md",
  ...USER_PAGES.map((pattern) => `docs/${pattern}`),
];

/** The commit of the sources, with "-dirty" appended if they have changes that are not committed. Null outside of a git clone. */
export function sourceCommit(): string | null {
  // Without this check, sources that were unpacked inside another repository would get the commit of that one.
  if (!existsSync(join(ROOT, ".git")) || Bun.which("git") === null) return null;
  const commit = git("rev-parse", "--verify", "HEAD");
  if (commit === undefined) return null;
  return git("status", "--porcelain", "--untracked-files=normal", "--", ...SOURCES) === "" ? commit : `${commit}-dirty`;
}

/** The time of the source commit. Null outside of a git clone. */
export function sourceCommitTimeMs(): number | null {
  return sourceCommit() === null ? null : Date.parse(git("log", "-1", "--no-show-signature", "--format=%cI")!);
}

function git(...args: string[]): string | undefined {
  const { success, stdout } = Bun.spawnSync(["git", "--no-optional-locks", ...args], { cwd: ROOT, stderr: "ignore" });
  return success ? stdout.toString().trim() : undefined;
}
