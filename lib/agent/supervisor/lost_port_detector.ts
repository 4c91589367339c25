import { MS, SECOND } from "../../base/mod.ts";
import { formatInstanceId } from "../../host/home/mod.ts";
import { mentionsPort, openPorts } from "../../host/sys/mod.ts";
import type { Effect, InstanceId, InstanceView, SupervisorCore } from "../core/mod.ts";
import { ADDRESS_IN_USE, NAMES_PORT, SWAP_ADVICE } from "./instance_failure_error.ts";
import { LINES_SEARCHED_MAX, readCrashLog } from "../crash_log/mod.ts";
import { countProcesses, heldPorts } from "../process/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** How long to wait for a port to reopen. Servers that find their port taken usually retry after a second. */
const REOPENING_MS = 1.5 * SECOND;
const POLL_MS = 100 * MS;

/** Tracks the ports of a service during a restart or swap. */
interface Change {
  /** Ports of the instances that were replaced. */
  readonly before: Set<number>;
  /** The process count of the largest replaced instance. */
  processesMax: number;
  /** The lost ports that made the agent restart the instances. */
  readonly restartedFor: readonly number[];
  /** When the instances reached the desired state. */
  settledAt: number | undefined;
  /** Whether an instance has logged that a port was already in use. */
  hasComplained: boolean;
  /** Ports that did not open again; undefined until that is known. */
  lost: readonly number[] | undefined;
}

/**
 * Finds ports that a service has lost because its new instances started beside the old ones. The agent sees no failure
 * if a child process owns the port: the child exits, the instance continues without it, and then the old instance exits
 * too.
 *
 * A closed port proves little: a new release may not want it, or its server may start slowly.
 * - If the log of a new instance also reports an address in use, the instances are restarted stop-first, unless the
 *   swap mode was set explicitly.
 * - If a new instance merely has fewer processes than the old one had, the user gets a warning.
 */
export class LostPortDetector {
  readonly #changes = new Map<string, Change>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly core: SupervisorCore,
    private readonly deployed: Pick<DeployedServices, "get">,
    private readonly apply: (effects: readonly Effect[]) => void,
  ) {}

  /** Records the ports of an instance that is about to be drained, if another instance replaces it. */
  ending({ service, number }: InstanceId): void {
    if (this.core.service(service)?.isChanging !== true) return;
    const all = this.core.instancesOf(service);
    const leaving = all.find(({ id }) => id.number === number);
    const hasSuccessor = all.some((other) =>
      other.state !== "draining" && other.release >= (leaving?.release ?? Infinity)
    );
    if (leaving === undefined || !hasSuccessor) return;
    const change = this.isUndecided(service) ? this.#changes.get(service)! : begin([], 0);
    change.processesMax = Math.max(change.processesMax, countProcesses(leaving));
    for (const { port } of heldPorts([leaving])) change.before.add(port);
    this.#changes.set(service, change);
  }

  /** Checks the services whose change may be done by now. */
  check(now: number): void {
    for (const [service, change] of this.#changes) {
      if (change.lost === undefined) this.#checkService(service, change, now);
    }
  }

  /** Whether the detector has yet to decide if the service lost a port in its last swap or restart. */
  isUndecided(service: string): boolean {
    const change = this.#changes.get(service);
    return change !== undefined && change.lost === undefined;
  }

  /**
   * Finds the ports that a service had open before its last swap or restart and that are still
   * closed.
   */
  lossOf(service: string): KnownFinding | undefined {
    const lost = closed(this.#changes.get(service)?.lost ?? []);
    if (lost.length === 0) return undefined;
    const advice = this.deployed.get(service)?.swap === "after" ? `See: cell logs ${service}` : SWAP_ADVICE;
    const text = `${nameOf(lost)}, which the instance before had, is open no more. ${advice}`;
    return { code: "port-lost", service, subject: nameOf(lost), text };
  }

  /** Returns the warning about a service's ports after its last change, if any. */
  warningOf(service: string): string | undefined {
    const { restartedFor = [] } = this.#changes.get(service) ?? {};
    return this.lossOf(service)?.text ?? (restartedFor.length === 0 ? undefined : restartMessage(restartedFor));
  }

  #checkService(service: string, change: Change, now: number): void {
    const view = this.core.service(service);
    if (view !== undefined && view.phase !== "settled") {
      change.settledAt = undefined;
      return;
    }
    // The service is stopped, removed or failed, which is reported elsewhere.
    if (!this.core.isUp(service)) return void this.#changes.delete(service);
    change.settledAt ??= now;
    const instances = this.core.instancesOf(service);
    const isEarly = now - change.settledAt < REOPENING_MS;
    if (isEarly && isClosing(change.before, instances)) return this.#scheduleCheck();
    const lost = lostPorts(change.before, instances);
    if (lost.length > 0) {
      change.hasComplained ||= instances.some(({ id }) => complainsOf(lost, formatInstanceId(id)));
      if (isEarly) return this.#scheduleCheck();
      if (change.hasComplained && this.deployed.get(service)?.swap === "auto") {
        return this.#restartStopFirst(service, lost, change.processesMax, now);
      }
    }
    const isChildGone = lost.length > 0 && Math.max(...instances.map(countProcesses)) < change.processesMax;
    change.lost = change.hasComplained || isChildGone ? lost : [];
  }

  #restartStopFirst(service: string, lost: readonly number[], processesMax: number, now: number): void {
    // Keep tracking the lost ports through the restart: the current instances lack them, but the next should open them.
    this.#changes.set(service, begin(lost, processesMax));
    this.apply(this.core.restartStopFirst(service, restartMessage(lost), now));
  }

  #scheduleCheck(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.apply([]);
    }, POLL_MS).unref();
  }
}

