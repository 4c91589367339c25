/** Decides which of a node's problems count against a new binary. It has no I/O. */
import { MINUTE } from "../../base/mod.ts";
import { type InstanceStatus, isClusterFault, type ServiceStatus } from "../../service/agent_api/mod.ts";

/** How long a node may take to become healthy after an upgrade. It allows for a board with a busy SD card. */
const HEALTHY_MS_MAX = 1 * MINUTE;
/** The limit for a node whose instances start slowly, one after the other. */
const SLOW_START_MS_MAX = 3 * MINUTE;
/** An instance with this many restarts that is younger than `STABLE_MS` counts as failing. */
const CRASHES_MIN = 3;
const STABLE_MS = 1 * MINUTE;
/** Matches a line of `cell health` about the state of a service or an instance, and captures the service's name. */
const SERVICE_LINE = /^([^\s:@]+)(?: is (?:starting|degraded|down)\b|@\d+ (?:is|fails) )/;
/**
 * Matches the notes of `cell health` that a bad upgrade can cause: a gateway listener or certificate problem, or a lost
 * port. Other notes, such as dead letters, depend on the users' traffic.
 */
const SERIOUS_NOTE = /^gateway: |, is open no more\./;
/** Matches the note of `cell health` that a service's data copies are out of sync. */
const COPIES_NOTE = /^\S+: (?:writes fail|its data has \d+ of)/;

/** The problems that a node had before its upgrade. */
export interface Baseline {
  /** The services that were not working. */
  readonly failing: readonly string[];
  /** The lines of `cell health`. */
  readonly problems: readonly string[];
}

/** The time by which an upgraded node has to be healthy. A slow start moves it, and a crash loop does not. */
export class HealthDeadline {
  atMs: number;

  constructor(private readonly beganMs: number) {
    this.atMs = beganMs + HEALTHY_MS_MAX;
  }

  observe(instances: readonly Pick<InstanceStatus, "state" | "restarts">[], nowMs: number): void {
    if (!instances.some(({ state, restarts }) => state === "starting" && restarts === 0)) return;
    this.atMs = Math.min(nowMs + HEALTHY_MS_MAX, this.beganMs + SLOW_START_MS_MAX);
  }
}

/** The services that do not work. `problems` are the lines of `cell health`. */
export function failingServices(
  services: readonly Pick<ServiceStatus, "name" | "state">[],
  instances: readonly Pick<InstanceStatus, "service" | "state" | "restarts" | "uptimeMs">[],
  problems: readonly string[],
): string[] {
  return services.filter(({ name, state }) =>
    (state !== "starting" && problems.some((line) => SERVICE_LINE.exec(line)?.[1] === name)) ||
    instances.some(({ service, state, restarts, uptimeMs }) =>
      service === name && (state === "crash-looping" || (restarts >= CRASHES_MIN && (uptimeMs ?? 0) < STABLE_MS))
    )
  ).map(({ name }) => name);
}

/** The lines of `cell health` that are serious, and that the node did not have before. */
export function newProblems(problems: readonly string[], before: Baseline): string[] {
  const known = new Set(before.problems.map(topicOf));
  return problems.filter((line) => {
    const service = SERVICE_LINE.exec(line)?.[1];
    if (before.failing.includes(service ?? line.split(":")[0]!)) return false;
    if (service !== undefined) return true;
    return (SERIOUS_NOTE.test(line) || lacksCopies(line) || isClusterFault(line)) && !known.has(topicOf(line));
  });
}

/** Whether a line of `cell health` says that copies of a service's data are out of sync. */
export function lacksCopies(line: string): boolean {
  return COPIES_NOTE.test(line);
}

/**
 * Returns the subject and first clause of a `cell health` line, which identify a problem. The rest of the line varies.
 */
function topicOf(line: string): string {
  return line.split(/[.,:;]\s/, 2).join(": ").replace(/\d+ (?:ms|s|min|h|d)\w*/g, "");
}
