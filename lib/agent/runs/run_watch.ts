import { answerWithin, CellError, counted, MINUTE, MS, SECOND } from "../../base/mod.ts";
import { parseInstanceId } from "../../host/home/mod.ts";
import { currentCall, outsideCalls } from "../../rpc/mod.ts";
import type { RunReportApi, RunSummary } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { isStopped, type Supervisor } from "../supervisor/mod.ts";
import { hasWorkflows, workerRunsOf } from "./workflow_workers.ts";

/** A gateway waits only a second for the node's findings. After this time, a worker's previous answer counts. */
const ANSWER_MS_MAX = 500 * MS;
/** Timers stand still while the machine is suspended, and ignore a clock that is set, so none runs longer than this. */
const ALARM_MS_MAX = 1 * MINUTE;
/** How soon an alarm that is due looks again whether a worker has come up. */
const RECHECK_MS = 1 * SECOND;
/** The most characters of a key or an error in a finding. */
const QUOTED_LENGTH_MAX = 200;

/** The agent's record of one service's runs. */
interface Known {
  summary?: RunSummary;
  /** The worker that has reported after its drain, and when the service has to run again. */
  last?: { readonly pid: number; readonly wakeAtMs: number };
  asking?: Promise<void> | undefined;
  alarm?: Timer;
}

/** Wakes the sleeping services of this node for their runs, and reports failed runs. */
export class RunWatch implements RunReportApi {
  readonly #known = new Map<string, Known>();

  constructor(private readonly supervisor: Supervisor) {}

  reportLastRuns(instance: string, summary: RunSummary): Promise<void> {
    const { service, number } = parseInstanceId(instance) ?? {};
    const pid = currentCall()?.caller.pid;
    const id = service === undefined || number === undefined ? undefined : { service, number };
    if (id === undefined || pid === undefined || this.supervisor.processes.pidOf(id) !== pid) {
      throw new CellError("PERMISSION_DENIED", `reporting the runs of ${instance}: the caller is not its worker`);
    }
    const wakeAtMs = summary.running > 0 ? 0 : summary.dueAtMs ?? Infinity;
    Object.assign(this.#of(id.service), { summary, last: { pid, wakeAtMs } });
    return Promise.resolve();
  }

  /** Call it when a worker has exited. One that has not reported may have left any run due. */
  onExit(service: string, pid: number): void {
    const stored = this.supervisor.deployed.get(service);
    if (stored === undefined || !hasWorkflows(stored)) return this.#forget(service);
    const { last } = this.#of(service);
    this.#wakeAt(service, last?.pid === pid ? last.wakeAtMs : 0);
  }

  /** One finding for each service that has failed runs. */
  async runFindings(): Promise<KnownFinding[]> {
    const services = this.supervisor.deployed.all().filter((one) => !isStopped(one) && hasWorkflows(one));
    const found = await Promise.all(services.map(async ({ name }) => {
      const known = this.#of(name);
      await answerWithin(
        known.asking ??= this.#ask(name, known).finally(() => known.asking = undefined),
        ANSWER_MS_MAX,
      );
      return known.summary?.failed ? [findingOf(name, known.summary)] : [];
    }));
    return found.flat();
  }

  async #ask(service: string, known: Known): Promise<void> {
    const { last } = known;
    // A worker that does not answer has findings of its own.
    const summary = await outsideCalls(() => workerRunsOf(this.supervisor, service)?.summary().catch(() => undefined));
    if (summary !== undefined && known.last === last) known.summary = summary;
  }

  #wakeAt(service: string, atMs: number): void {
    const { core, deployed, isEnding } = this.supervisor;
    const stored = deployed.get(service);
    // The service may go on elsewhere. If it is resumed here, the supervisor starts a worker.
    if (stored === undefined || isStopped(stored) || isEnding) return this.#forget(service);
    const known = this.#of(service);
    clearTimeout(known.alarm);
    // That worker keeps the time itself, and its exit sets the next alarm.
    if (core.isUp(service) || atMs === Infinity) return;
    const leftMs = atMs - Date.now();
    // A demand would hide the failure of a service that the supervisor restarts anyway.
    if (leftMs <= 0 && core.service(service)?.state === "idle") {
      this.supervisor.apply(core.demand(service, this.supervisor.now()));
    }
    const delayMs = leftMs > 0 ? Math.min(leftMs, ALARM_MS_MAX) : RECHECK_MS;
    const ring = () => this.supervisor.attempt(`waking ${service}`, () => this.#wakeAt(service, atMs));
    known.alarm = setTimeout(ring, delayMs).unref();
  }

  #of(service: string): Known {
    return this.#known.getOrInsertComputed(service, () => ({}));
  }

  #forget(service: string): void {
    clearTimeout(this.#known.get(service)?.alarm);
    this.#known.delete(service);
  }
}

function findingOf(service: string, { failed, lastFailed }: RunSummary): KnownFinding {
  const quoted = (text: string): string => JSON.stringify(text.slice(0, QUOTED_LENGTH_MAX));
  const last = lastFailed === null ? "" : `, last ${quoted(lastFailed.key)} with ${quoted(lastFailed.error ?? "")}`;
  const text = `${counted(failed, "run has", "runs have")} failed${last}. See cell runs ${service} --state failed`;
  return { code: "runs-failed", service, text };
}
