import { counted, formatSize, nameList } from "../../lib/base/mod.ts";
import { attribute } from "../../lib/deploy/rollout/mod.ts";
import type { BackupStatus, ReplacedData } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { localTime } from "../options/time.ts";
import { EXIT } from "../command/exit_code.ts";

/** Describes a state of the data: "2 files (12 KiB) as of 2026-03-01 10:42:07 +01:00". */
export function stateText({ fileCount, bytes, time }: Pick<ReplacedData, "fileCount" | "bytes" | "time">): string {
  return `${counted(fileCount, "file")} (${formatSize(bytes)}) as of ${localTime(time)}`;
}

/** Waits for a push or a restore, and reports it. */
export async function reportReplacement(
  agent: AgentClient,
  service: string,
  outcomes: AsyncIterable<ReplacedData>,
  isJson: boolean,
): Promise<void> {
  for await (const outcome of outcomes) {
    await attribute(printingContext(agent), { service });
    if (isJson) await printJson({ service, ...outcome });
    say(`${service} has ${stateText(outcome)}`);
    if (outcome.replaced !== null) {
      say(`The files from before are on ${outcome.node} in ${outcome.replaced}, until you delete them`);
    }
    if (outcome.isAdopted) {
      say(`${service} has adopted this backup and continues it. The service that made it can no longer write to it`);
    }
  }
  const [kept, { node: owner }] = await Promise.all([agent.kept(service), agent.cluster()]);
  const failed = kept?.holders.filter(({ node, state }) => state === "failed" && node !== owner) ?? [];
  if (kept?.isStopped) say(`${service} stays stopped. cell restart ${service} starts it`);
  else if (failed.length > 0) {
    say(`${service} has failed on ${nameList(failed.map(({ node }) => node))}. For a new try: cell restart ${service}`);
    process.exitCode = EXIT.failed;
  }
}

/** Formats the backup's status for `cell data`. */
export function backupLines(backup: BackupStatus | null): string[] {
  if (backup === null) return ["no backup: [cell.data] backup names a place for one"];
  const { place, completeAt, verifiedAt, lacking } = backup;
  const state = lacking
    ? `lacks ${counted(lacking.count, "file")}, and has the others up to ${localTime(lacking.othersAt)}`
    : completeAt === null
    ? "nothing from this owner yet"
    : `complete up to ${localTime(completeAt)}`;
  return [
    `backup in ${place}: ${state}`,
    ...verifiedAt === null ? [] : [`last trial restore: ${localTime(verifiedAt)}`],
  ];
}
