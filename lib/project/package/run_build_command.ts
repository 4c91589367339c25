import { statSync } from "node:fs";
import { CellError, orElse, toCellError } from "../../base/mod.ts";
import { describeUser } from "../../host/file_trust/mod.ts";
import { configFile } from "./config/service_config.ts";
import { serviceIdentity } from "./find_source_entry.ts";
import type { BuildStage } from "./config/stage_config.ts";

const ROOT = 0;
const STDERR = 2;
/** Matches the variables that Vite, Next.js, Astro and similar tools write into the pages that they build. */
const PAGE_VARIABLE = /^(?:VITE|(?:NEXT_|NUXT_|EXPO_)?PUBLIC|REACT_APP|VUE_APP|GATSBY)_/;

/**
 * The variables of a service that its build gets. The others describe the server: with NODE_ENV=production, for
 * example, `npm ci` would leave out the tools of the build.
 */
export function buildVariables(env: Readonly<Record<string, string>> = {}): Record<string, string> {
  return Object.fromEntries(Object.entries(env).filter(([name]) => PAGE_VARIABLE.test(name)));
}

/**
 * Runs the `[cell] build` command of a file or folder, if any. Its output goes to `onOutput`, or else to stderr. `tell`
 * gets a line before it starts. If another user owns the folder or its `cell.toml`, nothing runs and `tell` gets a
 * warning. Throws FAILED_PRECONDITION if the command fails.
 */
export async function runBuildCommand(
  fileOrFolder: string,
  tell: (line: string) => void,
  stage?: BuildStage,
  onOutput?: (line: string) => void,
): Promise<void> {
  const { folder, config: { build, env: variables } } = serviceIdentity(fileOrFolder, "unnamed", stage);
  if (build === undefined) return;
  const text = build.join(" ");
  for (const path of [configFile(folder), folder]) {
    const { uid } = statSync(path);
    if (uid === ROOT || uid === process.geteuid?.()) continue;
    return tell(`warning: ${path} belongs to ${describeUser(uid)}, so its [cell] build does not run: ${text}`);
  }
  tell(`running ${text}`);
  const failed = (why: string) => new CellError("FAILED_PRECONDITION", `[cell] build in ${folder}: ${why}`);
  const searchPath = `${folder}/node_modules/.bin:${process.env["PATH"] ?? ""}`;
  const env = { ...buildVariables(variables), ...process.env, PWD: folder, PATH: searchPath };
  if (orElse(() => Bun.which(build[0]!, { cwd: folder, PATH: env.PATH }), null) === null) {
    throw failed(`the program ${build[0]} was not found, or may not be executed`);
  }
  const output = onOutput === undefined ? STDERR : "pipe";
  let child: Bun.Subprocess;
  try {
    child = Bun.spawn([...build], { cwd: folder, env, stdio: ["ignore", output, output] });
  } catch (error) {
    throw failed(`${text} did not start: ${toCellError(error).message}`);
  }
  for (const stream of [child.stdout, child.stderr]) {
    if (stream instanceof ReadableStream) void readLines(stream, onOutput!);
  }
  const code = await child.exited;
  if (code !== 0) throw failed(`${text} ended with ${child.signalCode ?? `exit code ${code}`}`);
}

async function readLines(stream: ReadableStream<Uint8Array>, onLine: (line: string) => void): Promise<void> {
  const decoder = new TextDecoder();
  let rest = "";
  for await (const bytes of stream) {
    const lines = (rest + decoder.decode(bytes, { stream: true })).split(/[\r\n]+/);
    rest = lines.pop()!;
    for (const line of lines) onLine(Bun.stripANSI(line));
  }
  if (rest !== "") onLine(Bun.stripANSI(rest));
}
