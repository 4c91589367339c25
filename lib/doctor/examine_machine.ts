import { release, totalmem, type } from "node:os";
import { join } from "node:path";
import { answerWithin, SECOND } from "../base/mod.ts";
import { type Check, type CheckResult, type Checks, fail, type SelfCommand, warn } from "./check.ts";
import { home, nodeFile } from "../host/home/mod.ts";
import { tightestMemory } from "../host/sys/mod.ts";
import { checkAgent, examineNodeFile, examineState } from "./agent_check.ts";
import { limitedPid } from "./agent_pid.ts";
import { examineLimits, limitFacts } from "./cgroup_limits_check.ts";
import { examineClock } from "./clock_check.ts";
import { checkDevices } from "./devices_check.ts";
import { checkGrowingFolders, examineDisk, examineHome, examineRunFolder, nearestFolder } from "./home_check.ts";
import { holdSignals } from "./hold_signals.ts";
import { examineIdentity, examineKeyFiles } from "./identity_check.ts";
import { checkImages } from "./images_check.ts";
import { checkAddresses, checkCluster, checkMulticast, checkNetwork } from "./network_check.ts";
import { checkProcesses, checkSessions } from "./process_sessions_check.ts";
import { checkCores, checkFileDescriptors, examineMemory } from "./resources_check.ts";
import { checkLibc, checkTypeChecker, examineKernel } from "./runtime_check.ts";
import { checkSandbox, examineLandlock, sandboxFacts } from "./sandbox_check.ts";
import { checkSharedMemory } from "./shared_memory_check.ts";
import { checkServices, checkSockets, checkStaleSockets } from "./sockets_check.ts";
import { examineLinger, userManager } from "./systemd_linger_check.ts";

/** The checks of `cell doctor`, ordered so that each comes after the checks of its prerequisites. */
const CHECKS: Checks = {
  kernel: () => examineKernel(type(), release()),
  cores: checkCores,
  // The checks of the agent's limits open the run folder, which corrects its mode.
  home: () => examineHome(home()),
  "run folder": () => examineRunFolder(join(home(), "run")),
  memory: () => examineMemory(tightestMemory(limitedPid()), totalmem()),
  "file descriptors": checkFileDescriptors,
  processes: checkProcesses,
  clock: () => examineClock(Date.now()),
  libc: checkLibc,
  "type checker": checkTypeChecker,
  sessions: checkSessions,
  disk: () => examineDisk(nearestFolder(home())),
  "logs, packages": checkGrowingFolders,
  "node.toml": () => examineNodeFile(nodeFile()),
  "state.db": () => examineState(join(home(), "state.db")),
  "key files": () => examineKeyFiles(join(home(), "keys")),
  identity: () => examineIdentity(join(home(), "keys"), Date.now()),
  "unix sockets": checkSockets,
  // This must come early, because any later check that lists instances removes stale sockets.
  "stale sockets": checkStaleSockets,
  "shared memory": checkSharedMemory,
  sandbox: checkSandbox,
  Landlock: () => examineLandlock(sandboxFacts()),
  limits: () => examineLimits(limitFacts()),
  images: checkImages,
  devices: checkDevices,
  "after logout": () => examineLinger(userManager()),
  nucleus: checkAgent,
  services: checkServices,
  network: checkNetwork,
  addresses: checkAddresses,
  multicast: checkMulticast,
  cluster: checkCluster,
};
/** The timeout of one check. A check that exceeds it fails. */
const CHECK_TIMEOUT_MS = 10 * SECOND;
/** These checks start several programs, which takes long on a small board. Each start has a time limit of its own. */
const TRIALS: readonly Check[] = [checkSandbox, checkImages];

/**
 * Runs every check, then the `further` ones. A check that throws or hangs fails. An unusable home ends the examination,
 * because the later checks would take its unreadable files for missing or damaged ones.
 */
export async function* examineMachine(
  further: Checks,
  selfCommand: SelfCommand,
): AsyncGenerator<CheckResult & { name: string }, void, void> {
  for (const [name, check] of Object.entries({ ...CHECKS, ...further })) {
    const finding = await runCheck(check, selfCommand);
    yield { name, ...finding };
    if (name === "home" && finding.status === "fail") {
      yield { name: "other checks", ...warn("not made: the home cannot be used", 'see "home" above') };
      return;
    }
  }
}

async function runCheck(check: Check, selfCommand: SelfCommand): Promise<CheckResult> {
  const late = (): CheckResult =>
    fail(`no answer within ${CHECK_TIMEOUT_MS / SECOND} s`, "look for a process or a disk that hangs");
  try {
    if (TRIALS.includes(check)) return await holdSignals(() => check(selfCommand));
    return await answerWithin(Promise.resolve(check(selfCommand)), CHECK_TIMEOUT_MS, late);
  } catch (error) {
    return fail(error instanceof Error ? error.message : String(error), "the message says what was attempted");
  }
}
