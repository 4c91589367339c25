import { closeSync } from "node:fs";
import { SECOND } from "../../base/mod.ts";
import { anonymousFile, effectiveUserId, seccompFilter } from "../sys/mod.ts";
import { bubblewrapOptions, type BubblewrapSetup } from "./bubblewrap_options.ts";
import { withSignalsScoped } from "./landlock_confiner.ts";
import { systemFiles } from "./plan_sandbox.ts";
import type { Confiner, Launch, SandboxView } from "./sandbox_plan.ts";

const TRIAL_MS_MAX = 30 * SECOND;
/** The first descriptor behind the standard ones. */
const FIRST_FILE = 3;

/**
 * Confines a worker by bubblewrap. The views need different things of the kernel, so each has a trial of its own. `launcher`
 * is the command that calls `launchConfined`.
 */
export function bubblewrapConfiner(view: SandboxView, launcher: readonly string[]): Confiner {
  let trial: { readonly problem: string | undefined } | undefined;
  return {
    problem: () => (trial ??= { problem: tryBubblewrap(view) }).problem,
    wrap: (plan, worker) =>
      enclose(plan, view === "own" ? worker : { ...worker, command: withSignalsScoped(launcher, worker.command) }),
  };
}

/** Starts an empty sandbox; returns why that failed. Being installed is not enough: the kernel or AppArmor may refuse. */
export function tryBubblewrap(view: SandboxView): string | undefined {
  if (process.platform !== "linux") return "bubblewrap runs on Linux only";
  if (executable() === null) return "bubblewrap (bwrap) is not installed";
  const read = view === "own" ? systemFiles() : [];
  const plan: BubblewrapSetup = { view, hidden: [], read, write: [], network: "all", limits: {} };
  const { command, files } = enclose(plan, { command: ["/bin/sh", "-c", ""], env: {}, files: [] });
  try {
    const stdio = ["ignore", "ignore", "pipe", ...files] as ["ignore", "ignore", "pipe"];
    const ended = Bun.spawnSync([...command], { cwd: "/", env: {}, stdio, timeout: TRIAL_MS_MAX });
    if (ended.success) return undefined;
    const [said = ""] = ended.stderr.toString().split("\n");
    return `bubblewrap fails here (${said || `exit code ${ended.exitCode}`})`;
  } finally {
    for (const fd of files) closeSync(fd);
  }
}

/**
 * The options travel in a file. On the command line every user could read the worker's variables, and in bubblewrap's own
 * environment `LD_PRELOAD` would run code outside of the sandbox.
 */
function enclose(plan: BubblewrapSetup, worker: Launch): Launch {
  const optionsFd = FIRST_FILE + worker.files.length;
  const options = [
    ...bubblewrapOptions(plan, effectiveUserId() === 0),
    ...["--seccomp", String(optionsFd + 1), "--clearenv"],
    ...worker.folder === undefined ? [] : ["--chdir", worker.folder],
    ...Object.entries(worker.env).flatMap(([name, value]) => ["--setenv", name, value]),
  ];
  return {
    command: [executable() ?? "bwrap", "--args", String(optionsFd), "--", ...worker.command],
    env: {},
    files: [
      ...worker.files,
      anonymousFile(options.map((option) => `${option}\0`).join("")),
      anonymousFile(seccompFilter({ sharesPids: plan.view === "machine" })),
    ],
  };
}

function executable(): string | null {
  return Bun.which("bwrap", { PATH: process.env["PATH"] ?? "/usr/bin:/bin" });
}
