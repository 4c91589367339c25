import { existsSync } from "node:fs";
import { orElse, toCellError } from "../base/mod.ts";
import { home } from "../host/home/mod.ts";
import type { LogFile } from "../host/logs/mod.ts";
import type { Handler } from "../rpc/mod.ts";
import type { RunSummary } from "../service/agent_api/mod.ts";
import { canaryLink, type RunningService } from "../service/mod.ts";
import { AgentLink } from "./agent_link.ts";
import { LoadMeter } from "./heartbeat_load_meter.ts";
import type { LoadSampler } from "./autoscaler_load_sampler.ts";
import { isIdleGcDue } from "./idle_gc.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

/**
 * Registers with the agent and reports the load at the interval that the agent requests. Without an agent it retries at
 * that interval. The timer is unreferenced. `handlers` has the method of a custom metric.
 */
export class Heartbeat {
  readonly #meter = new LoadMeter();
  readonly #agent: AgentLink;
  readonly #canaryLink: string;
  #hasCanary: boolean;
  #timer: Timer | undefined;
  #dueAt = 0;
  /** The greatest delay of a beat since the last report. A beat is skipped while a report is in flight. */
  #lateMsMax = 0;
  #isStopped = false;
  /** The last logged problem, so that it is not logged again in every interval. */
  #told = "";
  #beats = 0;
  #sampler: LoadSampler | undefined;
  /** The metric that the sampler reads; undefined without a sampler. */
  #metric: string | null | undefined;

  constructor(
    private readonly service: RunningService,
    worker: WorkerArguments,
    private readonly log: LogFile,
    private readonly handlers: Record<string, Handler> = {},
  ) {
    this.#agent = new AgentLink(worker, service.schema.species);
    this.#canaryLink = canaryLink(home(), worker.service);
    this.#hasCanary = existsSync(this.#canaryLink);

    void this.#report(0);
  }

  /** Tells the agent when the drained service has to run again. Without that, the agent starts it again at once. */
  async reportLastRuns(): Promise<void> {
    const summary = this.#runSummary();
    if (summary !== undefined) await this.#agent.reportLastRuns(summary);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#sampler?.stop();
    this.#agent.end();
  }

  async #report(lateMs: number): Promise<void> {
    // The log's own byte count misses the output of children.
    this.log.checkSize();
    this.#checkForCanary();
    // Schedule the next beat first, since the answer may never come.
    this.#schedule();
    this.#lateMsMax = Math.max(this.#lateMsMax, lateMs);
    if (this.#agent.isReporting) return;
    const stats = this.service.stats();
    // A run that executes counts as a call, so that the agent does not stop the instance as idle.
    const inFlight = stats.inFlight + (this.#runSummary()?.running ?? 0);
    const load = this.#meter.measure({ ...stats, inFlight }, this.#lateMsMax);
    this.#lateMsMax = 0;
    if (isIdleGcDue(++this.#beats, load)) Bun.gc(true);
    const { heartbeatMs } = this.#agent;
    const problem = await this.#agent.report(load).then(() => undefined, toCellError);
    if (this.#agent.heartbeatMs !== heartbeatMs) this.#schedule();
    if (this.#agent.sampling?.metric !== this.#metric) await this.#sample();
    if (problem === undefined || this.#isStopped || problem.message === this.#told) return;
    this.#told = problem.message;
    this.log.line("system", `reporting to the nucleus: ${problem.message}`);
  }

  /** Undefined also if the journal cannot be read, which must not end the heartbeats. */
  #runSummary(): RunSummary | undefined {
    return orElse(() => this.service.runSummary?.(), undefined);
  }

  /** Starts, changes or ends the reports for the autoscaler, as the agent has asked. */
  async #sample(): Promise<void> {
    const metric = this.#metric = this.#agent.sampling?.metric;
    const { LoadSampler } = await import("./autoscaler_load_sampler.ts");
    this.#sampler?.stop();
    if (metric === undefined || this.#isStopped) return;
    const handler = metric !== null && Object.hasOwn(this.handlers, metric) ? this.handlers[metric] : undefined;
    this.#sampler = new LoadSampler(this.service, handler, (...report) => void this.#agent.send(...report));
  }

  /** Makes socket clients reconnect when a canary begins. A generated client notices a canary only when it connects. */
  #checkForCanary(): void {
    const hadCanary = this.#hasCanary;
    this.#hasCanary = existsSync(this.#canaryLink);
    if (this.#hasCanary && !hadCanary) this.service.reconnectSocketClients("a canary has begun");
  }

  #schedule(): void {
    if (this.#isStopped) return;
    clearTimeout(this.#timer);
    const { heartbeatMs } = this.#agent;
    this.#dueAt = performance.now() + heartbeatMs;
    this.#timer = setTimeout(() => void this.#report(performance.now() - this.#dueAt), heartbeatMs);
    this.#timer.unref();
  }
}