function begin(restartedFor: readonly number[], processesMax: number): Change {
  return {
    before: new Set(restartedFor),
    processesMax,
    restartedFor,
    settledAt: undefined,
    hasComplained: false,
    lost: undefined,
  };
}

/**
 * Returns the previous ports that are now closed. Each newly opened port excuses one, highest first, because ports may
 * be ephemeral or derived from the instance number.
 */
function lostPorts(before: ReadonlySet<number>, instances: readonly InstanceView[]): number[] {
  const lost = closed([...before]).sort((a, b) => a - b);
  if (lost.length === 0) return [];
  const fresh = new Set(heldPorts(instances).map(({ port }) => port).filter((port) => !before.has(port)));
  return lost.slice(0, Math.max(0, lost.length - fresh.size));
}

/**
 * Whether a port of the replaced instances is still open outside the new instances. A killed process keeps its ports
 * for a moment.
 */
function isClosing(before: ReadonlySet<number>, instances: readonly InstanceView[]): boolean {
  if (before.size === 0) return false;
  const shut = closed([...before]);
  const own = new Set(heldPorts(instances).map(({ port }) => port));
  return [...before].some((port) => !own.has(port) && !shut.includes(port));
}

/** Returns the `ports` on which no process of this machine listens. */
function closed(ports: readonly number[]): number[] {
  if (ports.length === 0) return [];
  const open = new Set([...openPorts().values()].map(({ port }) => port));
  return ports.filter((port) => !open.has(port));
}

function complainsOf(ports: readonly number[], instance: string): boolean {
  return readCrashLog(instance, LINES_SEARCHED_MAX).some((text) =>
    ADDRESS_IN_USE.test(text) && (!NAMES_PORT.test(text) || ports.some((port) => mentionsPort(text, port)))
  );
}

function restartMessage(ports: readonly number[]): string {
  return `${nameOf(ports)} was taken when the new instance began beside the old one. The service is replaced once ` +
    "more, and from now on a new instance begins after the end of the old one";
}

function nameOf(ports: readonly number[]): string {
  return `port ${ports.join(" and port ")}`;
}
