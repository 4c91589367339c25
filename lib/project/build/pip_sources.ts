/**
 * pip installs only wheels for another Python or platform. If it misses one, Cell has pip build that wheel from its
 * source on this machine, and repeats the install.
 */
import { mkdtempDisposableSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { amended, decodeText, orElse, toCellError } from "../../base/mod.ts";
import type { Command, TargetCommands } from "./target_commands.ts";

/** The maximum number of packages that one install builds. */
const BUILT_MAX = 32;
const MISSING = /^ERROR: No matching distribution found for (\w[^;]*)/;
/** Matches the errors that are held back, because they would mislead if the next attempt succeeds. */
const ABOUT_MISSING = /^ERROR: (?:No matching distribution|Could not find a version|Ignored the following)/;
/** Matches an option that tells pip where packages come from, with its value. */
const SOURCE_OPTION =
  /^(?:--no-index|--pre|(?:-i|-f|--index-url|--extra-index-url|--find-links|--trusted-host)[= ]+\S+)(?=\s|$)/;
const INCLUDE = /^(?:-r|--requirement)[= ]*(\S+)/;

/** The ways in which an install runs its commands and reports. */
export interface PipRunner {
  readonly folder: string;
  /** Rejects if the command fails. */
  run(command: Command, env: TargetCommands["env"], onOutput: (line: string) => void): Promise<void>;
  tell(line: string): void;
  print(line: string): void;
}

/** Whether pip itself is the program of an install. uv builds sources without help. */
export function isPipInstall(command: Command): boolean {
  const at = command.indexOf("install");
  return /^pip[\d.]*$/.test(basename(command[at - 1] ?? "")) && basename(command[at - 2] ?? "") !== "uv";
}

/** Runs an install of pip. Throws FAILED_PRECONDITION, with advice if a package has no wheel and none can be built. */
export async function installWithPip(command: Command, target: TargetCommands, runner: PipRunner): Promise<void> {
  using wheels = mkdtempDisposableSync(join(tmpdir(), "cell-wheels-"));
  const built = new Set<string>();
  for (;;) {
    const links = `${Bun.pathToFileURL(wheels.path)}`;
    const platforms = [target.env["PIP_PLATFORM"], ...target.isForeign ? [] : nativeTags(wheels.path)];
    const errors: string[] = [];
    const onOutput = (line: string): void => {
      if (line.startsWith("ERROR: ")) errors.push(line);
      if (!ABOUT_MISSING.test(line)) runner.print(line);
    };
    const failure = await runner.run(
      built.size === 0 ? command : [...command, `--find-links=${links}`],
      { ...target.env, PIP_PLATFORM: platforms.join(" ") },
      onOutput,
    ).catch(toCellError);
    const missing = errors.flatMap((line) => MISSING.exec(line)?.[1]?.trim() ?? [])[0];
    if (failure && missing !== undefined && !built.has(missing) && built.size < BUILT_MAX) {
      built.add(missing);
      if (await buildWheel(missing, command, wheels.path, runner)) continue;
    }
    for (const line of errors) if (ABOUT_MISSING.test(line)) runner.print(line);
    if (failure) {
      throw errors.length === 0 ? failure : amended(failure, { message: `${failure.message}.\n${advice(missing)}` });
    }
    if (nativeTags(wheels.path).length === 0) return;
    return runner.tell(
      "warning: pip has compiled native code on this machine. Each node needs the libraries that it uses",
    );
  }
}

function advice(missing: string | undefined): string {
  const general = "pip takes only wheels for the nodes, and Cell builds those that it names as missing";
  if (missing === undefined) return `${general}. If another package lacks one, install uv and import again`;
  return `${missing} has no wheel for the nodes' Python and platform, and this machine could build none that fits. ` +
    "Check which Python it needs, use a version with wheels (such as NAME-binary), install with uv, or use an image";
}

/** Returns false if the wheel could not be built. */
async function buildWheel(requirement: string, install: Command, wheels: string, runner: PipRunner): Promise<boolean> {
  const at = install.indexOf("install");
  const ofCommand = install.slice(at + 1).map((word, index, words) => `${word} ${words[index + 1] ?? ""}`);
  const lines = withIncluded(ofCommand, runner.folder, new Set());
  // A built wheel has none of the hashes, and its source must not run unchecked.
  if (lines.some((line) => /--hash[= ]|^--require-hashes/.test(line))) return false;
  // Without the project's indexes, pip would look a private name up in the public one.
  const file = join(wheels, "requirements.txt");
  writeFileSync(file, [...lines.flatMap((line) => SOURCE_OPTION.exec(line)?.[0] ?? []), requirement].join("\n"));
  runner.tell(`${requirement} has no wheel for the nodes, so pip builds it from its source`);
  const command = [...install.slice(0, at), "wheel", "--no-deps", `--wheel-dir=${wheels}`, "-r", file];
  return await runner.run(command, {}, runner.print).then(() => true, () => false);
}

/** Returns `lines`, and the lines of the requirements files that they include. */
function withIncluded(lines: readonly string[], folder: string, seen: Set<string>): string[] {
  return lines.map((line) => line.trim()).flatMap((line) => {
    const name = INCLUDE.exec(line)?.[1];
    if (name === undefined) return line;
    const path = resolve(folder, name);
    if (seen.has(path)) return [];
    seen.add(path);
    return withIncluded(orElse(() => decodeText(readFileSync(path), name), "").split("\n"), dirname(path), seen);
  });
}

/** The platform tags of the wheels in a folder that are not pure Python. */
function nativeTags(wheels: string): string[] {
  return readdirSync(wheels).flatMap((name) => /-(?!any\.)([^-]+)\.whl$/.exec(name)?.[1] ?? []);
}
