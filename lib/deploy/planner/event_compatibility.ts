import { MIB } from "../../base/mod.ts";
import type { BuiltPackage } from "../../package/mod.ts";
import { type Handling, NO_EVENTS } from "../../schema/mod.ts";
import { type Problem, problemLines, SchemaErrors } from "../../schema/typescript/mod.ts";
import type { Capacity } from "../../service/agent_api/mod.ts";
import { askNodes, connectToAgent } from "../../service/agent_client/mod.ts";
import { type DeclaredEvents, eventIncompatibilities, type Party, readParties } from "../../service/mod.ts";
import { backlogWarnings, knownParties } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";
import { needsAboveLimits } from "./handler_resources.ts";

/**
 * Refuses a release whose event types conflict with the cluster's, or whose handlers need more resources than any node
 * has. Throws SchemaErrors with source positions, or only warns with `force`. Also warns if a release affects waiting
 * events.
 */
export async function checkEvents(context: Context, { packages, services, app, options }: Draft): Promise<void> {
  // The own node knows the events of the whole cluster, whichever node gets the release.
  await using own = options.on === undefined ? undefined : await connectToAgent();
  const here = { ...context, agent: own ?? context.agent };
  const together = (app?.replaced ?? []).map((service) => ({
    service,
    ...packages.find((built) => built.service === service)?.events ?? NO_EVENTS,
  }));
  for (const built of packages) {
    if (services.some((one) => one.built === built && one.action === "unchanged")) continue;
    const problems = await problemsOf(here, built, together);
    if (problems.length === 0) continue;
    if (!options.force) throw refusalFor(problems);
    report(context, "event-problems-forced", built.service, problemLines(problems));
  }
}

/**
 * Refuses an application whose own handlers and publishers disagree. It runs before the preview, which would call a
 * changed handler a breaking change and advise `--breaking`. With `force`, `checkEvents` warns later.
 */
export async function checkOwnEvents({ agent }: Context, { packages, options }: Draft): Promise<void> {
  const declared = packages.flatMap(({ service, sha256, events, eventPlaces }) =>
    events && eventPlaces ? [{ service, sha256, events, eventPlaces }] : []
  );
  if (options.force || declared.length === 0) return;
  const running = new Set((await agent.fleet()).services.map(({ releases }) => releases[0]?.package));
  const parties = declared.map(({ service, events }) => ({ service, ...events }));
  for (const changed of declared.filter(({ sha256 }) => !running.has(sha256))) {
    const problems = eventIncompatibilities(changed, parties);
    if (problems.length > 0) throw refusalFor(problems);
  }
}

function refusalFor(problems: readonly Problem[]): SchemaErrors {
  return new SchemaErrors(problems.map((one) => ({ ...one, hint: "--force deploys it anyway" })));
}

/** `together` lists the releases of the same deploy, which are checked instead of the releases that they replace. */
async function problemsOf(
  context: Context,
  { service, events, eventPlaces, config }: BuiltPackage,
  together: readonly Party[],
): Promise<Problem[]> {
  const { agent } = context;
  const declared = events && eventPlaces && { service, events, eventPlaces };
  const parties = declared ? readParties(await agent.eventParties()) : await knownParties(context);
  const texts = await backlogWarnings(agent, { service, ...declared?.events ?? NO_EVENTS }, parties);
  report(context, "events-waiting", service, texts);
  if (declared === undefined) return [];
  const remaining = parties.filter((party) => !together.some((other) => other.service === party.service));
  return [
    ...eventIncompatibilities(declared, [...remaining, ...together]),
    ...needsAboveLimits(declared, config),
    ...await needsProblems(context, declared),
  ];
}

async function needsProblems(context: Context, { service, events, eventPlaces }: DeclaredEvents): Promise<Problem[]> {
  const { agent } = context;
  const own = await agent.capacity();
  const large = Object.entries(events.handles).filter(([, handler]) => !fits(handler, own));
  if (large.length === 0) return [];
  const others = (await agent.members()).filter(({ isSelf, state }) => !isSelf && state === "alive");
  const answers = (await askNodes(others, (node) => node.capacity())).map(({ value }) => value);
  const nodes = [own, ...answers.filter((answer) => answer !== undefined)];
  const problems = large.flatMap(([method, handler]) => {
    if (nodes.some((node) => fits(handler, node))) return [];
    return [{ ...eventPlaces.handles[method]!.needs!, path: method, message: tooLarge(handler, nodes), hint: "" }];
  });
  if (!answers.includes(undefined)) return problems;
  const hint = "some nodes did not report their CPU and memory";
  report(context, "capacity-unknown", service, problemLines(problems.map((problem) => ({ ...problem, hint }))));
  return [];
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
  const [needed, largest] = [sizeText(needs.cpu, needs.memoryBytes), sizeText(cores, memoryBytes)];
  return `needs: no node has ${needed}; the largest has ${largest}. Example: needs: { cpu: 0.5, memory: "256MB" }`;
}
