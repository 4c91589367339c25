import type { DeployPreview } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { VARIABLE_PREFIX } from "../consequences/mod.ts";
import { askReports, type NodeReport } from "./node_reports.ts";

/** Whether a release has another package or other variables. An image then starts without the files of its root. */
export function replacesContainer({ changes }: Pick<DeployPreview, "changes">): boolean {
  return changes.some(({ key, before }) => key === "package" ? before !== null : key.startsWith(VARIABLE_PREFIX));
}

/** Finds the data that images have outside of their volumes, also while they are stopped or sleep. Never throws. */
export async function discardedFiles(
  agent: AgentClient,
  services: string[],
): Promise<{ findings: KnownFinding[]; failure: string | undefined }> {
  if (services.length === 0) return { findings: [], failure: undefined };
  const { reports, failure } = await askReports(agent, services, performance.now(), "all");
  return { findings: unsavedDataFindings(reports), failure };
}

/** Returns one finding for each service and folder. */
export function unsavedDataFindings(reports: readonly NodeReport[]): KnownFinding[] {
  const all = reports.flatMap(({ service, findings }) => findings.map((finding) => ({ ...finding, service })));
  return [...Map.groupBy(all, ({ service, subject }) => `${service} ${subject}`).values()].map(([first]) => (
    { code: "data-outside-volume", service: first!.service, text: `${first!.service}: ${first!.text}` }
  ));
}
