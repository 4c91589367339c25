import { writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { CellError } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import { removedAtEnd, runChild, textIfReadable } from "../../host/sys/mod.ts";
import { checkerOptions, isOutdatedOption, usesTypeScript5 } from "./checker_options.ts";
import {
  hasInstalledRuntimeTypes,
  installedPackages,
  POINTER_FILE,
  type ProjectConfig,
  writeRuntimeTypes,
} from "../editor_setup/mod.ts";
import type { Problem } from "./problem.ts";

/** The compiler options for a file outside any project. `cell new` writes the same options. */
export const DEFAULT_COMPILER_OPTIONS = {
  target: "ESNext",
  module: "Preserve",
  moduleResolution: "bundler",
  moduleDetection: "force",
  lib: ["ESNext"],
  strict: true,
  noUncheckedIndexedAccess: true,
  verbatimModuleSyntax: true,
  allowImportingTsExtensions: true,
  noEmit: true,
  skipLibCheck: true,
} as const;

const UNTYPED_PACKAGE = "TS7016";
/** `file(line,column): error TS1234: message`, as `tsc --pretty false` prints it. */
const LOCATED = /^(.+?)\((\d+),(\d+)\): error (TS\d+): (.*)$/;
const UNLOCATED = /^error (TS\d+): (.*)$/;

/**
 * Runs the embedded type checker on a project's source files. `declarations` must list the declaration files of the
 * modules that they use: nothing imports those by path, and a stale declaration would hide that its service is gone.
 */
export async function typeCheck(
  project: string,
  config: ProjectConfig | undefined,
  sources: readonly string[],
  declarations: readonly string[],
): Promise<Problem[]> {
  const configuration = join(project, ".cell", `check-${process.pid}.json`);
  writeFileSync(configuration, JSON.stringify(await configurationFor(project, config, sources, declarations), null, 2));
  using _ = removedAtEnd(configuration);
  const { exitCode, stdout, stderr } = await runChecker(configuration, project);
  const problems = parseProblems(stdout, project);
  if (exitCode !== 0 && problems.length === 0) {
    throw new CellError("INTERNAL", `the type checker ended with exit code ${exitCode}: ${(stdout + stderr).trim()}`);
  }
  // Only Cell's own defaults forbid a package without types, and they are no reason to refuse a user's program.
  if (config === undefined) return problems.filter(({ code }) => code !== UNTYPED_PACKAGE);
  return problems.filter((problem) => !isOutdatedOption(problem, config))
    .map((problem) => (problem.file ?? configuration) === configuration ? inConfig(problem, config) : problem);
}

function runChecker(configuration: string, project: string) {
  const { GITHUB_ACTIONS: _, ...environment } = process.env;
  const command = [process.execPath, "check", "--no-script", "--no-pretty", "--all", "-p", configuration];
  return runChild(command, { cwd: project, env: { ...environment, BUN_BE_BUN: "1", NO_COLOR: "1" } });
}

/**
 * Builds the checker's tsconfig. It is written to `.cell`, so that packages resolve as they do from the project's own
 * tsconfig.
 */
async function configurationFor(
  project: string,
  config: ProjectConfig | undefined,
  sources: readonly string[],
  declarations: readonly string[],
): Promise<object> {
  const folder = join(project, ".cell");
  // All sources belong to the same project.
  const source = sources[0]!;
  const compilerOptions: Record<string, unknown> = {
    ...(config === undefined ? DEFAULT_COMPILER_OPTIONS : checkerOptions(config, source)),
    noEmit: true,
  };
  const { types = config !== undefined && usesTypeScript5(source) ? ["*"] : [], typeRoots = [], outDir } =
    config?.options ?? {};
  const installed = installedPackages(source).map((packages) => join(packages, "@types"));
  if (hasInstalledRuntimeTypes(source)) compilerOptions["types"] = config?.options.types ?? [...types, "bun"];
  else {
    const runtimeTypes = join(cacheDirectory(), "runtime-types", "node_modules");
    await writeRuntimeTypes(runtimeTypes);
    compilerOptions["types"] = [...new Set([...types, "bun"])];
    compilerOptions["typeRoots"] = [...new Set([...installed, ...typeRoots, join(runtimeTypes, "@types")])];
  }
  return {
    ...(config === undefined ? {} : { extends: relativePath(folder, config.path) }),
    compilerOptions,
    files: [...sources, ...declarations].map((file) => relativePath(folder, file)),
    // Globals that the project declares; folders that begin with a dot are left out by the pattern.
    include: config === undefined ? [] : ["../**/*.d.ts"],
    exclude: ["../**/node_modules", "../dist", `../**/${POINTER_FILE}`, ...(outDir === undefined ? [] : [outDir])],
  };
}

/** Moves a problem about compiler options to the line of the user's tsconfig.json that has the first such option. */
function inConfig(problem: Problem, { path }: ProjectConfig): Problem {
  const lines = (textIfReadable(path) ?? "").split("\n");
  const names = [...problem.message.matchAll(/'(?:--)?([\w@/.-]+)'/g)].map(([, name]) => `"${name}"`);
  const name = names.find((name) => lines.some((line) => line.includes(name))) ?? "";
  const index = lines.findIndex((line) => line.includes(name));
  return { ...problem, file: path, line: index + 1, column: lines[index]!.indexOf(name) + 1 };
}

/** Parses the checker's output. An indented line continues the previous problem. */
export function parseProblems(output: string, project: string): Problem[] {
  const problems: Problem[] = [];
  for (const line of output.split("\n")) {
    const [, path, row = 1, column = 1, located, locatedMessage] = LOCATED.exec(line) ?? [];
    const [, code = located, message = locatedMessage] = path === undefined ? UNLOCATED.exec(line) ?? [] : [];
    const last = problems.at(-1);
    if (message !== undefined) {
      const place = { file: path && resolve(project, path), line: Number(row), column: Number(column) };
      problems.push({ ...place, code, message, hint: undefined, excerpt: undefined });
    } else if (last !== undefined && /^\s+\S/.test(line)) last.message += `\n${line}`;
  }
  return problems;
}

function relativePath(folder: string, path: string): string {
  const shown = relative(folder, path);
  return shown.startsWith(".") ? shown : `./${shown}`;
}
