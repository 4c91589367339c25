/** `cell data takeover` for all that waits for a lost node, or in an application, after one question. */
import { CellError, mapConcurrent, OutcomeError, succeeds, toCellError } from "../../lib/base/mod.ts";
import { isIdOf, type KeptService } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, surveyData } from "../../lib/service/agent_client/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { asksForJson } from "../command/json_option.ts";
import { servicesOfApp } from "../options/app_services.ts";
import { isListed, parseDeployedName } from "../options/service_name.ts";
import { isAppOperand } from "../remote/app_operand.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { hasEnoughCopies, planCopyTakeover, type Takeover } from "./takeover_copy.ts";
import { planMoveHere } from "./takeover_here.ts";

const SERVICES_AT_ONCE = 8;
/** The roles belong to their machines. A public gateway that moved would open the ports of another one. */
const ROLES: readonly string[] = ["gateway", "consensus"];

/** Returns the services of the application or the lost node that an operand names; undefined if it names a service. */
export async function findGroup(operand: string): Promise<KeptService[] | undefined> {
  const ofApp = isAppOperand(operand) ? await servicesOfApp(operand) : undefined;
  await using agent = await connectToAgent();
  if (ofApp === undefined && succeeds(() => parseDeployedName(operand))) {
    if (await agent.kept(parseDeployedName(operand)) !== null) return undefined;
  }
  const { services, nodes } = await agent.fleet();
  if (ofApp !== undefined) return services.filter(({ name }) => ofApp.includes(name));
  const named = nodes.filter(({ id, name }) => name === operand || isIdOf(operand, id));
  if (named.length === 0) return undefined;
  // The replacement of a lost node may have its name.
  const lost = named.filter(({ isLive }) => !isLive).map(({ id }) => id);
  if (lost.length === 0) {
    throw new CellError("FAILED_PRECONDITION", `${operand} is not lost. To take its services off it: cell drain`);
  }
  return services.filter(({ name, holders, copies = [] }) =>
    isListed(name) && !ROLES.includes(name) && [...holders, ...copies].some(({ nodeId }) => lost.includes(nodeId))
  );
}

/** Takes over those of the services that need it. One failure does not stop the others, and fails the command. */
export async function takeOverGroup(services: readonly KeptService[], yes: true | undefined): Promise<void> {
  await using agent = await connectToAgent();
  const left: { service: string; reason: string }[] = [];
  const each = async <Item>(items: readonly Item[], nameOf: (item: Item) => string, work: (item: Item) => unknown) =>
    await mapConcurrent(items, SERVICES_AT_ONCE, (item) =>
      Promise.try(work, item).catch((error: unknown) => {
        left.push({ service: nameOf(item), reason: toCellError(error).message });
      }));
  const plans: Takeover[] = [];
  await each(services, ({ name }) => name, async (kept) => plans.push(...await planIfNeeded(agent, kept)));
  plans.sort((one, other) => one.service.localeCompare(other.service));
  if (plans.length > 0) await confirm(plans.map(({ consequences }) => consequences).join("\n\n"), yes);
  else if (left.length === 0) say("no service needs a takeover");
  const done: Pick<Takeover, "service" | "owner">[] = [];
  // The data goes first, because a service that moves may not start without its database.
  for (const step of [plans.filter(({ hasCopies }) => hasCopies), plans.filter(({ hasCopies }) => !hasCopies)]) {
    await each(step, ({ service }) => service, async ({ service, owner, run }) => {
      await run();
      done.push({ service, owner });
    });
  }
  if (asksForJson()) await printJson({ services: done, left });
  if (left.length === 0) return;
  const lines = left.map(({ service, reason }) => `  ${service}: ${reason}`).sort();
  throw new OutcomeError(["these were not taken over:", ...lines].join("\n"), EXIT.failed);
}

/** Throws for a service that would start empty, because one answer for many services must not decide that. */
async function planIfNeeded(agent: AgentClient, kept: KeptService): Promise<Takeover[]> {
  const { name, holders, copies = [] } = kept;
  const status = await agent.dataStatus(name);
  const isPlaced = holders.some(({ state, wanted }) => wanted > 0 && state !== "missing");
  let plan: Takeover;
  if (status.isUncopied) {
    const isBeingReplaced = holders.some(({ replacedInMs }) => replacedInMs !== null);
    if (isPlaced || isBeingReplaced || kept.problems.length === 0) return [];
    plan = await planMoveHere(agent, name, status);
  } else {
    const isStoppedSafely = kept.isStopped && copies.some(({ isLive, isCurrent }) => isLive && isCurrent);
    if (isStoppedSafely || hasEnoughCopies(await surveyData(name))) return [];
    plan = await planCopyTakeover(name, undefined);
  }
  if (!plan.lacksData && !status.isUnrestored) return [plan];
  throw new CellError(
    "FAILED_PRECONDITION",
    `no reachable node has its data. To start it without: cell data takeover ${name}`,
  );
}
