import type { Coordinates, Member } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, UsageError } from "../../lib/base/mod.ts";
import { CoordinateSnapshot, type Estimate } from "../../lib/cluster/vivaldi_role/mod.ts";
import { nearestOf } from "../../lib/vivaldi/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { formatError, formatRtt } from "./rtt_format.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type ItemColumn, itemTable } from "../terminal/table.ts";
import { stdoutWidth } from "../terminal/tty.ts";

/** The output of `cell rtt --json` for two nodes. */
export interface RoundTrip {
  from: string;
  to: string;
  /** The estimated round trip. Null if either node has no coordinate. */
  estimatedMs: number | null;
  error: number | null;
  /** The measured round trip. Null without `--probe`. */
  measuredMs: number | null;
}

const COLUMNS: readonly ItemColumn<RoundTrip>[] = [
  { title: "FROM", align: "left", leftOut: 1, cell: ({ from }) => from },
  { title: "TO", align: "left", cell: ({ to }) => to },
  { title: "ESTIMATED", align: "right", cell: ({ estimatedMs }) => formatRtt(estimatedMs) },
  { title: "ERROR", align: "right", leftOut: 2, cell: ({ error }) => formatError(error) },
];

/** `cell rtt` */
export function command(): AnyCommand {
  return createCommand("rtt", {
    description: "Estimate the round trip between two nodes from their network coordinates.",
    examples: [
      ["cell rtt", "from here to every node, the nearest first"],
      ["cell rtt tokyo", "from here to one node"],
      ["cell rtt paris tokyo", "between two others"],
      ["cell rtt tokyo --probe", "measure it, too"],
    ],
    notes: "An estimate sends nothing: nodes learn their coordinates from gossip, within\n" +
      "seconds. ERROR is by how much the estimates of the two nodes are usually off.\n" +
      "--probe takes the fastest of five calls between the two agents. Estimates below\n" +
      "a few milliseconds are rough. `cell call nucleus coordinates` has the counters.",
  })
    .argument("[node]", "its name or id")
    .argument("[other]", "a second node (default: this one)")
    .option("--probe", "also measure the round trip")
    .option("--json", "print an object; without a node an array")
    .action(async (node, other, { probe, json }) => {
      if (probe && node === undefined) throw new UsageError("--probe: which node? `cell members` lists them");
      await using agent = await connectToAgent();
      const coordinates = await CoordinateSnapshot.of(agent);
      if (node === undefined) return await printAll(coordinates, json === true);
      const from = coordinates.member(other === undefined ? undefined : node);
      const to = coordinates.member(other ?? node);
      const trip = probe
        ? { ...tripOf(from, to, coordinates.between(from, to)), measuredMs: await measure(agent, from, to) }
        : tripOf(from, to, coordinates.estimate(from, to));
      await (json ? printJson(trip) : printTable([trip]));
    });
}

async function printAll(coordinates: CoordinateSnapshot, asJson: boolean): Promise<void> {
  const self = coordinates.member();
  const others = coordinates.members.filter(({ isSelf, state }) => !isSelf && state !== "left");
  const all = others.map((member) => tripOf(self, member, coordinates.between(self, member)));
  const trips = nearestOf(all, Infinity, ({ estimatedMs }) => estimatedMs ?? Infinity);
  if (asJson) return await printJson(trips);
  if (trips.length === 0) return say("this node knows no other one yet; `cell token create` lets one join");
  await printTable(trips);
  const failed = others.filter(({ state }) => state === "failed").map(({ name }) => name);
  if (failed.length > 0) say(`failed: ${failed.join(", ")}`);
  say(countersLine(coordinates.coordinates));
}

function printTable(trips: readonly RoundTrip[]): Promise<void> {
  const columns = [...COLUMNS];
  if (trips.some(({ measuredMs }) => measuredMs !== null)) {
    columns.push({ title: "MEASURED", align: "right", cell: ({ measuredMs }) => formatRtt(measuredMs) });
  }
  return printLines(itemTable(columns, trips, stdoutStyle(), stdoutWidth()));
}

function countersLine({ samples, rejected }: Coordinates): string {
  const reasons = Object.entries(rejected).filter(([, count]) => count > 0).map(([why, count]) => `${why} ${count}`);
  return `samples of this node: ${samples}; rejected: ${reasons.length === 0 ? "none" : reasons.join(", ")}`;
}

function tripOf(from: Member, to: Member, estimate: Estimate | undefined): RoundTrip {
  const { rttMs = null, error = null } = estimate ?? {};
  return { from: from.name, to: to.name, estimatedMs: rttMs, error, measuredMs: null };
}

/**
 * Measures the round trip between two nodes. If this node is one of them it measures itself, because the other may
 * refuse remote management.
 */
async function measure(own: AgentClient, from: Member, to: Member): Promise<number> {
  const gone = [from, to].find(({ state }) => state === "failed" || state === "left");
  if (gone !== undefined) {
    throw new CellError("UNAVAILABLE", `measuring the round trip: node ${gone.name} has ${gone.state}`);
  }
  if (from.isSelf || to.isSelf) return await own.measureRtt(from.isSelf ? to.id : from.id);
  await using remote = await connectToAgent({ node: from.id });
  return await remote.measureRtt(to.id);
}
