import { CellError, holdsWithin, isOlderThan, MS, SECOND, tooOldFor } from "../../lib/base/mod.ts";
import { assertDelegable, DELEGATED_NAME } from "../../lib/gateway/delegation/mod.ts";
import type { Delegation } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { asksForJson } from "../command/json_option.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";
import { parseHost } from "./parse_host.ts";
import { GO_PUBLIC, PublicNodes } from "./public_nodes.ts";

const COLUMNS = leftColumns(["NAME", "TYPE", "VALUE", "STATE"]);
/** The wait for the public nodes to hear of the name, and to open port 53. */
const OPEN_MS_MAX = 10 * SECOND;
const POLL_MS = 200 * MS;

/** `cell domains delegate` */
export function delegateCommand(): AnyCommand {
  return createSubcommand("delegate", "let the public nodes answer for a name", {
    description: "Let the public nodes answer DNS queries for a name, with the addresses of those that serve now. " +
      "Prints the records to add at your DNS provider, and checks them.",
    examples: [
      ["cell domains delegate edge.example.com", "run it again to check"],
      ["cell domains delegate edge.example.com --remove", "closes port 53"],
    ],
    notes: "Point your hosts at the name with CNAME records. Missing records are warnings, not a failure.",
  })
    .argument("<name>", "a name below your domain", parseHost)
    .option("--remove", "stop answering for the name")
    .option("--json", "print { name, records, problems }, or null")
    .action(async (name, { remove }) => {
      assertDelegable(name);
      await using agent = await connectToAgent();
      await (remove ? undelegate : delegate)(agent, name);
    });
}

/** Prints the delegated name and its servers, for `cell domains`. */
export async function sayDelegation(nodes: PublicNodes): Promise<void> {
  await using agent = await connectToAgent();
  const delegation = await delegationOf(agent);
  if (delegation === null) return;
  const serving = delegation.nodes.filter(({ isServing }) => isServing)
    .map(({ node, addresses }) => `${node} (${addresses.join(", ")})`);
  say(`${delegation.name} is delegated to the public nodes. Serving now: ${serving.join(", ") || "none"}`);
  warn(nodeProblems(delegation, nodes, await olderNodes(agent)));
}

/** Like `agent.delegation`, but null for an agent from before delegated names. */
export async function delegationOf(agent: AgentClient): Promise<Delegation | null> {
  const { version } = (await agent.members()).find(({ isSelf }) => isSelf)!;
  return isOlderThan(version, DELEGATED_NAME.since!) ? null : await agent.delegation();
}

async function delegate(agent: AgentClient, name: string): Promise<void> {
  await using nodes = await PublicNodes.connect();
  const older = await olderNodes(agent);
  const able = nodes.nodes.map(({ status }) => status.node).filter((node) => !older.includes(node));
  if (able.length === 0) {
    const why = nodes.nodes.map(({ status }) => tooOld(status.node)).join("\n") || nodes.silent[0];
    const none = `no public gateway runs. ${nodes.offNote}${GO_PUBLIC}`;
    throw new CellError("FAILED_PRECONDITION", `delegating ${name}: ${why ?? none}`);
  }
  await agent.setDelegation(name);
  await holdsWithin(OPEN_MS_MAX, async () => {
    const servers = (await agent.delegation())?.nodes ?? [];
    return able.every((one) => servers.some(({ node, problem }) => node === one && problem === null));
  }, { intervalMs: POLL_MS });
  const delegation = await agent.delegation();
  if (delegation?.name !== name) throw new CellError("ABORTED", `delegating ${name}: another command has changed it`);
  const check = await (await import("./delegation_check.ts")).checkDelegation(delegation);
  const problems = [...nodeProblems(delegation, nodes, older), ...nodes.silent, ...check.problems];
  const { records } = check;
  if (asksForJson()) await printJson({ name, records, problems });
  else if (records.length > 0) {
    const rows = records.map(({ name, type, value, isPresent }) => {
      return [name, type, value, isPresent === null ? "unknown" : isPresent ? "present" : "missing"];
    });
    await printLines(titledTable(COLUMNS, rows, stdoutStyle()));
  }
  warn(problems);
  if (problems.length === 0) say(`${name} is delegated to the public nodes. Point your hosts at it with CNAME records`);
}

async function undelegate(agent: AgentClient, name: string): Promise<void> {
  const delegated = (await agent.delegation())?.name;
  if (delegated !== name) {
    throw new CellError("NOT_FOUND", `${name} is not delegated${delegated ? `, but ${delegated} is` : ""}`);
  }
  await agent.setDelegation(null);
  if (asksForJson()) await printJson(null);
  say(`The public nodes no longer answer for ${name}. Remove its NS records, and the CNAME records that lead to it`);
}

async function olderNodes(agent: AgentClient): Promise<string[]> {
  return (await agent.members()).filter(({ version }) => isOlderThan(version, DELEGATED_NAME.since!))
    .map(({ name }) => name);
}

/** Names the public nodes that do not answer for the name. */
function nodeProblems({ name, nodes: servers }: Delegation, { nodes }: PublicNodes, older: string[]): string[] {
  const absent = nodes.map(({ status }) => status.node).filter((one) => !servers.some(({ node }) => node === one));
  const unheard = `has not heard of ${name}. The public nodes and this one must be among each other's managers`;
  return [
    ...servers.flatMap(({ node, problem }) =>
      problem === null ? [] : [`${node} does not answer for ${name}: ${problem}`]
    ),
    ...absent.map((node) => older.includes(node) ? tooOld(node) : `the public node ${node} ${unheard}`),
  ];
}

function tooOld(node: string): string {
  return `the public node ${node} ${tooOldFor("a delegated name")}: run cell upgrade`;
}
