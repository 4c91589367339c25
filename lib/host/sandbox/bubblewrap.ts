import { closeSync, existsSync, openSync } from "node:fs";
import { MIB, SECOND } from "../../base/mod.ts";
import { isHungMountPoint, markSandboxCommand } from "../home/mod.ts";
import { anonymousFile, effectiveUserId, seccompFilter } from "../sys/mod.ts";
import { homePlaces, isWithin, resolvedPath } from "./allowed_path_checks.ts";
import { bubblewrapOptions, type BubblewrapSetup } from "./bubblewrap_options.ts";
import type { NetworkChoice } from "./capsid_settings.ts";
import { guardsDevices } from "./device_guard.ts";
import { withSignalsScoped } from "./landlock_confiner.ts";
import { DEVICES_ONLY, FIRST_FILE } from "./landlock_launcher.ts";
import { OUTBOUND_VARIABLE, type OutboundHelper, outboundHelper } from "./outbound_network.ts";
import { systemFiles } from "./system_files.ts";
import { type Confiner, type Launch, type SandboxView, serviceOfPlan } from "./sandbox_plan.ts";
import { sshSettingsOfRoot } from "./ssh_settings.ts";
import { systemProgram } from "./system_programs.ts";
import { CONNECT, type ConnectOrder } from "./confined_network.ts";

const TRIAL_MS_MAX = 30 * SECOND;

/** The settings that add options to bubblewrap's command. */
export type BubblewrapTrial = Partial<Pick<BubblewrapSetup, "network" | "limits" | "read" | "write" | "container">>;

/** Sample settings for probing whether bubblewrap supports `--size`, which was added in 0.7. Ubuntu 22.04 has 0.6.1. */
export const SIZE_TRIAL: BubblewrapTrial = { limits: { memoryBytes: 1 * MIB } };

/**
 * Returns a `Confiner` that uses bubblewrap. Views and settings need different features of the kernel and of
 * bubblewrap, so each is probed separately. `launcher` is the command that calls `runLauncher`.
 */
export function bubblewrapConfiner(view: SandboxView, launcher: readonly string[]): Confiner {
  const problems = new Map<NetworkChoice, string | undefined>();
  let hasSize: boolean | undefined;
  const boundsTemporaryFiles = (): boolean => hasSize ??= tryBubblewrap(view, SIZE_TRIAL) === undefined;
  return {
    problem: (network) => problems.getOrInsertComputed(network, () => tryBubblewrap(view, { network })),
    boundsTemporaryFiles,
    wrap(plan, worker) {
      if (plan.reachesOutside) return enclose(plan, worker);
      if (view === "machine") return enclose(plan, { ...worker, command: withSignalsScoped(launcher, worker.command) });
      const isBounded = plan.limits.memoryBytes !== undefined && boundsTemporaryFiles();
      const launch = enclose(isBounded ? plan : { ...plan, limits: {} }, worker, launcher);
      // The worker of an image marks its sandbox and guards the devices itself, which saves the start of a launcher.
      if (plan.container !== undefined) return launch;
      const guard = guardsDevices(view) ? [...launcher, DEVICES_ONLY, String(launch.files.length)] : [];
      // Under Ubuntu's AppArmor profile, a worker may not mark bubblewrap's process in its sandbox.
      return { ...launch, command: [...guard, ...markSandboxCommand(serviceOfPlan(plan)), ...launch.command] };
    },
  };
}

/**
 * Runs a shell's script with its arguments in a sandbox; returns why that failed. Being installed is not enough: the
 * kernel or AppArmor may refuse.
 */
export function tryBubblewrap(
  view: SandboxView,
  settings: BubblewrapTrial = {},
  script: readonly string[] = [""],
): string | undefined {
  if (process.platform !== "linux") return "bubblewrap runs on Linux only";
  if (systemProgram("bwrap") === null) return "bubblewrap (bwrap) is not installed";
  const read = view === "own" ? [...systemFiles(), ...settings.read ?? []] : [];
  const hidden = homePlaces().filter((place) => !isHungMountPoint(place) && existsSync(place));
  const plan: BubblewrapSetup = { view, hidden, write: [], network: "all", limits: {}, ...settings, read };
  const { command, files } = enclose(plan, { command: ["/bin/sh", "-c", ...script], env: {}, files: [] });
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
 * Wraps a worker's command in bubblewrap. The options are passed in a file: on the command line every user could read
 * the worker's variables, and in bubblewrap's own environment `LD_PRELOAD` would run code outside the sandbox.
 */
function enclose(plan: BubblewrapSetup, worker: Launch, launcher: readonly string[] = []): Launch {
  const outbound = plan.container === undefined ? plan.confined?.outbound : undefined;
  const helper = outbound !== undefined
    ? confinedHelper(outbound.subnet, { launcher, closed: outbound.closed })
    : plan.container?.hasOutbound
    ? outboundHelper(plan.container.subnet)
    : { command: [], options: [], files: [] };
  const optionsFd = FIRST_FILE + worker.files.length + helper.files.length;
  // The worker of an image has to mount. It applies the filter to the image.
  const isFiltered = plan.container === undefined;
  const filter = { sharesPids: plan.view === "machine", isLent: plan.lent !== undefined };
  const isRoot = effectiveUserId() === 0;
  const copies = isRoot || !isFiltered || plan.lent
    ? []
    : [...sshSettingsOfRoot()].filter(([path]) => shows(plan, path));
  const options = [
    ...bubblewrapOptions(plan, isRoot),
    ...copies.flatMap(([path], index) => ["--ro-bind-data", String(optionsFd + 2 + index), path]),
    ...isFiltered ? ["--seccomp", String(optionsFd + 1)] : [],
    ...helper.options,
    "--clearenv",
    ...outbound === undefined ? [] : ["--setenv", OUTBOUND_VARIABLE, "1"],
    ...worker.folder === undefined ? [] : ["--chdir", worker.folder],
    ...Object.entries(worker.env).flatMap(([name, value]) => ["--setenv", name, value]),
  ];
  return {
    command: [
      ...helper.command,
      systemProgram("bwrap") ?? "bwrap",
      "--args",
      String(optionsFd),
      "--",
      ...worker.command,
    ],
    env: {},
    files: [
      ...worker.files,
      ...helper.files,
      anonymousFile(options.map((option) => `${option}\0`).join("")),
      ...isFiltered ? [anonymousFile(seccompFilter(filter))] : [],
      ...copies.map(([, content]) => anonymousFile(content)),
    ],
  };
}

/** Fills the descriptors 3, 8 and 9, since the helper's numbers are fixed and this worker has no file of its own. */
function confinedHelper(subnet: string, order: ConnectOrder): OutboundHelper {
  const helper = outboundHelper(subnet, [...order.launcher, CONNECT, JSON.stringify(order)]);
  const filler = (): number => openSync("/dev/null", "r");
  return { ...helper, files: [filler(), ...helper.files, filler(), filler()] };
}

/** Whether a file of the machine is visible in the sandbox under its real path. */
function shows({ view, hidden, read }: BubblewrapSetup, path: string): boolean {
  if (hidden.some((place) => isWithin(path, place))) return false;
  return view === "machine" || read.some((folder) => isWithin(path, folder) && resolvedPath(folder) === folder);
}
