/** Decides which of a node's problems count against a new binary. It has no I/O. */
import { MINUTE, SECOND } from "../../base/mod.ts";
import type { Finding, InstanceStatus, ServiceStatus } from "../../service/agent_api/mod.ts";
import { ANY_NODE, ruleOf } from "../../service/findings/mod.ts";

/** How long an agent that is asked to restart may go on for the calls that it relays. Open WebSockets use it up. */
export const OLD_AGENT_MS_MAX: number = 40 * SECOND;
/** How long a node may take to become healthy after an upgrade. It allows for a board with a busy SD card. */
const HEALTHY_MS_MAX = 1 * MINUTE;
/** The limit for a node whose instances start slowly, one after the other. */
const SLOW_START_MS_MAX = 3 * MINUTE;
/** An instance with this many restarts that is younger than `STABLE_MS` counts as failing. */
const CRASHES_MIN = 3;
const STABLE_MS = 1 * MINUTE;

/** The problems that a node had before its upgrade. */
export interface Baseline {
  /** The services that were not working. */
  readonly failing: readonly string[];
  readonly findings: readonly Finding[];
}

/** The time by which an upgraded node has to be healthy. A slow start moves it, and a crash loop does not. */
export class HealthDeadline {
  atMs: number;

  constructor(private readonly beganMs: number) {
    this.atMs = beganMs + HEALTHY_MS_MAX;
  }

  /** Notes that the agent has not restarted yet. */
  observeOldAgent(nowMs: number): void {
    this.atMs = Math.min(nowMs, this.beganMs + OLD_AGENT_MS_MAX) + HEALTHY_MS_MAX;
  }

  observe(instances: readonly Pick<InstanceStatus, "state" | "restarts">[], nowMs: number): void {
    if (!instances.some(({ state, restarts }) => state === "starting" && restarts === 0)) return;
    this.atMs = Math.min(nowMs + HEALTHY_MS_MAX, this.beganMs + SLOW_START_MS_MAX);
  }
}

/** The services that do not work. */
export function failingServices(
  services: readonly Pick<ServiceStatus, "name" | "state">[],
  instances: readonly Pick<InstanceStatus, "service" | "state" | "restarts" | "uptimeMs">[],
  findings: readonly Finding[],
): string[] {
  return services.filter(({ name, state }) =>
    (state !== "starting" && findings.some((one) => one.service === name && ruleOf(one).fails === "node")) ||
    isInMaintenance(name, findings) ||
    instances.some(({ service, state, restarts, uptimeMs }) =>
      service === name && (state === "crash-looping" || (restarts >= CRASHES_MIN && (uptimeMs ?? 0) < STABLE_MS))
    )
  ).map(({ name }) => name);
}

/** Whether a service answers with 503. A restart would interrupt its maintenance, and a new worker would not get ready. */
export function isInMaintenance(service: string, findings: readonly Finding[]): boolean {
  return findings.some((one) => one.service === service && one.code === "program-unavailable");
}

/** The findings that count against an upgrade. One that makes the node unhealthy is excused only by `failing`. */
export function blockingFindings(findings: readonly Finding[], before: Baseline): Finding[] {
  return findings.filter((finding) => {
    const { blocksUpgrade, fails } = ruleOf(finding);
    if (!blocksUpgrade || before.failing.some((service) => service === finding.service)) return false;
    return fails === "node" || !before.findings.some((earlier) => covers(earlier, finding));
  });
}

/** Why an upgrade must not begin. The old binary refuses such a setting too, so a rollback would not help. */
export function settingsObstacle(findings: readonly Finding[]): string | undefined {
  const texts = findings.filter(({ code }) => code === "setting-refused").map(({ text }) => text);
  return texts.length === 0 ? undefined : [...texts, "Correct node.toml on that node first"].join("\n");
}

/** Whether a finding says that copies of a service's data are out of sync. */
export function lacksCopies({ code }: Finding): boolean {
  return code === "writes-failing" || code === "copies-missing";
}

/** Whether a finding misses only copies that cannot exist now: no node can take one, or their nodes are `absent`. */
export function lacksNodes(finding: Finding, absent: readonly string[] = []): boolean {
  return lacksCopies(finding) && finding.causedBy?.every((node) => node === ANY_NODE || absent.includes(node)) === true;
}

/** Whether `later` is the same finding as `earlier`, and no worse. */
function covers(earlier: Finding, later: Finding): boolean {
  return earlier.code === later.code && earlier.service === later.service && earlier.subject === later.subject &&
    (earlier.missing ?? 0) >= (later.missing ?? 0);
}
