import { statSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { CellError } from "../base/mod.ts";
import { cacheDirectory } from "../host/home/mod.ts";
import { type BunTsconfigOptions, bunTsconfigOptionsOf, configFileOf } from "../schema/typescript/mod.ts";
import { tsconfigText } from "../service/mod.ts";
import { type ProjectConfig, readProjectConfig, writeSdkPackage } from "./editor_setup/mod.ts";

/** How to start the runtime's test runner. */
export interface TestCommand {
  readonly command: string[];
  /** The environment variables that the runner needs. */
  readonly env: Record<string, string>;
  /** The options from the applicable tsconfig.json. */
  readonly runtimeOptions: BunTsconfigOptions;
}

/**
 * The command that runs the tests in these files and folders, or all below the working directory, with the modules of Cell.
 * `options` are those of the runner. Throws INVALID_ARGUMENT for a path that does not exist.
 */
export async function testCommand(paths: readonly string[], options: readonly string[]): Promise<TestCommand> {
  const missing = paths.find((path) => statSync(path, { throwIfNoEntry: false }) === undefined);
  if (missing !== undefined) {
    throw new CellError("INVALID_ARGUMENT", `testing ${missing}: there is no such file or folder`);
  }
  // Put the module under a node_modules folder, which coverage reports omit.
  const client = await writeSdkPackage(join(cacheDirectory(), "test/node_modules/cell"));
  const tsconfig = configFileOf(resolve(paths[0] ?? "."));
  const project = tsconfig === undefined ? undefined : await readProjectConfig(tsconfig);
  return {
    command: [
      process.execPath,
      "test",
      // As under `cell run`: no .env, no bunfig.toml, no downloads, and only the trusted tsconfig.json.
      "--no-env-file",
      "--config=/dev/null",
      "--no-install",
      `--tsconfig-override=${tsconfig ?? "/dev/null"}`,
      // Keep one test file's mocks from leaking into the next.
      "--isolate",
      `--preload=${join(client, "preload.js")}`,
      ...withoutOutput(project, paths),
      ...options,
      ...paths.map((path) => resolve(path)),
    ],
    env: { BUN_BE_BUN: "1", ...metadataOptions(project) },
    runtimeOptions: (project && bunTsconfigOptionsOf(project.compiler, project.options, dirname(project.path))) ?? {},
  };
}

/**
 * Returns the environment variable that makes `cell test` compile sources as `cell run` does, if the project sets
 * `emitDecoratorMetadata`. Bun's test runner applies the other options of tsconfig.json by itself.
 */
function metadataOptions(project: ProjectConfig | undefined): Record<string, string> {
  if (project?.options.emitDecoratorMetadata !== true) return {};
  const { compiler, options, path } = project;
  return { CELL_TEST_TSCONFIG: tsconfigText(bunTsconfigOptionsOf(compiler, options, dirname(path))!) };
}

/**
 * Returns runner options that skip the compiled copies of the tests in `outDir`, unless a requested path is inside it.
 */
function withoutOutput(project: ProjectConfig | undefined, paths: readonly string[]): string[] {
  const outDir = project?.options.outDir;
  if (outDir === undefined) return [];
  const asked = [process.cwd(), ...paths, ...project!.fileNames];
  if (asked.some((path) => `${resolve(path)}/`.startsWith(`${resolve(outDir)}/`))) return [];
  return [`--path-ignore-patterns=${relative(process.cwd(), outDir)}/**`];
}
