import { CellError, type Code, counted, nameList, nodesText, OutcomeError } from "../../lib/base/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import type { Style } from "../terminal/color.ts";
import { locationText } from "../cluster/members.ts";
import { type Column, titledTable } from "../terminal/table.ts";

/** The result of a `--spread` deploy on one node. */
export interface Outcome {
  node: string;
  nodeId: string;
  region: string;
  zone: string;
  replicas: number;
  release: number | null;
  action: string | null;
  /** The number of instances that were up at the end. Null if the deploy was detached or failed. */
  up: number | null;
  error: { code: Code; message: string } | null;
  /** After an error, the release that still serves calls on the node. Otherwise null. */
  oldRelease: number | null;
}

const COLUMNS: readonly Column[] = [
  { title: "NODE", align: "left" },
  { title: "REGION", align: "left" },
  { title: "INSTANCES", align: "right" },
  { title: "RELEASE", align: "right" },
  { title: "RESULT", align: "left" },
];

/** Formats the outcomes as a table with a row for each node. */
export function outcomeLines(outcomes: readonly Outcome[], style: Style): string[] {
  const rows = outcomes.map((outcome) => [
    outcome.node,
    locationText(outcome),
    String(outcome.replicas),
    outcome.release === null ? "-" : String(outcome.release),
    resultOf(outcome, style),
  ]);
  return titledTable(COLUMNS, rows, style);
}

function resultOf({ action, up, error }: Outcome, style: Style): string {
  if (error !== null) return `${style.red("failed")}: ${error.message.split("\n")[0]}`;
  return up === null ? `${action}` : style.green(`${counted(up, "instance")} up`);
}

/** Throws if the deploy failed on any node. The error names the nodes, the reasons, and what runs now. */
export function assertAll(service: string, outcomes: readonly Outcome[]): void {
  const failed = outcomes.filter(({ error }) => error !== null);
  const [first] = failed;
  if (first === undefined) return;
  const nodesWith = (isMeant: (outcome: Outcome) => boolean): string[] =>
    outcomes.filter(isMeant).map(({ node }) => node);
  const done = nodesWith(({ error }) => error === null);
  const old = nodesWith(({ oldRelease }) => oldRelease !== null);
  // A service's first release stays deployed on a node even if it fails to start, as it does without `--spread`.
  const broken = nodesWith(({ error, action }) => error !== null && action === "created");
  const removal = old.length === 0 ? `: \`cell rm ${service} --on NODE\` forgets it` : "";
  const rest = [
    done.length > 0 && `It is deployed on ${done.join(", ")}.`,
    old.length > 0 && `Calls go on: the old release answers on ${nodesText(old, outcomes.length)}.`,
    broken.length > 0 && `It stays deployed on ${broken.join(", ")}${removal}.`,
    done.length + old.length === 0 && "The new release runs on none.",
    "Deploy it again when that is fixed: nodes that are up to date do not change.",
  ];
  throw new CellError(
    "ABORTED",
    `deploying ${service}: ${failed.length} of ${outcomes.length} nodes failed (${
      failed.map(({ node }) => node).join(", ")
    }). ${rest.filter(Boolean).join(" ")}\n${first.node}: ${first.error!.message}`,
  );
}

/** Throws if a release was replaced while some nodes were unreachable, since they may return with the old release. */
export function assertNoneSkipped(service: string, outcomes: readonly Outcome[], skipped: readonly string[]): void {
  if (skipped.length === 0 || !outcomes.some(({ action }) => action === "swapping")) return;
  const done = nameList(outcomes.map(({ node }) => node));
  throw new OutcomeError(
    `${service} has its new release on ${done}, but the roll-out skipped ${
      nameList(skipped)
    }. A node that comes back ` +
      "runs the release that it had: deploy again then. With --keep it catches up by itself. See cell help guide kept-services.",
    EXIT.failed,
  );
}
