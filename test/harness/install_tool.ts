import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools, PYTHON_VENV } from "../../lib/base/testing/mod.ts";
import { tryLockExclusive } from "../../lib/host/sys/mod.ts";
import { until } from "./until.ts";

/** An installer that takes longer has a stalled download. */
export const INSTALL_MS_MAX: number = 20 * MINUTE;
const LOCKS = join(import.meta.dir, "../../node_modules/.cache/cell-locks");

/** Waits for the lock of the file `path`, so that processes which need the same tool make it only once. */
export async function lockTool(path: string): Promise<Disposable> {
  using undo = new DisposableStack();
  const fd = undo.adopt(openSync(path, "w"), closeSync);
  await until(() => tryLockExclusive(fd), `another process to unlock ${path}`, INSTALL_MS_MAX);
  return undo.move();
}

/** Runs a program to its end, and throws with its output when it fails. */
export async function run(command: string[], cwd: string): Promise<string> {
  const child = Bun.spawn(command, { cwd, stdin: "ignore", stdout: "pipe", stderr: "pipe" });
  const [stdout, stderr, exit] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited]);
  if (exit !== 0) throw new Error(`${command.join(" ")} exited with ${exit}\n${stdout}${stderr}`);
  return stdout;
}

/** The interpreter for which each installer chooses wheels or compiles modules. Another version cannot load them. */
const INTERPRETERS: Record<string, string> = { [PYTHON_VENV]: "python3", pip: "python3", npm: "node" };

async function interpreterVersion(installer: string, cwd: string): Promise<string[]> {
  const interpreter = INTERPRETERS[installer];
  return interpreter === undefined ? [] : [await run([interpreter, "--version"], cwd)];
}

/** Makes a tool in a folder, unless the same interpreter made it from the same `inputs`. Without `program` it is left out. */
export async function installTool(
  path: string,
  program: string,
  inputs: string[],
  make: (folder: string) => Promise<void>,
) {
  if (lacksTools(program)) return;
  mkdirSync(dirname(path), { recursive: true });
  // Python's environment has its own path in its scripts.
  const folder = join(realpathSync(dirname(path)), basename(path));
  // Two runs of one package manager would share its cache, and might make the same tool.
  mkdirSync(LOCKS, { recursive: true });
  using _lock = await lockTool(join(LOCKS, program));
  const stamp = join(folder, "installed");
  const wanted = String(
    Bun.hash([folder, ...await interpreterVersion(program, dirname(folder)), ...inputs].join("\n")),
  );
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === wanted) return;
  console.error(`installing tools for the tests with ${program}; the first time may take minutes`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  try {
    await make(folder);
    writeFileSync(stamp, wanted);
  } catch (error) {
    rmSync(folder, { recursive: true, force: true });
    console.error(`${(error as Error).message}\nthe tests that need these tools will be skipped`);
  }
}

/** Makes a Python environment with the packages that a file of requirements names. */
export function installPythonPackages(path: string, requirements: string): Promise<void> {
  return installTool(path, PYTHON_VENV, [readFileSync(requirements, "utf8")], async (folder) => {
    await run(["python3", "-m", "venv", folder], folder);
    await run([join(folder, "bin/python"), "-m", "pip", "install", "--quiet", "--requirement", requirements], folder);
  });
}

/** Unpacks packages, and those of their dependencies that this machine lacks. */
export async function unpackDebianPackages(packages: readonly string[], folder: string): Promise<void> {
  const plan = await run(["apt-get", "--simulate", "install", "--no-install-recommends", ...packages], folder);
  const lacking = [...plan.matchAll(/^Inst (\S+)/gm)].map(([, name]) => name!);
  await run(["apt-get", "-qq", "download", ...new Set([...packages, ...lacking])], folder);
  for (const file of readdirSync(folder)) {
    await run(["dpkg-deb", "--extract", file, "."], folder);
    rmSync(join(folder, file));
  }
}
