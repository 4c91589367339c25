import { answerWithin, SECOND } from "../base/mod.ts";
import { type Check, type CheckResult, fail, type SelfCommand, warn } from "./check.ts";
import { CLOCK } from "./clock_check.ts";
import { DEVICES } from "./devices_check.ts";
import { DISK, GROWING, HOME, RUN_FOLDER } from "./home_check.ts";
import { IDENTITY, KEY_FILES } from "./identity_check.ts";
import { IMAGES } from "./images_check.ts";
import { LIMITS } from "./cgroup_limits_check.ts";
import { LINGER } from "./systemd_linger_check.ts";
import { ADDRESSES, CLUSTER, MULTICAST, NETWORK } from "./network_check.ts";
import { AGENT, NODE_FILE, STATE } from "./agent_check.ts";
import { CORES, FILE_DESCRIPTORS, MEMORY } from "./resources_check.ts";
import { KERNEL, LIBC, TYPE_CHECKER } from "./runtime_check.ts";
import { LANDLOCK, SANDBOX } from "./sandbox_check.ts";
import { PROCESSES, SESSIONS } from "./process_sessions_check.ts";
import { SHARED_MEMORY } from "./shared_memory_check.ts";
import { SERVICES, SOCKETS, STALE_SOCKETS } from "./sockets_check.ts";

/** The checks of `cell doctor`, ordered so that each comes after the checks of its prerequisites. */
const CHECKS: readonly Check[] = [
  KERNEL,
  CORES,
  MEMORY,
  FILE_DESCRIPTORS,
  PROCESSES,
  CLOCK,
  LIBC,
  TYPE_CHECKER,
  SESSIONS,
  HOME,
  RUN_FOLDER,
  DISK,
  GROWING,
  NODE_FILE,
  STATE,
  KEY_FILES,
  IDENTITY,
  SOCKETS,
  // This must come early, because any later check that lists instances removes stale sockets.
  STALE_SOCKETS,
  SHARED_MEMORY,
  SANDBOX,
  LANDLOCK,
  LIMITS,
  IMAGES,
  DEVICES,
  LINGER,
  AGENT,
  SERVICES,
  NETWORK,
  ADDRESSES,
  MULTICAST,
  CLUSTER,
];
/** The timeout of one check. A check that exceeds it fails. */
const CHECK_TIMEOUT_MS = 10 * SECOND;

/**
 * Runs every check, then the `further` ones. A check that throws or hangs fails. If the home is unusable, a check that
 * throws only warns that it was not made.
 */
export async function* examineMachine(
  further: readonly Check[] = [],
  selfCommand?: SelfCommand,
): AsyncGenerator<CheckResult & { name: string }, void, void> {
  let hasHome = true;
  for (const check of [...CHECKS, ...further]) {
    const finding = await runCheck(check, hasHome, selfCommand);
    if (check === HOME) hasHome = finding.status !== "fail";
    yield { name: check.name, ...finding };
  }
}

async function runCheck(check: Check, hasHome: boolean, selfCommand?: SelfCommand): Promise<CheckResult> {
  const late = (): CheckResult =>
    fail(`no answer within ${CHECK_TIMEOUT_MS / SECOND} s`, "look for a process or a disk that hangs");
  try {
    return await answerWithin(Promise.resolve(check.run(selfCommand)), CHECK_TIMEOUT_MS, late);
  } catch (error) {
    if (!hasHome) return warn("not checked: the home cannot be used", `see "${HOME.name}" above`);
    return fail(error instanceof Error ? error.message : String(error), "the message says what was attempted");
  }
}
