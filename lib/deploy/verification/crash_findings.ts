import { counted, onNode } from "../../base/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import type { NodeReport } from "./node_reports.ts";

/**
 * Returns one finding for each service or sidecar that has crashed. It quotes an instance that keeps crashing, if there is
 * one. `on` is the node of `--on`.
 */
export function crashFindings(reports: readonly NodeReport[], on: string | undefined): KnownFinding[] {
  const all = reports.flatMap(({ service, node, crashes }) => crashes.map((crash) => ({ ...crash, service, node })));
  const groups = Map.groupBy(all, ({ service, sidecar }) => sidecar ? `${service}'s sidecar ${sidecar}` : service);
  return [...groups].map(([subject, crashes]) => {
    const { service, node, instance, reason, lines, isRepeating } = crashes.find((one) => one.isRepeating) ??
      crashes[0]!;
    const count = crashes.reduce((sum, crash) => sum + crash.count, 0);
    const times = `${count === 1 ? "once" : counted(count, "time")} since the deploy began`;
    const fact = isRepeating ? `keeps crashing${count === 0 ? "" : `, ${times}`}` : `has crashed ${times}`;
    const text = [
      `${subject} ${fact}. ${instance}${onNode(node ?? on)}: ${reason}`,
      ...lines.map((line) => `  ${line}`),
      `Its log: cell logs ${on === undefined ? "" : `${on}/`}${service}`,
    ].join("\n");
    return { code: isRepeating ? "keeps-crashing" : "crashed", service, text };
  });
}
