import { existsSync } from "node:fs";
import { orElse } from "../base/mod.ts";
import { stateFile } from "../host/home/mod.ts";
import {
  APPARMOR_FILE,
  appArmorProfile,
  canEnterSandboxes,
  deviceGap,
  installCommand,
  landlockGaps,
  ownDistributions,
  SANDBOX_OPT_IN,
  SIZE_TRIAL,
  systemProgram,
  tryBubblewrap,
} from "../host/sandbox/mod.ts";
import { isLandlockSwitchedOff, landlockAbi, textIfReadable } from "../host/sys/mod.ts";
import { roleOf } from "../package/mod.ts";
import { type CheckResult, ok, type SelfCommand, TRIAL_REMEDY, warn } from "./check.ts";
import { trialServiceProblem } from "./trial_service.ts";

/** The facts that decide which sandbox a machine has. */
export interface SandboxFacts {
  readonly platform: string;
  /** `ID` and `ID_LIKE` of os-release(5). */
  readonly distributions: readonly string[];
  /** The path of bwrap; null if it is not installed. */
  readonly bwrap: string | null;
  /** Why a test run of bubblewrap failed; undefined if it worked. */
  readonly problem: string | undefined;
  /** Why a test run of bubblewrap without network access failed; undefined if it worked. */
  readonly networkProblem: string | undefined;
  /** Whether bubblewrap has `--size`. */
  readonly hasSize: boolean;
  /** Why a worker of this user could change the machine's devices; undefined if it could not. */
  readonly deviceGap: string | undefined;
  /** Whether AppArmor denies capabilities in user namespaces to programs without a profile, as on Ubuntu 24.04. */
  readonly isAppArmorStrict: boolean;
  /** The sysctl that has switched user namespaces off, with a value that switches them on. */
  readonly closingSysctl: string | undefined;
  readonly isContainer: boolean;
  readonly landlockAbi: number;
  /** The kernel has Landlock, and was booted without it. */
  readonly isLandlockSwitchedOff: boolean;
}

/** The advice to restart the agent, which probes bubblewrap only once. */
const THEN = "then `cell restart nucleus`, and restart your services";
const USER_NAMESPACE_SYSCTLS = ["kernel.unprivileged_userns_clone=1", "user.max_user_namespaces=10000"];
const CONTAINER_MARKS = ["/.dockerenv", "/run/.containerenv", "/run/systemd/container", "/run/secrets/kubernetes.io"];

/** The sandbox that deployed services get, and how to get a better one. */
export async function checkSandbox(selfCommand: SelfCommand): Promise<CheckResult> {
  const finding = await withTrial(examineSandbox(sandboxFacts()), selfCommand);
  const older = await servicesOlderThanSandbox();
  if (older.length === 0 || process.platform !== "linux") return finding;
  const found = `${finding.found}; none for ${older.join(", ")}, deployed before Cell had one`;
  return warn(found, [finding.advice ?? [], SANDBOX_OPT_IN].flat().join("\n"));
}

/** Adds the result of a service's start. A sandbox that bubblewrap can make may still stop every worker. */
async function withTrial(finding: CheckResult, selfCommand: SelfCommand): Promise<CheckResult> {
  if (process.platform !== "linux") return finding;
  const problem = await trialServiceProblem(selfCommand);
  if (problem !== undefined) {
    return warn(`${finding.found}; tried a service: ${problem}`, finding.advice ?? TRIAL_REMEDY);
  }
  if (finding.status !== "ok") return finding;
  return canEnterSandboxes()
    ? ok(`${finding.found}; started a service, and entered it`)
    : warn(`${finding.found}; \`cell exec\` cannot enter a service without nsenter`, installCommand("util-linux"));
}

/** Returns the finding on the strongest sandbox that the machine supports. */
export function examineSandbox(facts: SandboxFacts): CheckResult {
  if (facts.platform !== "linux") {
    return warn("none: macOS has no sandbox that Cell can use", "run services that you do not trust on Linux");
  }
  if (facts.problem === undefined) return examineBubblewrap(facts);
  const level = facts.landlockAbi > 0 ? "only Landlock and seccomp" : "none: services can read the node's keys";
  return warn([level, facts.problem, facts.deviceGap ?? []].flat().join("; "), bubblewrapAdvice(facts));
}

