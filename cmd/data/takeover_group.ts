/** `cell data takeover` for all that waits for a lost node, or in an application, after one question. */
import {
  CellError,
  mapConcurrent,
  OutcomeError,
  succeeds,
  toCellError,
  unmetCondition,
  withBuiltInLabels,
} from "../../lib/base/mod.ts";
import { type FleetNode, isIdOf, type KeptService, type Member } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, surveyData } from "../../lib/service/agent_client/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { asksForJson } from "../command/json_option.ts";
import { servicesOfApp, servicesOfAppNamed } from "../options/app_services.ts";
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
  if (named.length === 0) {
    const ofName = await servicesOfAppNamed(agent, operand);
    return ofName.length === 0 ? undefined : services.filter(({ name }) => ofName.includes(name));
  }
  // The replacement of a lost node may have its name.
  const lost = named.filter(({ isLive }) => !isLive);
  if (lost.length === 0) {
    const advice = `To take its services off it: cell drain ${operand}`;
    throw new CellError("FAILED_PRECONDITION", `${operand} is not lost. ${advice}`);
  }
  const members = await agent.members();
  return services.filter((kept) =>
    isListed(kept.name) && !ROLES.includes(kept.name) && lost.some((node) => concerns(kept, node, members))
  );
}

/** Whether a node has a replica or a copy of a service, or would have one if it were live. */
function concerns({ holders, copies = [], where }: KeptService, node: FleetNode, members: Member[]): boolean {
  if ([...holders, ...copies].some(({ nodeId }) => nodeId === node.id)) return true;
  const { region = "", zone = "" } = members.find(({ id }) => id === node.id) ?? {};
  const labels = withBuiltInLabels(node.labels, { node: node.name, region, zone });
  return holders.length === 0 && unmetCondition(where, labels) === undefined;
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
  const { name, isPinned } = kept;
  const status = await agent.dataStatus(name);
  if (!await (status.isUncopied ? isStranded(agent, kept) : lacksCopies(kept))) return [];
  const plan = await (status.isUncopied ? planMoveHere(agent, name, status) : planCopyTakeover(name, undefined));
  // Only its own nodes have the code of a service without placement, unless a backup has brought it here.
  const anew = isPinned && !status.isUnrestored ? `run cell rm ${name}, and deploy it again` : undefined;
  if (plan.lacksData || status.isUnrestored) {
    const advice = anew === undefined
      ? `To start it without: cell data takeover ${name}`
      : `To start it empty, ${anew}`;
    throw new CellError("FAILED_PRECONDITION", `no reachable node has its data. ${advice}`);
  }
  if (anew === undefined) return [plan];
  const withAdvice = (error: unknown): never => {
    const { code, message } = toCellError(error);
    throw new CellError(code, `${message}. If only the lost node has its code or secrets, ${anew}`);
  };
  return [{ ...plan, run: () => plan.run().catch(withAdvice) }];
}

/** Whether no live node has a service without `[cell.data]`, and the cluster will not give it one by itself. */
async function isStranded(agent: AgentClient, kept: KeptService): Promise<boolean> {
  const live = (await agent.members()).filter(({ state }) => state === "alive" || state === "suspect");
  const isPlaced = kept.holders.some(({ nodeId, wanted }) =>
    live.some(({ id }) => id === nodeId) && (wanted > 0 || kept.wanted === 0)
  );
  if (isPlaced || kept.release === null) return false;
  if (kept.isPinned || kept.waitsFor !== undefined) return true;
  return live.every(({ name }) => kept.unfit.some(({ node }) => node === name));
}

/** Whether a service with `[cell.data]` has no owner, or too few copies for writes. A stopped one needs only a copy. */
async function lacksCopies({ name, isStopped, copies = [] }: KeptService): Promise<boolean> {
  if (isStopped && copies.some(({ isLive, isCurrent }) => isLive && isCurrent)) return false;
  return !hasEnoughCopies(await surveyData(name));
}
