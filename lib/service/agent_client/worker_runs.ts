import { CellError, GrowableBuffer, toCellError } from "../../base/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import { type Codec, compileCodec, type Type, type WorkflowShape } from "../../schema/mod.ts";
import { AGENT_SCHEMA, type Misfit, type RunFilter, type RunSummary, type RunView } from "../agent_api/mod.ts";

/** The most runs in one answer. */
export const LISTED_RUNS_MAX = 1000;

const codecs = new Map<Type, Codec>();

/**
 * Sends the requests of `lib/workflow/requests.ts` to the process at `socket`. That process runs a service's code, so
 * an answer of another type than the agent's API declares fails with INTERNAL.
 */
export class WorkerRuns {
  constructor(private readonly service: string, private readonly socket: string) {}

  async list(filter: RunFilter, limit: number): Promise<RunView[]> {
    return (await this.#ask<RunView[]>("runs", [filter, limit], resultOf("listRuns"))).slice(0, limit);
  }

  summary(): Promise<RunSummary> {
    return this.#ask("runSummary", [], AGENT_SCHEMA.methods["reportLastRuns"]!.params[1]!.type);
  }

  retry(filter: RunFilter): Promise<number> {
    return this.#ask("retryRuns", [filter], resultOf("retryRuns"));
  }

  cancel(filter: RunFilter): Promise<number> {
    return this.#ask("cancelRuns", [filter], resultOf("cancelRuns"));
  }

  misfits(workflows: { [method: string]: WorkflowShape }, isAccepted: boolean): Promise<Misfit[]> {
    return this.#ask("runMisfits", [workflows, isAccepted], resultOf("runMisfits"));
  }

  async #ask<Answer>(request: string, args: unknown[], type: Type): Promise<Answer> {
    await using client = createClient(await dialUnix(this.socket));
    const answer = await client.manage(request, args).catch((error: unknown) => {
      throw toCellError(error).code === "NOT_FOUND" ? noWorkflowsError(this.service) : error;
    });
    const codec = codecs.getOrInsertComputed(type, () => compileCodec(type, AGENT_SCHEMA.types, "answer"));
    try {
      codec.encode(answer, new GrowableBuffer());
    } catch (cause) {
      const why = toCellError(cause).message;
      throw new CellError("INTERNAL", `${this.service} gave an invalid answer about its runs: ${why}`, { cause });
    }
    return answer as Answer;
  }
}

/** The error for a question about the runs of a service without workflows. */
export function noWorkflowsError(service: string): CellError {
  return new CellError("NOT_FOUND", `${service} has no workflows. See cell help guide workflows`);
}

function resultOf(method: string): Type {
  return AGENT_SCHEMA.methods[method]!.result;
}
