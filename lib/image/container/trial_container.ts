/** Both sides of `cell __container`, which runs this machine's shell as an image, with the code of an image's worker. */
import { copyFileSync, existsSync, mkdirSync, mkdtempSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { toCellError } from "../../base/mod.ts";
import { cacheDirectory } from "../../host/home/mod.ts";
import { removeTree, systemProgram, tryBubblewrap } from "../../host/sandbox/mod.ts";
import { Container } from "./container.ts";
import { PROCESSORS_FOLDER } from "./kernel_files.ts";

const SHELL = "/bin/sh";
const SCRIPT = ": >/file && : >/volume/file";

/**
 * Starts a container, and returns why that failed. `command` calls `runTrialContainer`. Call it only if there is no
 * `imageProblem`, which is cheaper and knows more remedies.
 */
export function trialContainerProblem(command: readonly string[]): string | undefined {
  using cleanup = new DisposableStack();
  const folder = cleanup.adopt(mkdtempSync(join(cacheDirectory(), "container-")), removeTree);
  for (const name of ["root", "scratch", "data"]) mkdirSync(join(folder, name));
  const files = shellFiles();
  for (const file of files) {
    mkdirSync(join(folder, "root", dirname(file)), { recursive: true });
    copyFileSync(file, join(folder, "root", file));
  }
  const bubblewrap = systemProgram("bwrap")!;
  const [executable, script] = command.filter((word) => isAbsolute(word));
  const read = [executable!, ...script === undefined ? [] : [dirname(script)], bubblewrap, PROCESSORS_FOLDER];
  const sandbox = { read: read.filter(existsSync), write: [folder], container: { hasOutbound: false } };
  const libraryPath = [...new Set(files.map(dirname))].join(":");
  return tryBubblewrap("own", sandbox, ['exec "$@"', "trial", ...command, folder, bubblewrap, libraryPath]);
}

/** The side of `trialContainerProblem` that runs in the sandbox. It exits, and prints the reason of a failure. */
export async function runTrialContainer([folder = "", bubblewrap = "", libraryPath = ""]: string[]): Promise<void> {
  const env = { LD_LIBRARY_PATH: libraryPath };
  const config = { entrypoint: [], cmd: [], env, user: "", workdir: "", volumes: [], ports: [], stopSignal: "" };
  const scratchFolder = join(folder, "scratch");
  const order = { root: join(folder, "root"), config, env: {}, scratchFolder, bubblewrap, hasOutbound: false };
  try {
    const container = await Container.open(order, {
      service: "doctor",
      shortName: "doctor",
      dataFolder: join(folder, "data"),
      filesFolder: folder,
      volumes: ["/volume"],
      mounts: {},
      uses: [],
      limits: {},
      isTask: false,
    }, () => {});
    const launch = container.launch([SHELL, "-c", SCRIPT], {});
    const stdio = ["ignore", "ignore", "inherit", ...launch.files] as ["ignore", "ignore", "inherit"];
    const { success } = Bun.spawnSync([...launch.command], { env: launch.env, stdio });
    process.exit(success ? 0 : 1);
  } catch (error) {
    console.error(toCellError(error).message);
    process.exit(1);
  }
}

/** The shell with its loader and libraries. A static shell has none. */
function shellFiles(): string[] {
  const { stdout } = Bun.spawnSync([SHELL, "-c", `ldd ${SHELL}`], { env: { PATH: "/usr/bin:/bin" }, stderr: "ignore" });
  return [...new Set([SHELL, ...stdout.toString().match(/\/\S+(?= \(0x)/g) ?? []])];
}
