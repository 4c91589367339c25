import { CellError, didYouMean, endingIn, maskInstanceNumbers, UsageError } from "../../lib/base/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import {
  instanceSandboxes,
  type ServiceProcess,
  type ShownStatus,
  type Snapshot,
  takeSnapshot,
  withMeasuredRates,
} from "../../lib/service/inspect/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { reportGaps } from "../command/incomplete_answer.ts";
import { orApp } from "../options/app_options.ts";
import { isAppOperand } from "../remote/app_operand.ts";
import { stdoutStyle, type Style } from "../terminal/color.ts";
import { clusterTable, processTable } from "./process_table.ts";
import { gapNotes, withSandboxes } from "./sandbox_columns.ts";
import { isListed, parseObservedName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { stdoutWidth } from "../terminal/tty.ts";
import { snapshotGaps, unansweredLines } from "./unanswered_nodes.ts";
import { assertNotAway, otherNodesWith, runsOn } from "../../lib/service/agent_client/mod.ts";

/** One service, the services of an application, or undefined for all. */
type Selection = string | readonly string[] | undefined;

/** `cell ps` */
export function command(): AnyCommand {
  return createCommand("ps", {
    description: "List the instances that run, or should run, on this machine under this user.",
    examples: [
      ["cell ps", "one line per instance"],
      ["cell ps hello", "those of one service"],
      ["cell ps nucleus", "the agent itself, else left out"],
      ["cell ps --json", "with the counters of every method"],
    ],
    notes: "NOW: calls in flight. P50: median of the busiest method; P99: of the slowest.\n" +
      "MEMORY: private memory. ERRORS: failed calls and 5xx so far, if any. CALLS/S and\n" +
      "CPU: of the last heartbeat interval; with `cell run`, of half a second.",
  })
    .argument("[service]", "only this service; . for this application, on all nodes", orApp(parseObservedName))
    .option("-a, --all", "of every node; exit code 1 if one is silent or has failed")
    .option("--on <node>", "of another node of the cluster: its name or id")
    .option("--near <node>", "as --all, the nearest to this node first")
    .option("-w, --wide", "add the sandbox and the limits that each instance got")
    .option("--json", "print an array of objects")
    .action(async (service, { all, on, near, wide = false, json }) => {
      if (all && on !== undefined) throw new UsageError("--all is every node, --on is one: give one of them");
      if (near !== undefined && on !== undefined) {
        throw new UsageError("--near sorts every node, --on is one: give one of them");
      }
      if (service !== undefined && isAppOperand(service)) {
        const services = await (await import("../options/app_services.ts")).servicesOfApp(service);
        return await (on === undefined ? listCluster(services, near, wide, json) : listNode(on, services, wide, json));
      }
      if (all || near !== undefined) return await listCluster(service, near, wide, json);
      if (on !== undefined) return await listNode(on, service, wide, json);
      const snapshot = await takeSnapshot();
      reportGaps(snapshotGaps(snapshot));
      const measured = await withMeasuredRates(wanted(snapshot.processes, service));
      const shown = withSandboxes(measured, wide ? instanceSandboxes() : undefined);
      if (service !== undefined && shown.length === 0) await assertKnown(service, snapshot);
      if (json) return await printJson(shown);
      if (shown.length > 0) {
        const style = stdoutStyle();
        await printLines([...processTable(shown, stdoutWidth(), style), ...await complaints(shown, style)]);
      }
      for (const note of [...gapNotes(shown), ...notes(shown, snapshot, service)]) say(note);
    });
}

function wanted<T extends ServiceProcess>(processes: readonly T[], selection: Selection): T[] {
  return processes.filter(({ service }) => isSelected(service, selection));
}

function isSelected(service: string, selection: Selection): boolean {
  return selection === undefined ? service !== NUCLEUS && isListed(service) : [selection].flat().includes(service);
}

/** Lists the processes of every node. Nodes that did not answer are named, and cause a non-zero exit code. */
async function listCluster(
  service: Selection,
  nearNode: string | undefined,
  isWide: boolean,
  json: true | undefined,
): Promise<void> {
  const { clusterProcesses } = await import("./cluster_processes.ts");
  const { processes, services, answers, failed } = await clusterProcesses(nearNode, isWide);
  const shown = await withMeasuredRates(wanted(processes, service));
  const idle = services.filter(({ node, name }) =>
    isSelected(name, service) &&
    !shown.some((process) => process.node === node && process.service === name)
  );
  const unanswered = unansweredLines(answers);
  reportGaps(unanswered);
  if (typeof service === "string" && shown.length === 0 && idle.length === 0 && unanswered.length === 0) {
    const names = [...services.map(({ name }) => name), ...processes.map((process) => process.service)];
    await assertNotAway(service);
    const near = didYouMean(service, new Set(names));
    throw new CellError("NOT_FOUND", `no service named ${service} runs or is deployed in the cluster.${near}`);
  }
  if (json) await printJson(shown);
  else if (shown.length > 0) await printLines(clusterTable(shown, stdoutWidth(), stdoutStyle()));
  if (!json) { for (const note of gapNotes(shown)) say(note); }
  if (idle.length > 0) {
    const named = idle.map(({ node, name, state }) => `${node}/${name} (${state}${idleAdvice(state)})`);
    say(`without instances: ${named.join(", ")}`);
  } else if (shown.length === 0) say("nothing is running on any node that answers");
  if (failed.length > 0) reportGaps([`failed nodes, whose instances are unknown: ${failed.join(", ")}`]);
}

async function listNode(
  node: string,
  service: Selection,
  isWide: boolean,
  json: true | undefined,
): Promise<void> {
  const { nodeProcesses } = await import("./cluster_processes.ts");
  const processes = await nodeProcesses(node, isWide);
  const shown = wanted(processes, service);
  if (json) return await printJson(shown);
  if (shown.length > 0) await printLines(processTable(shown, stdoutWidth(), stdoutStyle()));
  else if (service === undefined) say(`nothing is running on ${node}`);
  else say(`no instance of ${[service].flat().join(", ")} runs on ${node}`);
  for (const note of gapNotes(shown)) say(note);
}

/** Throws NOT_FOUND unless the service is deployed. A deployed service may have no instances. */
async function assertKnown(service: string, { processes, node }: Snapshot): Promise<void> {
  const deployed = node?.services.map(({ name }) => name) ?? [];
  if (deployed.includes(service)) return;
  const near = didYouMean(service, new Set([...deployed, ...processes.map((process) => process.service)]));
  const elsewhere = node === null ? [] : await otherNodesWith(service);
  if (node !== null && elsewhere.length === 0) await assertNotAway(service);
  const advice = elsewhere.length === 0 ? near : runsOn(elsewhere, "--all");
  throw new CellError("NOT_FOUND", `no service named ${service} runs or is deployed here.${advice}`);
}

/** Returns lines that explain why instances are not running: their errors, or else their last log lines. */
async function complaints(processes: readonly ServiceProcess[], style: Style): Promise<string[]> {
  const lines: string[] = [];
  const troubled = processes.filter(({ reason, state }) => reason !== null || state === "crash-looping");
  const alike = Map.groupBy(troubled, (process) => troubleOf(process));
  for (const group of alike.values()) {
    const { instance, service, state, reason } = group[0]!;
    const are = group.length === 1 ? "is" : `(and ${group.length - 1} more like it) is`;
    lines.push("", `${style.bold(instance)} ${are} ${state}${reason === null ? "" : `: ${reason}`}`);
    if (state !== "crash-looping" && state !== "down") continue;
    const { lastError, readCrashLog, LINES_SHOWN_MAX } = await import(
      "../../lib/agent/crash_log/mod.ts"
    );
    const ending = endingIn(reason ?? "");
    const error = lastError(instance, ending).slice(0, LINES_SHOWN_MAX);
    const said = error.length > 0 || ending === "not-spawned" ? error : readCrashLog(instance, LINES_SHOWN_MAX);
    lines.push(...said.map((line) => style.dim(`  ${line}`)));
    if (state === "crash-looping") lines.push(`  try again: cell restart ${service}`);
  }
  return lines;
}

/** Returns a key that groups a service's instances that are down for the same reason. */
function troubleOf({ service, state, reason }: ServiceProcess): string {
  return `${service} ${state} ${maskInstanceNumbers(reason ?? "")}`;
}

function idleAdvice(state: ShownStatus["state"]): string {
  return state === "idle" ? ", a call starts it" : "";
}

/** Returns the notes below the table, about services without instances and a missing agent. */
function notes(
  shown: readonly ServiceProcess[],
  { agent, refusal, node }: Snapshot,
  service: string | undefined,
): string[] {
  const withoutInstances = (node?.services ?? [])
    .filter(({ name }) => isSelected(name, service))
    .filter(({ name }) => !shown.some((process) => process.service === name))
    .map(({ name, state }) => `${name} (${state}${idleAdvice(state)})`);
  return [
    ...(withoutInstances.length === 0 ? [] : [`without instances: ${withoutInstances.join(", ")}`]),
    ...(refusal === undefined ? [] : [`the agent refuses (${refusal}): the instances report their own states`]),
    ...(agent === "absent" && shown.some(({ number }) => number !== null)
      ? ["the agent is not running, so these instances are not supervised: cell up"]
      : []),
    ...(shown.length === 0 && withoutInstances.length === 0
      ? ["nothing is running; `cell run FILE` starts a service, `cell deploy FILE` keeps it running"]
      : []),
  ];
}
