/** Both sides of `cell __service`, which serves a request in the sandbox that a service gets by default. */
import { mkdtempSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { toCellError } from "../base/mod.ts";
import { cacheDirectory } from "../host/home/mod.ts";
import {
  canEnterSandboxes,
  CAPSID_DEFAULTS,
  confineTrial,
  enterSandboxConfined,
  holdTrial,
  type Launch,
  removeSandboxFiles,
  TrialSandbox,
  tryWorker,
} from "../host/sandbox/mod.ts";
import type { SelfCommand } from "./check.ts";

const SOURCE = { name: "service.ts", text: "export default { fetch: (): Response => new Response() };" };
const SOCKET = "socket";

/** Starts a service and calls it. Under bubblewrap it also enters its sandbox. Returns why that failed. */
export async function trialServiceProblem(selfCommand: SelfCommand): Promise<string | undefined> {
  using cleanup = new DisposableStack();
  // A deployed service runs from the home, and needs no TMPDIR.
  const folder = cleanup.adopt(realpathSync(mkdtempSync(join(cacheDirectory(), "service-"))), removeSandboxFiles);
  writeFileSync(join(folder, SOURCE.name), SOURCE.text);
  const launcher = selfCommand("__confine");
  const sandbox = new TrialSandbox({ settings: CAPSID_DEFAULTS, isInstalled: false }, launcher);
  const worker = { command: [...selfCommand("__service"), folder], env: {}, files: [] };
  const enter = (pid: number): Launch =>
    enterSandboxConfined(launcher, pid, { command: ["/bin/sh", "-c", ":"], env: {}, files: [] });
  return await tryWorker(sandbox.wrap(worker, { read: [], folder }).launch, {
    call: () => callAt(join(folder, SOCKET)),
    enter: sandbox.level === "bubblewrap" && canEnterSandboxes() ? enter : undefined,
  });
}

async function callAt(socket: string): Promise<void> {
  const { status } = await fetch("http://service/", { unix: socket });
  if (status !== 200) throw new Error(`the trial's service has answered with status ${status}`);
}

/** The side of `trialServiceProblem` that runs in the sandbox. It exits, and prints the reason of a failure. */
export async function runTrialService([folder = ""]: string[]): Promise<void> {
  try {
    confineTrial();
    const { default: service } = await import(join(folder, SOURCE.name));
    Bun.serve({ unix: join(folder, SOCKET), fetch: service.fetch });
    await holdTrial();
  } catch (error) {
    console.error(toCellError(error).message);
    process.exit(1);
  }
}