function examineBubblewrap({ bwrap, networkProblem, hasSize, deviceGap }: SandboxFacts): CheckResult {
  const size = hasSize ? "" : "; before 0.7 only a control group counts files in /tmp for a memory limit";
  const found = `bubblewrap (${bwrap}) and seccomp${size}`;
  if (networkProblem !== undefined) {
    const advice = 'network = "cluster" and "none" need network namespaces (no `RestrictNamespaces=` in the unit)';
    return warn(`${found}; without a network ${networkProblem}`, advice);
  }
  return deviceGap === undefined ? ok(found) : warn(`${found}; ${deviceGap}`, "run the agent as another user");
}

/**
 * Returns the finding for Landlock. Missing Landlock features are a warning only if services must use it instead of
 * bubblewrap.
 */
export function examineLandlock(facts: SandboxFacts): CheckResult {
  const { platform, problem, isContainer, landlockAbi } = facts;
  if (platform !== "linux") return ok("only Linux has it");
  const gaps = landlockGaps(landlockAbi);
  if (gaps.length === 0) return ok(`ABI ${landlockAbi}: files, TCP ports, signals and abstract sockets`);
  const found = landlockAbi === 0 ? "not available" : `ABI ${landlockAbi}: does not restrict ${gaps.join(", ")}`;
  if (problem === undefined) return ok(`${found}; services use bubblewrap`);
  if (landlockAbi > 0) return warn(found, "a newer kernel restricts them, and so does bubblewrap");
  if (facts.isLandlockSwitchedOff) {
    return warn(`${found}: it is switched off`, "use bubblewrap, or add `landlock` to the boot option `lsm=`");
  }
  const cause = `this kernel is built without it${isContainer ? ", or the container refuses its calls" : ""}`;
  return warn(`${found}: ${cause}`, "use bubblewrap, which needs no Landlock: see the line `sandbox`");
}

function bubblewrapAdvice(
  { bwrap, distributions, isAppArmorStrict, closingSysctl, isContainer }: SandboxFacts,
): string {
  if (bwrap === null) return `${installCommand("bubblewrap", distributions)}, ${THEN}`;
  if (isContainer) return "containers mostly refuse user namespaces: rely on Landlock, or run Cell on the host";
  if (isAppArmorStrict) return appArmorAdvice(bwrap);
  if (closingSysctl !== undefined) return `user namespaces are switched off: \`sudo sysctl ${closingSysctl}\`, ${THEN}`;
  return "it needs bubblewrap 0.5 or later, and user namespaces (no `RestrictNamespaces=` in the unit)";
}

function appArmorAdvice(bwrap: string): string {
  return [
    `AppArmor forbids user namespaces. Allow them for bwrap alone with this ${APPARMOR_FILE}:`,
    ...appArmorProfile(bwrap).map((line) => `  ${line}`),
    `Load it by \`sudo apparmor_parser -r ${APPARMOR_FILE}\`, ${THEN}`,
  ].join("\n");
}

/**
 * Returns the services that were deployed before Cell had a sandbox. Empty if the state cannot be read, which another
 * check reports.
 */
async function servicesOlderThanSandbox(): Promise<string[]> {
  if (!existsSync(stateFile())) return [];
  const { StateStore } = await import("../state/mod.ts");
  return orElse(() =>
    StateStore.read(stateFile())
      .filter(({ releases }) => releases.some((one) => one.marks.predatesSandbox && roleOf(one.package) === undefined))
      .map(({ name }) => name), []);
}

/** Reads the facts of this machine, with test runs of bubblewrap. */
export function sandboxFacts(): SandboxFacts {
  const sysctl = (name: string) => textIfReadable(`/proc/sys/${name.replace(".", "/")}`)?.trim();
  const problem = tryBubblewrap("own") ?? tryBubblewrap("machine");
  return {
    platform: process.platform,
    distributions: ownDistributions(),
    bwrap: systemProgram("bwrap"),
    problem,
    networkProblem: problem ?? tryBubblewrap("own", { network: "none" }),
    hasSize: problem === undefined && tryBubblewrap("own", SIZE_TRIAL) === undefined,
    deviceGap: deviceGap(),
    isAppArmorStrict: sysctl("kernel.apparmor_restrict_unprivileged_userns") === "1",
    closingSysctl: USER_NAMESPACE_SYSCTLS.find((setting) => sysctl(setting.split("=")[0]!) === "0"),
    isContainer: CONTAINER_MARKS.some(existsSync),
    landlockAbi: landlockAbi(),
    isLandlockSwitchedOff: isLandlockSwitchedOff(),
  };
}
