import { answerWithin, holdsWithin, stopBudget } from "../../base/mod.ts";
import { type Claim, home } from "../../host/home/mod.ts";
import type { DataLeases } from "../copies/mod.ts";
import { longestDrainMs, reapInheritedChildren, sweepSandboxes } from "../process/mod.ts";
import { findWorkers, type Supervisor } from "../supervisor/mod.ts";
import { isResumed } from "./binary_upgrade.ts";
import type { Part } from "./lifecycle.ts";
import { firstToDrain, stoppingServices } from "./stop_order.ts";

/** The workers and sandboxes that the previous agent has left. */
export interface Inheritance extends ReturnType<typeof findWorkers> {
  readonly sandboxes: ReturnType<typeof sweepSandboxes>;
}

/** Looks for what the previous agent has left, and removes the sandboxes that are no longer used. */
export function findInheritance(): Inheritance {
  return { sandboxes: sweepSandboxes(), ...findWorkers(home()) };
}

/** Adopts, starts and drains the workers of this node. */
export class NodeWorkers implements Part {
  constructor(
    private readonly supervisor: Supervisor,
    private readonly leases: DataLeases,
    private readonly inherited: Inheritance,
    private readonly claim: Claim,
  ) {}

  open(): void {
    const { supervisor, inherited: { workers, sandboxes } } = this;
    for (const worker of workers) supervisor.adopt(worker, sandboxes);
    if (isResumed(this.claim)) void reapInheritedChildren(supervisor.processes.launcherPids());
  }

  start(): void {
    this.supervisor.begin();
  }

  /** Drains all workers. The leases direct the drain, because releasing a lease needs the store, which is a worker too. */
  async stop(): Promise<void> {
    const { supervisor, inherited: { leaving } } = this;
    const packages = supervisor.deployed.all().flatMap(({ releases }) => releases.map((release) => release.package));
    const { callersMs, agentMs: limitMs, roundsMs } = stopBudget(longestDrainMs(packages));
    const endMs = performance.now() + roundsMs;
    const leftMs = (): number => Math.max(0, Math.min(limitMs, endMs - performance.now()));
    await this.#drainCallers(callersMs);
    await Promise.all([
      this.leases.end((service) => supervisor.endEarly(service), () => supervisor.end(leftMs()), limitMs),
      answerWithin(Promise.all(leaving), limitMs),
    ]);
    if (leaving.length > 0) sweepSandboxes();
  }

  /** Drains callers before their callees, so that the calls in flight can still make their own calls. */
  async #drainCallers(timeoutMs: number): Promise<void> {
    const { supervisor } = this;
    const services = stoppingServices(supervisor.deployed.all());
    await holdsWithin(timeoutMs, () => {
      const running = new Set(
        supervisor.core.instances().flatMap(({ id, pid }) => pid === undefined ? [] : id.service),
      );
      const callers = firstToDrain(services.filter(({ name }) => running.has(name)));
      for (const name of callers) supervisor.endEarly(name);
      return callers.length === 0;
    });
  }
}
