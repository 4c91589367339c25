import { abridged, CellError, didYouMean, HOUR, jsonText, MS, UsageError, withoutColors } from "../../lib/base/mod.ts";
import { INSTANCE_NUMBER_MAX, nameOwners, NUCLEUS } from "../../lib/host/home/mod.ts";
import {
  ALL_SERVICES,
  assertInstanceLogged,
  hasConditions,
  isRequestId,
  LINES_MAX,
  loggedServices,
  type LogLine,
  SEARCHED_LENGTH_MAX,
} from "../../lib/host/logs/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { assertAppOptions } from "../options/app_options.ts";
import { isAppOperand } from "../remote/app_operand.ts";
import { remoteSession } from "../remote/current_session.ts";
import { stdoutStyle, type Style } from "../terminal/color.ts";
import { countWithin } from "../options/parse_count.ts";
import { durationWithin } from "../options/duration.ts";
import { parseTimeRange, TIME_FORMS } from "../options/time.ts";
import { parseObservedName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { StreamOutput } from "../terminal/stdout.ts";
import { isTerminal, STDOUT } from "../terminal/tty.ts";
import { outputAbortSignal } from "../terminal/output_abort_signal.ts";
import { assertNotAway, connectToAgent, otherNodesWith } from "../../lib/service/agent_client/mod.ts";
import { KeptLogs } from "./merged_logs/kept_logs.ts";
import type { NodeLine } from "./merged_logs/line_order.ts";
import { type LogNodes, namedNode, nodesFor } from "./merged_logs/log_nodes.ts";
import type { LogSelection } from "./merged_logs/log_selection.ts";
import { agentSource, filesSource, type LogSource, selectedLines } from "./merged_logs/log_source.ts";
import { mergedLines } from "./merged_logs/merged_lines.ts";
import { given } from "../options/given_options.ts";
import { reportGaps } from "../command/incomplete_answer.ts";

const LINES_DEFAULT = 100;
/** The maximum number of other nodes for which `cell logs` suggests a command when the service is not on this node. */
const NODES_SHOWN_MAX = 5;

/** `cell logs` */
export function command(): AnyCommand {
  return createCommand("logs", {
    description: "Show what instances of a service print, and what the agent notes about them.",
    examples: [
      ["cell logs hello", "the last lines of all instances"],
      ["cell logs --all -f", "every service on every node"],
      ['cell logs . --since tuesday --grep "order 17"', "search an application's logs"],
      ["cell logs pi-kitchen/hello -f -n 10", "10 lines of another node, then more"],
    ],
  })
    .argument("[service]", "a service, nucleus, NODE/SERVICE, or . (the application)", parsePlacedName)
    .option("--all", "of all nodes; without a name, of all services")
    .option("-f, --follow", "keep printing new lines")
    .option("-n, --lines <count>", `how many (default: ${LINES_DEFAULT}, all in a search)`, countWithin(0, LINES_MAX))
    .option("--since <time>", TIME_FORMS)
    .option("--until <time>", "only lines up to this time")
    .option("--grep <text>", "only lines that have exactly this text", parseSearchedText)
    .option("--instance <number>", "only one instance", countWithin(1, INSTANCE_NUMBER_MAX))
    .option("--access", "the requests at the public listeners of all nodes")
    .option("--slower <duration>", "only the requests that took this long or longer", durationWithin(1 * MS, 24 * HOUR))
    .option("--request <id>", "the lines of one HTTP request, on all nodes", parseRequestId)
    .option("--on <node>", "of another node of the cluster, as NODE/SERVICE")
    .option("--json", "print { instance, time, stream, text, node } lines")
    .action(async (placed, { all, follow, lines, instance, grep, slower, request, on, json, ...rest }, command) => {
      const access = rest.access === true || slower !== undefined;
      if (request !== undefined && (follow || access || instance !== undefined)) {
        throw new UsageError(
          "--request searches all logs once, so it takes no --follow, --access, --slower or --instance",
        );
      }
      if (placed === undefined && request === undefined && (!all || access || instance !== undefined)) {
        throw new UsageError(
          all ? "--access, --slower and --instance need a service's name" : "name a service, or give --all",
        );
      }
      const { node: named, service } = placed ?? { service: ALL_SERVICES };
      if (named !== undefined && on !== undefined) throw new UsageError(`--on ${on}: ${named}/ names a node already`);
      const node = named ?? on;
      const { since, until } = parseTimeRange(rest);
      if (follow && until !== undefined) throw new UsageError("give either --until or --follow");
      const last = lines ?? ((since ?? request ?? grep ?? slower) === undefined ? LINES_DEFAULT : LINES_MAX);
      const slowerMs = slower && Math.ceil(slower);
      const query = { service, last, follow: follow === true, ...given({ since, until, instance, grep, slowerMs }) };
      const printAccess = async (members?: readonly string[]): Promise<void> =>
        await (await import("./access_log.ts")).printAccessLog(query, node, json === true, members);
      const nodesOf = (name: string) => node === undefined ? nodesFor(name) : namedNode(node);
      if (isAppOperand(service)) {
        assertAppOptions(command, [
          "all",
          "follow",
          "lines",
          "since",
          "until",
          "grep",
          "access",
          "slower",
          "on",
          "json",
        ]);
        const only = await (await import("../options/app_services.ts")).servicesOfApp(service);
        if (access) return await printAccess(only);
        return await printMerged({ ...query, service: ALL_SERVICES }, await nodesOf(ALL_SERVICES), { all, json }, only);
      }
      if (request !== undefined) {
        return await printMerged({ ...query, request }, await nodesOf(ALL_SERVICES), { all: true, json });
      }
      if (access) {
        if (instance !== undefined) throw new UsageError("--instance: an access log belongs to the whole service");
        return await printAccess();
      }
      const found = await nodesOf(all ? ALL_SERVICES : service);
      if (found.isCluster || service === ALL_SERVICES) return await printMerged(query, found, { all, json });
      const style = stdoutStyle();
      const format = (line: LogLine): string =>
        json ? jsonLine({ ...line, node: found.nodes[0]!.name }) : textLine(line, style);
      const { name } = found.nodes[0]!;
      if (node !== undefined) return await printRemote(node, name, query, format);
      if (remoteSession() !== undefined) {
        sayWhatIsLeftOut(found, query);
        return await printRemote(undefined, name, query, format);
      }
      if (!loggedServices().includes(service)) return await nothingLogged(service);
      sayWhatIsLeftOut(found, query);
      if (instance !== undefined && !follow) assertInstanceLogged(service, instance);
      await printLines(filesSource(name, follow && outputAbortSignal()), query, format);
    });
}

/** Formats a log line as `2026-11-21T12:00:00.123Z hello@2 text`, with the prefix dimmed. A terminal also gets its request. */
export function textLine({ instance, time, stream, text, request }: LogLine, style: Style): string {
  const prefix = style.dim(`${time.toISOString()} ${instance}`);
  const plain = withoutColors(text);
  const suffix = request !== undefined && isTerminal(STDOUT) ? style.dim(` request=${request}`) : "";
  // Set the agent's messages apart from the service's own output.
  return `${prefix} ${stream === "system" ? style.yellow(`-- ${plain}`) : plain}${suffix}\n`;
}

/** A follower reads the nodes that return, so its gaps are only notes. */
function sayWhatIsLeftOut({ note, gaps = [] }: LogNodes, { follow }: LogSelection): void {
  for (const line of [...note === undefined ? [] : [note], ...follow ? gaps : []]) say(`note: ${line}`);
  if (!follow) reportGaps(gaps);
}

function jsonLine(line: NodeLine): string {
  return `${jsonText(line)}\n`;
}

/**
 * Prints the merged log lines of several nodes or services. With several nodes, each line is labelled with its node's
 * name; local lines get that label only with `--all`.
 */
async function printMerged(
  query: LogSelection,
  found: LogNodes,
  { all, json }: Record<"all" | "json", true | undefined>,
  only?: readonly string[],
): Promise<void> {
  sayWhatIsLeftOut(found, query);
  const { nodes, isCluster } = found;
  const style = stdoutStyle();
  const own = nodes.find(({ isSelf }) => isSelf && !all);
  const unnamed = (nodes.length === 1 ? nodes[0] : own)?.name;
  const format = json
    ? jsonLine
    : (line: NodeLine): string =>
      textLine(line.node === unnamed ? line : { ...line, instance: `${line.node}/${line.instance}` }, style);
  const laterNodes = async () => isCluster ? (await nodesFor(ALL_SERVICES)).nodes : [];
  const output = new StreamOutput();
  const signal = query.follow ? outputAbortSignal() : undefined;
  for await (const lines of mergedLines(query, nodes, laterNodes, signal, only)) {
    if (lines.length === 0 && query.last > 0 && query.request !== undefined) {
      throw new CellError("NOT_FOUND", `found no line of the request ${query.request} on the nodes that have answered`);
    }
    if (
      lines.length === 0 && query.last > 0 && (query.since ?? query.until) === undefined && !hasConditions(query) &&
      query.service !== ALL_SERVICES
    ) {
      const name = query.instance === undefined ? query.service : `${query.service}@${query.instance}`;
      const text = `no node that answers has a log of ${name}`;
      const isKnown = query.instance === undefined && (!all || loggedServices().includes(query.service));
      if (!query.follow) await assertNotAway(query.service);
      if (!query.follow && !isKnown) throw new CellError("NOT_FOUND", text);
      say(`note: ${text} yet`);
    }
    await output.writeData(lines.map(format).join(""));
  }
  await output.end();
}

/**
 * Explains why a service has no log lines. If the service is not on this node, throws NOT_FOUND with the nodes that
 * have it.
 */
async function nothingLogged(service: string): Promise<void> {
  const running = nameOwners();
  const own = running.filter((owner) => owner.service === service);
  const bare = own.find(({ number }) => number === undefined && service !== NUCLEUS);
  if (bare !== undefined) return say(`${service} prints into the terminal that runs it (pid ${bare.pid ?? "unknown"})`);
  if (own.length > 0) return say(`${service} has printed nothing yet`);
  const elsewhere = await otherNodesWith(service);
  if (elsewhere.length > 0) {
    const commands = abridged(elsewhere.map((node) => `cell logs ${node}/${service}`), NODES_SHOWN_MAX).join(", ");
    throw new CellError("NOT_FOUND", `${service} runs on other nodes only, and logs there: ${commands}`);
  }
  await assertNotAway(service);
  const near = didYouMean(service, new Set([...loggedServices(), ...running.map((owner) => owner.service)]));
  const advice = near || " cell status lists the services. For another machine, add --remote USER@HOST";
  throw new CellError("NOT_FOUND", `there is no log of a service named ${service}.${advice}`);
}

/** Prints log lines that are not on this machine: those of another node, or of the server of `--remote`. */
async function printRemote(
  node: string | undefined,
  name: string,
  query: LogSelection,
  format: (line: LogLine) => string,
): Promise<void> {
  await using agent = await connectToAgent({ node });
  await printLines(agentSource(name, agent, outputAbortSignal()), query, format);
}

/** Prints the selected lines of one node. */
async function printLines(source: LogSource, query: LogSelection, format: (line: LogLine) => string): Promise<void> {
  const output = new StreamOutput();
  const kept = new KeptLogs(query.since);
  const lines = selectedLines(source, query, { kept });
  if (!query.follow) await output.writeData((await Array.fromAsync(lines)).map(format).join(""));
  else for await (const line of lines) await output.writeData(format(line));
  await output.end();
  kept.say();
}

/** Parses `NODE/SERVICE`, `SERVICE` for this node, or the path of an application. Throws UsageError. */
function parsePlacedName(text: string): { node: string | undefined; service: string } {
  if (isAppOperand(text)) return { node: undefined, service: text };
  const slash = text.lastIndexOf("/");
  if (slash === -1) return { node: undefined, service: parseObservedName(text) };
  if (slash === 0) throw new UsageError(`expected NODE/SERVICE, found "${text}"`);
  return { node: text.slice(0, slash), service: parseObservedName(text.slice(slash + 1)) };
}

function parseSearchedText(text: string): string {
  if (text !== "" && text.length <= SEARCHED_LENGTH_MAX && !text.includes("\n")) return text;
  throw new UsageError(`expected one line of 1 to ${SEARCHED_LENGTH_MAX} characters`);
}

function parseRequestId(text: string): string {
  const id = text.trim().toLowerCase();
  if (isRequestId(id)) return id;
  throw new UsageError(`expected the 16 hex digits of X-Forwarded-Cell-Request-Id, found ${jsonText(text)}`);
}
