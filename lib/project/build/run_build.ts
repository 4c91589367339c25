import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { answerWithin, CellError, orElse, outputLines, plainVariables, SECOND, toCellError } from "../../base/mod.ts";
import { assertOwnBuild } from "../../host/file_trust/mod.ts";
import { namesDockerfile, parseImageReference } from "../../image/format/mod.ts";
import {
  type BuildStage,
  configFile,
  type FoundImage,
  programSettings,
  serviceIdentity,
  sourceFolder,
} from "../../package/mod.ts";
import { imageTarget, type Interpreters, interpretersOf, machineTarget } from "./build_target.ts";
import {
  installedFolders,
  isNpmInstall,
  lockAndRecover,
  pipTarget,
  removeSavedImages,
  setAside,
} from "./own_folders.ts";
import { ownMachine } from "./own_machine.ts";
import { completeEnvironment, removeEnvironment } from "./python_environment.ts";
import { installPython, pythonInstaller } from "./python_install.ts";
import { type Command, placeholdersIn, type TargetCommands, targetCommands } from "./target_commands.ts";

const STDERR = 2;
const LAST_LINES_MS_MAX = 1 * SECOND;
const ENDING_SIGNALS = ["SIGHUP", "SIGINT", "SIGTERM"] as const;
/** Matches the variables that Vite, Next.js, Astro and similar tools write into the pages that they build. */
const PAGE_VARIABLE = /^(?:VITE|(?:NEXT_|NUXT_|EXPO_)?PUBLIC|REACT_APP|VUE_APP|GATSBY)_/;

/** The options with which npm, pnpm, Yarn and Bun leave out `devDependencies`. */
const WITHOUT_TOOLS: readonly string[] = ["--omit=dev", "--prod", "--production"];

/** The `[cell] build` of a service. */
export interface Build {
  readonly folder: string;
  readonly variables: Readonly<Record<string, string>>;
  readonly once: readonly Command[];
  readonly perTarget: readonly Command[];
  /** The interpreters whose versions `perTarget` depends on. */
  readonly interpreters: Interpreters;
  /** The program that runs the service's Python. */
  readonly python: string;
  /** The value of `[cell] image`. */
  readonly image: string | undefined;
  readonly makesImage: boolean;
}

/** The receivers of a build's lines. */
export interface BuildOutput {
  /** Gets warnings, and a line before each command. */
  tell(line: string): void;
  /** Gets the commands' output. @default stderr */
  onOutput?(line: string): void;
}

/**
 * The variables of a service that its build gets. The others describe the server: with NODE_ENV=production, for
 * example, `npm ci` would leave out the tools of the build.
 */
export function buildVariables(env: Readonly<Record<string, string>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(plainVariables(env)).filter(([name]) => PAGE_VARIABLE.test(name)));
}

/**
 * Reads the build of a file or folder. Undefined if it has none. Throws FAILED_PRECONDITION if another user owns the
 * folder or its `cell.toml`: that user's commands must not run, and without them an outdated output would be used.
 */
export function readBuild(fileOrFolder: string, { tell }: BuildOutput, stage?: BuildStage): Build | undefined {
  const identity = serviceIdentity(fileOrFolder, "unnamed", stage);
  const { build, env } = identity.config;
  if (build === undefined) return undefined;
  const folder = sourceFolder(identity);
  const isList = Array.isArray(build[0]);
  const commands = isList ? build.map((command) => [command].flat()) : [build.flat()];
  const text = commands.map((command) => command.join(" ")).join(" && ");
  assertOwnBuild([configFile(identity.folder), identity.folder, folder], `its [cell] build does not run: ${text}`);
  const names = placeholdersIn(commands);
  if (!isList && names.length > 0) {
    tell(`warning: Cell fills in {${names[0]}} only in a list of commands: build = [${JSON.stringify(build)}]`);
  }
  const first = isList ? commands.findIndex((command) => placeholdersIn([command]).length > 0) : -1;
  const perTarget = first === -1 ? [] : commands.splice(first);
  const { command, image } = programSettings(identity.config);
  if (perTarget.length > 0 && namesDockerfile(image?.reference ?? "")) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `[cell] build in ${folder}: it runs once before the Dockerfile, so it cannot have {${names[0]}}. ` +
        "Move that command into the Dockerfile",
    );
  }
  const { python = "python3", node = "node" } = interpretersOf(command);
  const interpreters = {
    ...names.includes("python") && { python },
    ...(names.includes("node") || perTarget.some(isNpmInstall)) && { node },
  };
  // A build that only installs dependencies takes a local image as it is.
  const makesImage = image !== undefined && parseImageReference(image.reference).kind !== "registry" &&
    (names.includes("platform") || Object.keys(interpreters).length === 0);
  const variables = buildVariables(env);
  return { folder, variables, once: commands, perTarget, interpreters, python, image: image?.reference, makesImage };
}

