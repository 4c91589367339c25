/**
 * The binaries of the released commits, built from this repository's history, for tests that this version still understands what
 * they stored and what they send. `bun test/release/previous/released_binary.ts` builds the missing ones and prints their paths.
 */
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";
import { lacksTools, noteMissing } from "../../../lib/base/testing/mod.ts";
import { tryLockExclusive } from "../../../lib/host/sys/mod.ts";
import { until } from "../../harness/until.ts";

/** The full hash of each released commit, by the short one that tests use. */
const HASHES = {
  "5e40779": "5e40779099d21d3751f14c77ee59a155f24e7738",
  "fdf4ef19": "fdf4ef19a2e8debe11fce8292fd93bdbca853ee2",
  "cfcee229": "cfcee229243e15ac7b3354cde477212615bc48e7",
  "86dc0e4e": "86dc0e4e925370650fc24c04a42ba4ef28993a41",
  "42dcd9bb9": "42dcd9bb945a4fd32b3bcb47ac40dbe763b728a6",
} as const;

/**
 * A commit that was released. The first two both call themselves 0.1.0, cfcee229 is 0.2.0, 86dc0e4e is 0.3.0, and
 * 42dcd9bb9 is 0.4.0.
 */
export type ReleasedCommit = keyof typeof HASHES;

/** All released commits, the oldest first. */
export const RELEASED_COMMITS: readonly ReleasedCommit[] = ["5e40779", "fdf4ef19", "cfcee229", "86dc0e4e", "42dcd9bb9"];

/** The release that the stories in `../newest` run with. */
export const NEWEST_RELEASE: ReleasedCommit = RELEASED_COMMITS.at(-1)!;

/** The releases that call themselves 0.1.0. They lack programs, sites, stages, copies of data and notifications. */
export const FIRST_RELEASES: readonly ReleasedCommit[] = ["5e40779", "fdf4ef19"];

/** The time limit of a test that may have to build a released binary first, perhaps on a slow and busy machine. */
export const BUILD_MS_MAX: number = 10 * 60_000;

const ROOT = resolve(import.meta.dir, "../../..");

/** Why there can be no binary of `commit` here; undefined where there is one or it can be built. CI has to have it. */
export function whyNoReleasedBinary(commit: ReleasedCommit = "5e40779"): string | undefined {
  if (existsSync(binaryOf(commit)) || process.env["CI"] === "true") return undefined;
  if (lacksTools("git")) return "git is not installed";
  const found = Bun.spawnSync(["git", "cat-file", "-e", `${HASHES[commit]}^{commit}`], { cwd: ROOT, stderr: "ignore" });
  if (found.success) return undefined;
  noteMissing("the history of the released commits (git fetch --unshallow)");
  return `this clone lacks the commit ${commit}`;
}

/** The path of the binary of `commit`, which is built once. Processes that need it at the same time wait for one build. */
export async function releasedBinary(commit: ReleasedCommit = "5e40779"): Promise<string> {
  const binary = binaryOf(commit);
  mkdirSync(dirname(binary), { recursive: true });
  const lock = openSync(join(dirname(binary), "lock"), "w");
  try {
    await until(() => tryLockExclusive(lock), `another process to build the binary of ${commit}`, BUILD_MS_MAX);
    if (!existsSync(binary)) build(commit, binary);
    return binary;
  } finally {
    closeSync(lock);
  }
}

/** Builds the binaries that this clone has the history for. A build may need npm, which a story cannot always reach. */
export async function buildReleasedBinaries(...commits: readonly ReleasedCommit[]): Promise<void> {
  for (const commit of commits) if (whyNoReleasedBinary(commit) === undefined) await releasedBinary(commit);
}

/** Writes the sources of `commit` into `folder`. */
export function unpackRelease(commit: ReleasedCommit, folder: string): void {
  const archive = join(folder, "source.tar");
  run(ROOT, ["git", "archive", `--output=${archive}`, HASHES[commit]]);
  run(folder, ["tar", "-xf", archive]);
}

function binaryOf(commit: ReleasedCommit): string {
  return join(ROOT, "dist/released", HASHES[commit].slice(0, 12), "cell");
}

/** Builds with the commit's own packages, compiler and script. */
function build(commit: ReleasedCommit, binary: string): void {
  const source = mkdtempSync(join(dirname(binary), "source-"));
  try {
    unpackRelease(commit, source);
    if (isInstalledHere(source)) symlinkSync(join(ROOT, "node_modules"), join(source, "node_modules"));
    else run(source, ["npm", "ci", "--no-audit", "--no-fund", "--loglevel=error"]);
    run(source, ["node_modules/.bin/bun", "scripts/build.ts", "dist/cell"]);
    renameSync(join(source, "dist/cell"), binary);
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}

/** Whether this checkout has every package of the commit in `source`, in the same version. */
function isInstalledHere(source: string): boolean {
  const [wanted, here] = [source, ROOT].map((folder): Record<string, { integrity?: string }> =>
    JSON.parse(readFileSync(join(folder, "package-lock.json"), "utf8")).packages
  );
  return Object.entries(wanted!).every(([path, { integrity }]) => here![path]?.integrity === integrity);
}

function run(cwd: string, command: string[]): void {
  const { success, stdout, stderr } = Bun.spawnSync(command, { cwd, stdin: "ignore", stdout: "pipe", stderr: "pipe" });
  if (!success) throw new Error(`building a released binary: ${command.join(" ")} failed:\n${stdout}${stderr}`);
}

if (import.meta.main) { for (const commit of RELEASED_COMMITS) console.log(await releasedBinary(commit)); }
