import { nameList } from "../../lib/base/mod.ts";
import type { PortRoute } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, keptNames } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stdoutStyle, type Style } from "../terminal/color.ts";
import { formatDuration } from "../options/duration.ts";
import { networkNotes } from "./network_status_notes.ts";
import { withSpecies } from "./species_status.ts";
import { fleetLines, onlyDataOn } from "./fleet_status_lines.ts";
import { styleState } from "../terminal/state_color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type ItemColumn, itemTable } from "../terminal/table.ts";
import { stdoutWidth } from "../terminal/tty.ts";
import { isListed } from "../options/service_name.ts";
import { askBackup, backupLines } from "./cluster_backup_lines.ts";
import { type ShownNodeStatus, shownNodeStatus, type ShownStatus } from "../../lib/service/inspect/mod.ts";
import { keptOrWarn } from "../data/kept_or_warn.ts";

const COLUMNS: readonly ItemColumn<ShownStatus>[] = [
  { title: "SERVICE", align: "left", cell: ({ name }) => name },
  { title: "STATE", align: "left", cell: ({ state }, style) => styleState(state, style) },
  { title: "UP", align: "right", cell: ({ up }) => String(up) },
  { title: "WANTED", align: "right", cell: ({ replicas }) => String(replicas) },
  { title: "MIN", align: "right", leftOut: 3, cell: ({ minReplicas }) => String(minReplicas) },
  { title: "MAX", align: "right", leftOut: 2, cell: ({ maxReplicas }) => String(maxReplicas ?? "-") },
  { title: "IDLE AFTER", align: "right", leftOut: 1, cell: ({ idleMs }) => formatDuration(idleMs) },
  { title: "RELEASE", align: "right", leftOut: 5, cell: releasesText },
  { title: "SPECIES", align: "left", leftOut: 4, cell: speciesText },
];

/** `cell status` */
export function command(): AnyCommand {
  return createCommand("status", {
    description: "Show the agent of this home and the services that are deployed.",
    examples: [
      ["cell status", "the node, then its services"],
      ["cell status --all", "the services of the whole cluster"],
      ["cell status --json", "one object with all of it"],
      [`cell status --json | jq -r '.services[].name'`, "only the names"],
    ],
    notes: "UP counts the instances that answer, WANTED those that `cell scale` asked for.\n" +
      "A call starts an idle service. One on standby runs on another node, and a\n" +
      "waiting one on none yet. A release in parentheses has not proved healthy yet.\n" +
      "Exit code 3 when no agent runs. For the instances: `cell ps`.",
  })
    .option("-a, --all", "the cluster's services, their species, and its nodes")
    .option("--on <node>", "the agent of another node of the cluster: its name or id")
    .option("--json", "print one object")
    .action(async ({ all, on, json }) => {
      await using agent = await connectToAgent({ node: on });
      if (all) return await showFleet(agent, json);
      const status = await shownNodeStatus(ofStage(await agent.status()), () => keptOrWarn(agent));
      await printStatus(agent, json ? status : statusLines(status, stdoutWidth(), stdoutStyle()));
      if (json || status.services.length > 0) return;
      const kept = (await keptNames(agent)).filter(isListed);
      if (kept.length > 0) say(`nothing is deployed here; the cluster has ${nameList(kept)}: cell status --all`);
      else say("nothing is deployed; `cell deploy FILE` deploys a service");
    });
}

async function showFleet(agent: AgentClient, json: true | undefined): Promise<void> {
  const listed = ofStage(await agent.fleet());
  const fleet = { ...listed, services: await withSpecies(agent, listed.services) };
  const services = fleet.services.map((service) => ({ ...service, onlyDataOn: onlyDataOn(service) }));
  await printStatus(agent, json ? { ...fleet, services } : fleetLines(fleet, stdoutStyle()));
  if (!json && fleet.services.length === 0) say("the cluster has no service; `cell deploy FILE` deploys one");
}

/** Prints lines, or an object as JSON, followed by the public ports of this stage and the cluster's backup. */
async function printStatus(agent: AgentClient, shown: object | string[]): Promise<void> {
  const ports = (await agent.publicPorts()).filter(({ service }) => isListed(service));
  const backup = await askBackup(agent);
  await (Array.isArray(shown)
    ? printLines([...shown, ...portLines(ports), ...backup ? ["", ...backupLines(backup)] : []])
    : printJson({ ...shown, ...ports.length > 0 && { ports }, ...backup && { backup } }));
}

function portLines(ports: readonly PortRoute[]): string[] {
  return ports.length === 0
    ? []
    : ["", ...ports.map(({ port, service }) => `public TCP port ${port} belongs to ${service}`)];
}

function ofStage<Status extends { services: { name: string }[] }>(status: Status): Status {
  return { ...status, services: status.services.filter(({ name }) => isListed(name)) };
}

/** Formats the output of `cell status`. */
export function statusLines(
  status: ShownNodeStatus,
  width: number | undefined,
  style: Style,
): string[] {
  const { node, pid, version, uptimeMs, home, services } = status;
  const about = [
    `node ${style.bold(node)}  pid ${pid}  version ${version}  up ${formatDuration(uptimeMs)}  ${home}`,
    ...networkNotes(status).map((note) => `${style.yellow("network")}: ${note}`),
  ];
  if (services.length === 0) return about;
  const reasons = services.flatMap(({ name, state, reason }) =>
    reason === null ? [] : [`${style.bold(name)} is ${state}: ${reason}`]
  );
  const atRisk = services.filter(({ hasOnlyData }) => hasOnlyData).map(({ name }) => name);
  if (atRisk.length > 0) {
    reasons.push(`${nameList(atRisk)} would not survive the loss of this node: the data has no copy`);
  }
  const table = itemTable(COLUMNS, services, style, width);
  return [...about, "", ...table, ...(reasons.length === 0 ? [] : ["", ...reasons])];
}

function releasesText({ releases }: ShownStatus): string {
  return releases.map(({ number, role }) => (role === "candidate" ? `(${number})` : String(number))).join(" ");
}

function speciesText({ releases }: ShownStatus): string {
  const active = releases.filter(({ role }) => role === "active");
  return (active.length === 0 ? releases : active).map(({ species }) => species).join(" ");
}