/** Runs the commands before the first placeholder. Throws FAILED_PRECONDITION if one fails. */
export async function buildOnce(build: Build, output: BuildOutput): Promise<void> {
  const paths = installedFolders(build.folder, build.perTarget);
  if (paths.length > 0) lockAndRecover(build.folder, paths)[Symbol.dispose]();
  for (const command of build.once) await run(build, command, { commands: build.once, env: {} }, output);
}

/**
 * Runs the commands for one target, and then `pack`. The user's own dependencies are back afterwards, also after a
 * failure or Ctrl-C. Throws like `buildOnce` and `setAside`.
 */
export async function buildFor(
  build: Build,
  target: TargetCommands,
  output: BuildOutput,
  pack: () => Promise<void>,
): Promise<void> {
  const { commands } = target;
  using held = setAside(build.folder, installedFolders(build.folder, commands));
  removeSavedImages(build.folder, commands);
  held.defer(() => removeSavedImages(build.folder, commands));
  let running: RunningCommand | undefined;
  let ending: Promise<void> | undefined;
  const endBy = async (signal: NodeJS.Signals): Promise<void> => {
    // npm undoes its install when it is interrupted, and must not find the user's folder then.
    running?.child.kill(signal);
    await running?.child.exited;
    held.dispose();
    process.kill(process.pid, signal);
  };
  for (const signal of ENDING_SIGNALS) {
    const listener = (): void => void (ending = endBy(signal));
    process.once(signal, listener);
    held.defer(() => void process.off(signal, listener));
  }
  const launch: typeof start = (...args) => {
    assertNotEnding();
    running = start(...args);
    return { ...running, ended: running.ended.finally(() => ending).then(assertNotEnding) };
  };
  // With another listener, as under `--remote`, the process outlives the signal. The user's folders are back by now.
  const assertNotEnding = (): void => {
    if (ending !== undefined) throw new CellError("CANCELLED", `[cell] build in ${build.folder}: it was interrupted`);
  };
  for (const command of commands) await run(build, command, target, output, launch);
  await pack();
}

/** Runs a whole build, if any, for this machine. Its results stay in the folder. Throws like `buildOnce`. */
export async function buildHere(
  build: Build | undefined,
  output: BuildOutput,
  findImage?: (reference: string) => Promise<FoundImage>,
): Promise<void> {
  if (build === undefined) return;
  await buildOnce(build, output);
  const { folder, perTarget, interpreters, image, makesImage } = build;
  if (perTarget.length === 0) return;
  const own = machineTarget("this machine", await ownMachine(Object.values(interpreters)), interpreters);
  const target = image === undefined || makesImage ? own : imageTarget(own, (await findImage?.(image))?.runtime);
  const ofTarget = targetCommands(perTarget, target, own);
  const { commands } = ofTarget;
  removeSavedImages(folder, commands);
  // pip keeps the packages that it finds in its target, whatever their versions.
  const ofPip = commands.filter((command) => pythonInstaller(command) === "pip");
  for (const path of installedFolders(folder, ofPip)) removeEnvironment(path);
  for (const command of commands) {
    // An install for production would remove the user's tools.
    if (isNpmInstall(command) && installedFolders(folder, [command]).some((path) => existsSync(path))) continue;
    await run(build, command, ofTarget, output);
  }
}

/** Runs one command of a build, and completes the Python packages that it installs. */
async function run(
  build: Build,
  command: Command,
  target: TargetCommands,
  output: BuildOutput,
  launch: typeof start = start,
): Promise<void> {
  const { folder, python } = build;
  if (pythonInstaller(command) === undefined) await launch(build, command, target.env, output).ended;
  else {
    await installPython(command, target, {
      folder,
      tell: output.tell,
      install: async (words, env) => await launch(build, words, env, output, { shown: command }).ended,
      ask: async (words, stdoutFile) => await launch(build, words, {}, output, { stdoutFile }).ended,
    });
  }
  const installed = resolve(folder, pipTarget(command) ?? ".");
  if (installed.startsWith(`${folder}/`)) completeEnvironment(installed, python);
}

