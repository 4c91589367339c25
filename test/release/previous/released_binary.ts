/**
 * The binary of the released version, built from this repository's history, for tests that what it stored and what it says is
 * still understood. `bun test/release/previous/released_binary.ts` builds it where it is missing and prints its path.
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
import { join, resolve } from "node:path";
import { tryLockExclusive } from "../../../lib/host/sys/mod.ts";
import { until } from "../../harness/until.ts";

/** The commit that was released. */
const RELEASED_COMMIT = "5e40779099d21d3751f14c77ee59a155f24e7738";

const ROOT = resolve(import.meta.dir, "../../..");
const FOLDER = join(ROOT, "dist/released", RELEASED_COMMIT.slice(0, 12));
const BINARY = join(FOLDER, "cell");
/** Packages are installed and the compiler runs, perhaps on a slow and busy machine. */
const BUILD_MS_MAX = 10 * 60_000;

/** Why there can be no released binary here; undefined where there is one or it can be built. CI has to have it. */
export function whyNoReleasedBinary(): string | undefined {
  if (existsSync(BINARY) || process.env["CI"] === "true") return undefined;
  const found = Bun.spawnSync(["git", "cat-file", "-e", `${RELEASED_COMMIT}^{commit}`], {
    cwd: ROOT,
    stderr: "ignore",
  });
  return found.success ? undefined : `this clone lacks the released commit ${RELEASED_COMMIT}: git fetch --unshallow`;
}

/** The path of the released binary, which is built once. Several that need it at the same time wait for one of them. */
export async function releasedBinary(): Promise<string> {
  mkdirSync(FOLDER, { recursive: true });
  const lock = openSync(join(FOLDER, "lock"), "w");
  try {
    await until(() => tryLockExclusive(lock), "another process to build the released binary", BUILD_MS_MAX);
    if (!existsSync(BINARY)) build();
    return BINARY;
  } finally {
    closeSync(lock);
  }
}

/** Builds with the commit's own packages, compiler and script. */
function build(): void {
  const source = mkdtempSync(join(FOLDER, "source-"));
  try {
    const archive = join(source, "source.tar");
    run(ROOT, ["git", "archive", `--output=${archive}`, RELEASED_COMMIT]);
    run(source, ["tar", "-xf", archive]);
    if (isInstalledHere(source)) symlinkSync(join(ROOT, "node_modules"), join(source, "node_modules"));
    else run(source, ["npm", "ci", "--no-audit", "--no-fund", "--loglevel=error"]);
    run(source, ["node_modules/.bin/bun", "scripts/build.ts", "dist/cell"]);
    renameSync(join(source, "dist/cell"), BINARY);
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
  if (!success) throw new Error(`building the released binary: ${command.join(" ")} failed:\n${stdout}${stderr}`);
}

if (import.meta.main) console.log(await releasedBinary());
