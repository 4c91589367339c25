import { existsSync, mkdtempDisposableSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { runChild } from "../../host/sys/mod.ts";
import { CellError, type Code, MINUTE, toCellError } from "../../base/mod.ts";
import type { GitFiles } from "../git/mod.ts";
import { BUNDLER_VARIABLE, packageFiles } from "../../package/mod.ts";
import { type Problem, SchemaErrors } from "../../schema/typescript/mod.ts";
import { foldersAbove } from "../../host/file_trust/mod.ts";
import type { WorkingSource } from "./collect_source.ts";
import { type PackageSource, sourceBytes, sourceOfBytes } from "./source_archive_format.ts";

/** The names in a build's temporary folder. */
const SOURCE_FILE = "source";
const ANSWER_FILE = "answer.json";
const HOME_FOLDER = "home";
const LAYOUT_FOLDER = "layout";
/** The names that the compiler and the bundler look for in every folder above a source. */
const FOUND_ABOVE = ["tsconfig.json", "package.json", "node_modules", ".cell/types"];
/**
 * Matches the environment variables that affect the bundler. For example, NODE_ENV=production changes how JSX is
 * compiled.
 */
const HEEDED_VARIABLE = /^(?:NODE_ENV|NODE_PATH|NODE_PRESERVE_SYMLINKS|BUN_.*)$/;
/** The timeout of a build. An untrusted author's types could keep the compiler busy for ever. */
const BUILD_MS_MAX = 15 * MINUTE;

/** A package that is stored nowhere yet, with its source. */
export interface IsolatedBuild extends Built {
  readonly files: GitFiles;
  readonly source: PackageSource;
}

interface Built {
  readonly sha256: string;
  readonly warnings: readonly string[];
}

type Answer = Built | { problems: readonly Problem[] } | { code: Code; message: string };

/**
 * Builds a service reproducibly: in a fixed folder layout, in a child process with an empty home, and without the
 * variables that affect the bundler. `command` must call `serveBuild`. `bundler` is another Bun executable to bundle
 * with. Throws like `collectSource` and `rebuildSource`.
 */
export async function buildIsolated(
  from: WorkingSource | PackageSource,
  command: readonly string[],
  bundler?: string,
): Promise<IsolatedBuild> {
  using temporary = mkdtempDisposableSync(join(bareFolder(), "cell-build-"));
  const folder = temporary.path;
  if ("files" in from) writeFileSync(join(folder, SOURCE_FILE), sourceBytes(from));
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !HEEDED_VARIABLE.test(name)));
  const child = await runChild(command, {
    env: { ...env, CELL_HOME: join(folder, HOME_FOLDER), [BUNDLER_VARIABLE]: bundler },
    stdin: Buffer.from(JSON.stringify("files" in from ? null : from)),
    timeout: BUILD_MS_MAX,
  });
  if (!existsSync(join(folder, ANSWER_FILE))) {
    const how = child.signalCode ?? `exit code ${child.exitCode}`;
    throw new CellError("ABORTED", `building: the process ended with ${how}. ${child.stderr.trim()}`.trim());
  }
  // Strip the temporary folder from messages, since it no longer exists when the user reads them.
  const text = readFileSync(join(folder, ANSWER_FILE), "utf8").replaceAll(`${join(folder, LAYOUT_FOLDER)}/`, "");
  const answer: Answer = JSON.parse(text);
  if ("problems" in answer) throw new SchemaErrors(answer.problems);
  if ("code" in answer) throw new CellError(answer.code, answer.message);
  const files = packageFiles(answer.sha256, join(folder, HOME_FOLDER, "packages", answer.sha256));
  return { ...answer, files, source: sourceOfBytes(readFileSync(join(folder, SOURCE_FILE))) };
}

/** The child process's side of `buildIsolated`. */
export async function serveBuild(): Promise<void> {
  const folder = dirname(process.env["CELL_HOME"]!);
  let answer: Answer;
  try {
    answer = await buildIn(folder, await Bun.stdin.json() ?? undefined);
  } catch (error) {
    const { code, message } = toCellError(error, "INTERNAL");
    answer = error instanceof SchemaErrors ? { problems: error.problems } : { code, message };
  }
  writeFileSync(join(folder, ANSWER_FILE), JSON.stringify(answer));
}

async function buildIn(folder: string, working: WorkingSource | undefined): Promise<Built> {
  const inPlace = working && await (await import("./collect_source.ts")).collectSource(working);
  if (inPlace !== undefined) writeFileSync(join(folder, SOURCE_FILE), sourceBytes(inPlace.source));
  const source = sourceOfBytes(readFileSync(join(folder, SOURCE_FILE)));
  const { rebuildSource } = await import("./rebuild_source.ts");
  const { sha256, species, warnings } = await rebuildSource(source, join(folder, LAYOUT_FOLDER), working?.trialCommand);
  if (inPlace === undefined || inPlace.species === species) return { sha256, warnings };
  throw new CellError(
    "FAILED_PRECONDITION",
    `building ${source.service}: a copy of its folder has other types than the folder itself. Either it was edited ` +
      "meanwhile, or a package.json further up says what its imports mean: then put one into the folder.",
  );
}

/**
 * Returns a system temporary folder that has no tsconfig.json, package.json, `node_modules` or `.cell/types` in or
 * above it, since those would affect a build.
 */
function bareFolder(): string {
  const folders = [...new Set([tmpdir(), "/tmp", "/var/tmp"])].filter(existsSync).map((path) => realpathSync(path));
  const foundAbove = (folder: string): string | undefined =>
    foldersAbove(folder).flatMap((above) => FOUND_ABOVE.map((name) => join(above, name))).find(existsSync);
  const bare = folders.find((folder) => foundAbove(folder) === undefined);
  if (bare !== undefined) return bare;
  const why = folders[0] === undefined
    ? "there is no folder for temporary files"
    : `${foundAbove(folders[0])} would be read`;
  throw new CellError(
    "FAILED_PRECONDITION",
    `building in isolation: ${why}. Set TMPDIR to an empty folder outside of all projects.`,
  );
}
