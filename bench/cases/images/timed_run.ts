import { CellError, KIB, tolerating } from "../../../lib/base/mod.ts";
import { textIfReadable } from "../../../lib/host/sys/mod.ts";
import { withDescendants } from "../read_process_costs.ts";

const SAMPLE_INTERVAL_MS = 50;

/** The costs of a program, with those of the children that it has waited for. */
export interface RunCosts {
  readonly ms: number;
  readonly cpuMs: number;
  /** The peak of resident memory in the largest process. */
  readonly mib: number;
}

/** Runs a program to its end, which has to be a success. Its input stays open after `input`. */
export async function timedRun(command: string[], env: Record<string, string>, input = ""): Promise<RunCosts> {
  const startMs = performance.now();
  const child = Bun.spawn(command, {
    cwd: "/",
    env: { PATH: process.env["PATH"], ...env },
    stdio: ["pipe", "pipe", "pipe"],
  });
  // The child's `maxRSS` would include this process's memory from before the exec.
  let mib = 0;
  const sampler = setInterval(() => mib = Math.max(mib, ...peaksMib(child.pid)), SAMPLE_INTERVAL_MS);
  await child.stdin.write(input);
  const [code, ...output] = await Promise.all([child.exited, child.stdout.text(), child.stderr.text()]);
  clearInterval(sampler);
  if (code !== 0) throw new CellError("INTERNAL", `${command.join(" ")} exited with ${code}:\n${output.join("")}`);
  const { cpuTime } = child.resourceUsage()!;
  return { ms: performance.now() - startMs, cpuMs: Number(cpuTime.total) / 1000, mib };
}

function peaksMib(pid: number): number[] {
  const pids = tolerating(["ENOENT", "ESRCH"], () => withDescendants([pid])) ?? [];
  return pids.map((one) => Number(textIfReadable(`/proc/${one}/status`)?.match(/^VmHWM:\s*(\d+)/m)?.[1] ?? 0) / KIB);
}
