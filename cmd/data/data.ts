import { counted, formatSize } from "../../lib/base/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { type DataSurvey, noOwnerText, surveyData } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { formatDuration } from "../options/duration.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type Column, leftColumns, titledTable } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";
import { deleteCommand, showKeys } from "./keys.ts";
import { pullCommand } from "./pull.ts";
import { pushCommand } from "./push.ts";
import { restoreCommand } from "./restore.ts";
import { backupLines } from "./restore_report.ts";
import { takeoverCommand } from "./takeover.ts";
import { reportGaps } from "../command/incomplete_answer.ts";

const SHOWN_FILES_MAX = 10;
const FILE_COLUMNS: readonly Column[] = [{ title: "FILE", align: "left" }, { title: "SIZE", align: "right" }, {
  title: "NOTE",
  align: "left",
}];
const COPY_COLUMNS = leftColumns(["NODE", "COPY", "LAG", "NOTE"]);

/** `cell data` */
export function command(): AnyCommand {
  return createCommand("data", {
    description: "Show the files of a service, their copies and their backup.",
    examples: [["cell data orders", "its files, its owner and each copy"], [
      "cell data rooms --keys",
      "the keys that have a database",
    ]],
    notes: "See `cell help guide data`.",
  }).helpCommand(false)
    .argument("<service>", "a deployed service", parseDeployedName)
    .option("--keys", "list the keys of keyedDatabase instead")
    .option("--json", "print { service, owner, files, ... }")
    .addCommand(pullCommand())
    .addCommand(pushCommand())
    .addCommand(restoreCommand())
    .addCommand(deleteCommand())
    .addCommand(takeoverCommand())
    .action((service, { keys, json }) => (keys ? showKeys : showData)(service, json === true));
}

async function showData(service: string, isJson: boolean): Promise<void> {
  const survey = await surveyData(service);
  const owner = survey.nodes.find(({ owned }) => owned?.fileCount) ?? survey.nodes.find(({ owned }) => owned !== null);
  const stopped = `${service} is stopped, so a lost copy is not replaced. cell restart ${service} starts it`;
  const warnings = [
    ...owner ? [] : [survey.kept.isStopped ? stopped : noOwnerText(survey.kept, survey.silent)],
    ...survey.nodes.flatMap(({ node, warnings }) => warnings.map((line) => `${node}: ${line}`)),
  ];
  const copies = (owner?.owned?.copies ?? copiesWithoutOwner(survey))
    .map((copy) => ({
      ...copy,
      position: survey.nodes.find(({ node, role }) => node === copy.node && role === "follower")?.position ?? null,
    }));
  reportGaps(survey.silent.map(({ node, reason }) => `the report of node ${node} is missing: ${reason}`));
  if (isJson) {
    return await printJson({ service, owner: owner?.node ?? null, files: [], ...owner?.owned, copies, warnings });
  }
  const rows = copies.map((
    { node, state, lagMs, error },
  ) => [node, state, lagMs === 0 ? "-" : formatDuration(lagMs), error ?? ""]);
  await printLines([
    ...owner ? [...fileLines(owner.owned!), ""] : [],
    ...titledTable(COPY_COLUMNS, rows, stdoutStyle()),
    ...owner ? ["", ...failoverLines(owner.owned!), ...backupLines(owner.owned!.backup)] : [],
  ]);
  warn(warnings);
}

function failoverLines({ failover }: OwnedDataStatus): string[] {
  if (failover === undefined) return [];
  return [`failover: ${failover.isAutomatic ? "automatic" : "only by cell data takeover"}, because ${failover.reason}`];
}

function copiesWithoutOwner(
  { nodes, silent }: DataSurvey,
): { node: string; state: string; lagMs: number; error: string | null }[] {
  return [
    ...nodes.filter(({ role }) => role !== "none").map(({ node, role, problem }) => ({
      node,
      state: role,
      lagMs: 0,
      error: problem,
    })),
    ...silent.map(({ node, reason }) => ({ node, state: "unreachable", lagMs: 0, error: reason })),
  ];
}

function fileLines({ files, fileCount, bytes, isPartial, unprotected }: OwnedDataStatus): string[] {
  const noteOn = (path: string): string => unprotected.some((file) => file.path === path) ? "not protected" : "";
  const rows = files.slice(0, SHOWN_FILES_MAX).map(({ path, bytes }) => [path, formatSize(bytes), noteOn(path)]);
  const count = `${counted(fileCount, "file")} ${isPartial ? "were listed in time; there are more" : "in all"}`;
  const total = rows.length === 1 ? [] : [[count, formatSize(bytes)]];
  return titledTable(FILE_COLUMNS, [...rows, ...total], stdoutStyle());
}
