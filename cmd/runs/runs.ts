import { Option } from "commander";
import { CellError, counted, UsageError } from "../../lib/base/mod.ts";
import { ownerOf } from "../../lib/host/home/mod.ts";
import { RUN_STATES } from "../../lib/schema/mod.ts";
import type { RunFilter } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent, WorkerRuns } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { runLines, runTable } from "./run_lines.ts";

/** The most runs that the command lists. */
const SHOWN_RUNS_MAX = 100;

type Runs = Pick<WorkerRuns, "list" | "retry" | "cancel">;

const CHANGES = {
  retry: { done: "retried", fitting: "failed or cancelled" },
  cancel: { done: "cancelled", fitting: "unfinished or failed" },
} as const;

/** `cell runs` */
export function command(): AnyCommand {
  return createCommand("runs", {
    description: "List the runs of a service's workflows, newest first, or show the runs of a key with their steps.",
    examples: [
      ["cell runs orders --state failed", "the runs that have failed, and why"],
      ["cell runs orders o-17", "one run with its steps"],
      ["cell runs orders --retry", "resume all failed runs"],
      ["cell runs orders o-17 --cancel", "give one up"],
    ],
    notes: "See `cell help guide workflows`.",
  })
    .argument("<service>", "a service with workflows", parseDeployedName)
    .argument("[key]", "the key of a run")
    .addOption(new Option("--state <state>", "only the runs in this state").choices(RUN_STATES))
    .option("--retry", "resume the key's run, or all failed runs")
    .option("--cancel", "end the key's run")
    .option("--json", "print { runs, hasMore }, { retried } or { cancelled }")
    .action(async (service, key, { state, retry, cancel, json = false }) => {
      if ([state, retry, cancel].filter(Boolean).length > 1) {
        throw new UsageError("give only one of --state, --retry and --cancel");
      }
      if (cancel && key === undefined) throw new UsageError(`name the run: cell runs ${service} KEY --cancel`);
      const filter = { ...key !== undefined && { key }, ...state !== undefined && { state } } as RunFilter;
      await using connections = new AsyncDisposableStack();
      const runs = await runsOf(service, connections);
      if (retry || cancel) await change(runs, service, retry ? "retry" : "cancel", filter, json);
      else await show(runs, service, filter, json);
    });
}

/** A service under `cell run` is asked directly, since there may be no agent. */
async function runsOf(service: string, connections: AsyncDisposableStack): Promise<Runs> {
  const byHand = ownerOf({ service, number: undefined });
  if (byHand !== undefined) return new WorkerRuns(service, byHand.socket);
  const agent = connections.use(await connectToAgent());
  return {
    list: (filter, limit) => agent.listRuns(service, { filter, limit }),
    retry: (filter) => agent.retryRuns(service, filter),
    cancel: (filter) => agent.cancelRuns(service, filter),
  };
}

async function show(source: Runs, service: string, filter: RunFilter, isJson: boolean): Promise<void> {
  const found = await source.list(filter, SHOWN_RUNS_MAX + 1);
  if (found.length === 0 && filter.key !== undefined) throw noRunError(service, filter);
  const runs = found.slice(0, SHOWN_RUNS_MAX);
  const hasMore = found.length > runs.length;
  if (isJson) return await printJson({ runs, hasMore });
  if (runs.length === 0) return say(`${service} has no ${filter.state ? `${filter.state} ` : ""}runs`);
  const nowMs = Date.now();
  const style = stdoutStyle();
  await printLines(
    filter.key === undefined
      ? runTable(runs, nowMs, style)
      : runs.flatMap((run) => ["", ...runLines(run, nowMs, style)]).slice(1),
  );
  if (hasMore) say(`these are the newest ${runs.length}. Find others by their key${filter.state ? "" : " or --state"}`);
}

async function change(
  runs: Runs,
  service: string,
  action: keyof typeof CHANGES,
  filter: RunFilter,
  isJson: boolean,
): Promise<void> {
  const { done, fitting } = CHANGES[action];
  const count = await runs[action](filter);
  if (count === 0 && filter.key !== undefined) {
    const [run] = await runs.list(filter, 1);
    if (run === undefined) throw noRunError(service, filter);
    const found = `the run ${JSON.stringify(run.key)} is ${run.state}`;
    throw new CellError("FAILED_PRECONDITION", `${found}, and --${action} is for one that is ${fitting}`);
  }
  if (isJson) await printJson({ [done]: count });
  else say(count === 0 ? `${service} has no failed runs` : `${service}: ${counted(count, "run")} ${done}`);
}

function noRunError(service: string, { key, state }: RunFilter): CellError {
  const missing = `${service} has no ${state ? `${state} ` : ""}run with the key ${JSON.stringify(key)}`;
  return new CellError("NOT_FOUND", `${missing}. cell runs ${service} lists them`);
}
