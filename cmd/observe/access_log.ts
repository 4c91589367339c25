/** `cell logs --access`: the access logs of a service or an application at all gateways, merged. */
import { CellError, didYouMean, jsonText, mapConcurrent, NOT_REACHABLE, toCellError } from "../../lib/base/mod.ts";
import { accessLogName, hasConditions, LINES_MAX, parseAccess } from "../../lib/host/logs/mod.ts";
import { connectToAgent, otherNodesWith } from "../../lib/service/agent_client/mod.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { outputAbortSignal } from "../terminal/output_abort_signal.ts";
import { say } from "../terminal/stderr.ts";
import { StreamOutput } from "../terminal/stdout.ts";
import { KeptLogs } from "./merged_logs/kept_logs.ts";
import type { NodeLine } from "./merged_logs/line_order.ts";
import type { LogSelection } from "./merged_logs/log_selection.ts";
import { agentSource, selectedLines } from "./merged_logs/log_source.ts";
import { reportGaps } from "../command/incomplete_answer.ts";
import { absentPublicNodes } from "../domains/public_nodes.ts";

const GATEWAY = "gateway";

/**
 * Prints the access log of the node `on`, or of this node and all gateway nodes. A failing node is reported and does
 * not stop the others. For an application, `members` has its services.
 */
export async function printAccessLog(
  query: LogSelection,
  on: string | undefined,
  isJson: boolean,
  members?: readonly string[],
): Promise<void> {
  await using agent = await connectToAgent();
  const own = (await agent.members()).find(({ isSelf }) => isSelf)!.name;
  const nodes = on === undefined ? [own, ...await otherNodesWith(GATEWAY)] : [on];
  const sites = [GATEWAY, ...(await agent.sites()).map(({ service }) => service)];
  const services = members?.filter((service) => sites.includes(service)) ?? [query.service];
  if (services.length === 0) throw new CellError("NOT_FOUND", "the application has no service with [cell.http]");
  const assertSites = (): void => services.forEach((service) => assertSite(service, sites));
  if (query.follow) assertSites();
  const absent = on === undefined ? (await absentPublicNodes(agent)).filter((node) => !nodes.includes(node)) : [];
  reportGaps(absent.map((node) => `the requests at node ${node} are missing: it is off, or ${NOT_REACHABLE}`));
  const format = isJson ? jsonLine : textLine;
  const output = new StreamOutput();
  const lines: NodeLine[] = [];
  const aborted = outputAbortSignal();
  const kept = new KeptLogs(query.since);
  const errors: CellError[] = [];
  const read = async (node: string): Promise<void> => {
    await using source = await connectToAgent(node === own ? {} : { node });
    await mapConcurrent(services, query.follow ? services.length : 1, async (service) => {
      const selection = { ...query, service: accessLogName(service) };
      for await (const line of selectedLines(agentSource(node, source, aborted), selection, { kept })) {
        if (query.follow) await output.writeData(format({ ...line, node }));
        else lines.push({ ...line, node });
      }
    });
  };
  await Promise.all(nodes.map((node) =>
    read(node).catch((thrown: unknown) => {
      const error = toCellError(thrown);
      if (aborted.aborted) return;
      if (nodes.length === 1) throw error;
      errors.push(error);
      reportGaps([`the requests at node ${node} are missing: ${error.message}`]);
    })
  ));
  lines.sort((one, other) => one.time.getTime() - other.time.getTime());
  await output.writeData(lines.slice(Math.max(0, lines.length - query.last)).map(format).join(""));
  await output.end();
  kept.say();
  if (query.last === LINES_MAX && lines.length > LINES_MAX) say(`only the last ${LINES_MAX} requests are listed`);
  if (lines.length > 0 || query.follow) return;
  if (errors[0]) throw new CellError(errors[0].code, `could not read the access log of ${services.join(", ")}`);
  assertSites();
  const kind = hasConditions(query) ? "such requests" : "requests";
  say(`found no ${kind} for ${services.join(", ")}. Only a gateway with --public logs them.`);
}

function assertSite(service: string, sites: readonly string[]): void {
  if (sites.includes(service)) return;
  throw new CellError("NOT_FOUND", `there is no service ${service} with [cell.http].${didYouMean(service, sites)}`);
}

function textLine({ time, node, text, request }: NodeLine): string {
  return `${stdoutStyle().dim(`${time.toISOString()} ${node}`)} ${text}${request === undefined ? "" : ` ${request}`}\n`;
}

function jsonLine({ time, node, text, request }: NodeLine): string {
  return `${jsonText({ time, node, ...parseAccess(text) ?? { text }, request })}\n`;
}
