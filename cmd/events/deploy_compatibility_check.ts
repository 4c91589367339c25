import type { Capacity, Member } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, MIB, SECOND } from "../../lib/base/mod.ts";
import type { BuiltPackage } from "../../lib/project/package/mod.ts";
import { type Handling, NO_EVENTS } from "../../lib/schema/mod.ts";
import { type Problem, problemLines, SchemaErrors } from "../../lib/schema/typescript/mod.ts";
import { type DeclaredEvents, eventIncompatibilities, type Party, readParties } from "../../lib/service/mod.ts";
import { warn } from "../terminal/warn.ts";
import { askEvents } from "./agent_query.ts";
import { needsAboveLimits } from "./handler_resource_check.ts";
import { backlogWarnings, knownParties } from "./release_warnings.ts";

/** The timeout for asking a node's capacity, after which the capacity counts as unknown. */
const ASK_MS_MAX = 5 * SECOND;

/**
 * Refuses a release whose event types conflict with the cluster's, or whose handlers need more resources than any node
 * has. Throws SchemaErrors with source positions, or only warns with `force`. Also warns if the release affects waiting
 * events. `together` lists the releases of the same deploy, which are checked instead of the releases that they
 * replace.
 */
export async function checkEvents(
  { service, events, eventPlaces, config }: BuiltPackage,
  { force }: { force?: true | undefined },
  together: readonly Party[] = [],
): Promise<void> {
  if (events === undefined || eventPlaces === undefined) {
    await using agent = await connectToAgent();
    return warn(await backlogWarnings(agent, { service, ...NO_EVENTS }, await knownParties(agent)));
  }
  const declared = { service, events, eventPlaces };
  const problems = await askEvents(`deploying ${service}`, async (agent) => {
    const parties = readParties(await agent.eventParties());
    warn(await backlogWarnings(agent, { service, ...events }, parties));
    const remaining = parties.filter((party) => !together.some((other) => other.service === party.service));
    return [
      ...eventIncompatibilities(declared, [...remaining, ...together]),
      ...needsAboveLimits(declared, config),
      ...await needsProblems(agent, declared),
    ];
  });
  if (force) return warn(problemLines(problems));
  if (problems.length > 0) {
    throw new SchemaErrors(problems.map((one) => ({ ...one, hint: "--force deploys it anyway" })));
  }
}

async function needsProblems(agent: AgentClient, { events, eventPlaces }: DeclaredEvents): Promise<Problem[]> {
  const own = await agent.capacity();
  const large = Object.entries(events.handles).filter(([, handler]) => !fits(handler, own));
  if (large.length === 0) return [];
  const others = (await agent.members()).filter(({ isSelf, state }) => !isSelf && state === "alive");
  const answers = await Promise.all(others.map(capacityOf));
  const nodes = [own, ...answers.filter((answer) => answer !== undefined)];
  const problems = large.filter(([, handler]) => !nodes.some((node) => fits(handler, node))).map((
    [method, handler],
  ) => ({
    ...eventPlaces.handles[method]!.needs!,
    path: method,
    message: tooLarge(handler, nodes),
    hint: "",
  }));
  if (!answers.includes(undefined)) return problems;
  warn(
    problemLines(problems.map((problem) => ({ ...problem, hint: "some nodes did not report their CPU and memory" }))),
  );
  return [];
}

/** Returns a node's capacity, or undefined if the node is unreachable, too old, or not managed by this node. */
async function capacityOf({ id }: Member): Promise<Capacity | undefined> {
  try {
    await using agent = await connectToAgent({ node: id, timeoutMs: ASK_MS_MAX });
    return await agent.capacity();
  } catch (error) {
    if (error instanceof CellError) return undefined;
    throw error;
  }
}

function fits({ needs = {} }: Handling, { cores, memoryBytes }: Capacity): boolean {
  return (needs.cpu ?? 0) <= cores && (needs.memoryBytes ?? 0) <= memoryBytes;
}

function tooLarge({ needs = {} }: Handling, nodes: readonly Capacity[]): string {
  const sizeText = (cores: number | undefined, bytes: number | undefined): string =>
    [cores && `${cores} ${cores === 1 ? "core" : "cores"}`, bytes && `${Math.floor(bytes / MIB)} MB`]
      .filter((part) => part).join(" and ");
  const order = (a: Capacity, b: Capacity): number =>
    (needs.memoryBytes === undefined ? 0 : b.memoryBytes - a.memoryBytes) || b.cores - a.cores;
  const { cores, memoryBytes } = nodes.toSorted(order)[0]!;
  return `needs: no node has ${sizeText(needs.cpu, needs.memoryBytes)}; the largest has ${
    sizeText(cores, memoryBytes)
  }. ` +
    'Example: needs: { cpu: 0.5, memory: "256MB" }';
}
