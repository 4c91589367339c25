import { CellError, counted, notStartedError, orElse, retryWithin, SECOND, toCellError } from "../../base/mod.ts";
import { currentCall, outsideCalls } from "../../rpc/mod.ts";
import { parseWorkflows } from "../../schema/mod.ts";
import type { KeptService, Misfit, RunFilter, RunQuery, RunsApi, RunView } from "../../service/agent_api/mod.ts";
import {
  connectToAgent,
  LISTED_RUNS_MAX,
  noOwnerText,
  noWorkflowsError,
  placedOwner,
  type WorkerRuns,
} from "../../service/agent_client/mod.ts";
import { unknownServiceError } from "../deployed/mod.ts";
import type { Change } from "../history/mod.ts";
import { isStopped, stoppedError, type Supervisor } from "../supervisor/mod.ts";
import { hasWorkflows, workerRunsOf } from "./workflow_workers.ts";

/** How long a request looks for the next worker, if its worker stops at that moment. */
const SUCCESSOR_MS_MAX = 10 * SECOND;

/** The dependencies of `RunsService`. */
export interface RunsOptions {
  readonly supervisor: Supervisor;
  readonly nodeId: string;
  kept(service: string): Promise<KeptService | null>;
  record(change: Change): void;
}

/** Answers `RunsApi` from the service's worker, or passes the call on to the agent of the service's owner. */
export class RunsService implements RunsApi {
  constructor(private readonly options: RunsOptions) {}

  listRuns(service: string, query: RunQuery): Promise<RunView[]> {
    const { filter, limit, letsSleep } = query;
    if (!Number.isInteger(limit) || limit < 1 || limit > LISTED_RUNS_MAX) {
      throw new CellError("INVALID_ARGUMENT", `limit: expected 1 to ${LISTED_RUNS_MAX}, found ${limit}`);
    }
    return this.#ask(service, (runs) => runs.list(filter, limit), (owner) => owner.listRuns(service, query), letsSleep);
  }

  retryRuns(service: string, filter: RunFilter): Promise<number> {
    const retry = async (runs: WorkerRuns) => this.#recorded(service, await runs.retry(filter), "retried");
    return this.#ask(service, retry, (owner) => owner.retryRuns(service, filter));
  }

  cancelRuns(service: string, filter: RunFilter): Promise<number> {
    const cancel = async (runs: WorkerRuns) => this.#recorded(service, await runs.cancel(filter), "cancelled");
    return this.#ask(service, cancel, (owner) => owner.cancelRuns(service, filter));
  }

  runMisfits(service: string, workflows: string): Promise<Misfit[]> {
    const shapes = shapesIn(workflows);
    return this.#ask(service, (runs) => runs.misfits(shapes, false), (owner) => owner.runMisfits(service, workflows));
  }

  acceptRunMisfits(service: string, workflows: string): Promise<Misfit[]> {
    const shapes = shapesIn(workflows);
    const accept = (runs: WorkerRuns) => runs.misfits(shapes, true);
    return this.#ask(service, accept, (owner) => owner.acceptRunMisfits(service, workflows));
  }

  /** Only the owner records a change, so that a call that was passed on has one entry. */
  #recorded(service: string, count: number, verb: string): number {
    if (count > 0) {
      this.options.record({ kind: "change", service, text: `${counted(count, "run")} ${verb} on request` });
    }
    return count;
  }

  async #ask<Answer>(
    service: string,
    here: (runs: WorkerRuns) => Promise<Answer>,
    elsewhere: (owner: RunsApi) => Promise<Answer>,
    letsSleep = false,
  ): Promise<Answer> {
    const { supervisor } = this.options;
    const { peer, signal } = currentCall()!;
    const stored = supervisor.deployed.get(service);
    if (stored === undefined || isStopped(stored)) {
      const node = await this.#otherOwner(service);
      // Another node's call is not passed on: it could go in circles, and would get the rights of this node.
      if (peer.kind !== "process") throw notStartedError("UNAVAILABLE", `${service} has moved to another node`);
      return await outsideCalls(async () => {
        await using owner = await connectToAgent({ node });
        return await elsewhere(owner);
      });
    }
    if (!hasWorkflows(stored)) throw noWorkflowsError(service);
    const attempt = async (): Promise<Answer> => {
      if (letsSleep && supervisor.core.service(service)?.state === "idle") {
        throw new CellError("ABORTED", `${service} has scaled to zero`);
      }
      await supervisor.wake(service, signal);
      const runs = workerRunsOf(supervisor, service);
      if (runs === undefined) throw notStartedError("UNAVAILABLE", `${service} has no instance`);
      return await outsideCalls(() => here(runs));
    };
    return await retryWithin(SUCCESSOR_MS_MAX, attempt, (error) => toCellError(error).code === "UNAVAILABLE", {
      signal,
    });
  }

  /** Returns the id of the node that has a service which does not run here. */
  async #otherOwner(service: string): Promise<string> {
    const { supervisor: { deployed }, nodeId } = this.options;
    const kept = await this.options.kept(service);
    if (kept === null && deployed.get(service) === undefined) throw unknownServiceError("", service, deployed);
    if (kept === null || kept.isStopped) throw stoppedError(service);
    const owner = kept.holders.find(({ up }) => up > 0) ?? placedOwner(kept);
    if (owner === undefined || owner.nodeId === nodeId) throw notStartedError("UNAVAILABLE", noOwnerText(kept, []));
    return owner.nodeId;
  }
}

function shapesIn(workflows: string): ReturnType<typeof parseWorkflows> {
  return parseWorkflows(orElse(() => JSON.parse(workflows), undefined));
}