/**
 * Installs the npm packages of a fresh clone for this machine, with the tools, since `@types` are among them. The
 * install for each platform comes too late for that: an application's types are read before it, and checked after it.
 */
export async function installForTypes(build: Build, output: BuildOutput): Promise<void> {
  const { folder, perTarget, interpreters } = build;
  const isMissing = (command: Command): boolean =>
    !installedFolders(folder, [command]).some((path) => existsSync(path));
  const installs = perTarget.filter((command) => isNpmInstall(command) && isMissing(command))
    .map((command) => command.filter((word) => !WITHOUT_TOOLS.includes(word)));
  if (installs.length === 0) return;
  const own = machineTarget("this machine", await ownMachine(Object.values(interpreters)), interpreters);
  const { commands, env } = targetCommands(installs, own, own);
  for (const command of commands) await start(build, command, env, output).ended;
}

interface RunningCommand {
  readonly child: Bun.Subprocess;
  /** Rejects if the command fails. */
  readonly ended: Promise<void>;
}

interface StartOptions {
  /** The command that messages name. @default the one that runs */
  readonly shown?: Command;
  /** Gets the command's stdout. @default the build's output */
  readonly stdoutFile?: string | undefined;
}

function start(
  { folder, variables }: Build,
  command: Command,
  ofTarget: TargetCommands["env"],
  { tell, onOutput }: BuildOutput,
  { shown = command, stdoutFile }: StartOptions = {},
): RunningCommand {
  const text = shown.join(" ");
  tell(`running ${text}`);
  const failed = (why: string): CellError => new CellError("FAILED_PRECONDITION", `[cell] build in ${folder}: ${why}`);
  const searchPath = `${folder}/node_modules/.bin:${process.env["PATH"] ?? ""}`;
  const nodeOptions = [process.env, ofTarget].flatMap((env) => env["NODE_OPTIONS"] ?? []).join(" ");
  const env = { ...variables, ...process.env, ...ofTarget, ...nodeOptions && { NODE_OPTIONS: nodeOptions } };
  if (orElse(() => Bun.which(command[0]!, { cwd: folder, PATH: searchPath }), null) === null) {
    throw failed(`the program ${command[0]} was not found, or may not be executed. Install it on this machine`);
  }
  const output = onOutput === undefined ? STDERR : "pipe";
  let child: Bun.Subprocess;
  try {
    child = Bun.spawn([...command], {
      cwd: folder,
      env: { ...env, PWD: folder, PATH: searchPath },
      stdio: ["ignore", stdoutFile === undefined ? output : Bun.file(stdoutFile), output],
    });
  } catch (error) {
    throw failed(`${text} did not start: ${toCellError(error).message}`);
  }
  const reads = [child.stdout, child.stderr].flatMap((stream) =>
    stream instanceof ReadableStream ? readLines(stream, onOutput!) : []
  );
  const ended = child.exited.then(async (code) => {
    if (code === 0) return;
    // The last lines tell the cause. A process that the command has left behind may keep the pipes open.
    await answerWithin(Promise.all(reads), LAST_LINES_MS_MAX);
    throw failed(`${text} ended with ${child.signalCode ?? `exit code ${code}`}. ${adviceAfter(text)}`);
  });
  return { child, ended };
}

/** For a package that needs another Python, pip ends with "No matching distribution", which does not say whose Python. */
function adviceAfter(commandText: string): string {
  const advice = "Correct the cause that it has printed, and repeat this command";
  const python = / --python-version[= ](\d+\.\d+)/.exec(commandText)?.[1];
  if (python === undefined) return advice;
  return `${advice}. If a package needs a newer or older Python than ${python}, install that on the nodes and name it in ` +
    "command, as in python3.13, or use an image";
}

async function readLines(stream: ReadableStream<Uint8Array>, onLine: (line: string) => void): Promise<void> {
  for await (const line of outputLines(stream)) onLine(Bun.stripANSI(line));
}
