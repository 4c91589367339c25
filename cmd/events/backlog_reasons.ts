import type { EventParty, HandlerStatus, KeptService, ServiceStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, answeringMembers, askNodes, keptAtOnce } from "../../lib/service/agent_client/mod.ts";
import { readParties } from "../../lib/service/mod.ts";

/**
 * Why a handler is not processing its events. "removed" means that no release has the handler any more, or that it now
 * handles another event.
 */
export type WaitReason = "removed" | "stopped" | "failing" | "node away";

/** A row of `cell events`. */
export interface ExplainedStatus extends HandlerStatus {
  /** Why the events wait. Null unless the handler was removed, or has waiting events that no node can run. */
  reason: WaitReason | null;
}

/**
 * The services of each node by node name, or "away" if the node is not alive. Nodes that did not answer are omitted.
 */
export type ServicesByNode = ReadonlyMap<string, readonly Pick<ServiceStatus, "name" | "state">[] | "away">;

/** The parsed declarations of each party. Parsing them for each of its handlers would take quadratic time. */
const declarations = new WeakMap<EventParty, ReturnType<typeof readParties>>();

/** Adds to each handler's status the reason why its events wait. Only the nodes of stalled handlers are queried. */
export async function withReasons(
  agent: AgentClient,
  handlers: readonly HandlerStatus[],
  parties: readonly EventParty[],
): Promise<ExplainedStatus[]> {
  const names = new Set(handlers.filter(standsStill).flatMap((row) => partiesOf(row, parties)).map(({ node }) => node));
  const members = names.size === 0 ? [] : (await agent.members()).filter(({ name }) => names.has(name));
  const services = new Map<string, ServiceStatus[] | "away">([...names].map((name) => [name, "away"]));
  const others = answeringMembers(members.filter(({ isSelf }) => !isSelf));
  for (const { member, value } of await askNodes(others, (remote) => remote.status())) {
    if (value === undefined) services.delete(member.name);
    else services.set(member.name, value.services);
  }
  const self = members.find(({ isSelf }) => isSelf);
  if (self !== undefined) services.set(self.name, (await agent.status()).services);
  const kept = names.size === 0 ? [] : await keptAtOnce(agent);
  const rows = handlers.map((row) => ({ ...row, reason: waitReason(row, parties, services, kept) }));
  // A node that has left lists none of the cluster's handlers, and keeps their events until it is back.
  const isUnlisted = (row: ExplainedStatus): boolean => row.reason === "removed" && standsStill(row);
  const hasLeft = rows.some(isUnlisted) && (await agent.cluster()).state === "left";
  return rows.map((row) => hasLeft && isUnlisted(row) ? { ...row, reason: "node away" } : row);
}

/** Returns why a handler's events wait. "failing" takes precedence over "stopped", and "stopped" over "node away". */
export function waitReason(
  row: HandlerStatus,
  parties: readonly EventParty[],
  services: ServicesByNode,
  kept: readonly Pick<KeptService, "name" | "isStopped">[] = [],
): WaitReason | null {
  const own = partiesOf(row, parties);
  if (own.length === 0) return "removed";
  if (!standsStill(row)) return null;
  const states = own.map(({ node, service }) => {
    const found = services.get(node);
    return found === "away" ? found : found?.find(({ name }) => name === service)?.state;
  });
  if (!states.every((state) => state === "down" || state === "stopped" || state === "away")) return null;
  if (states.includes("down")) return "failing";
  // Do not report "stopped" for a service that the cluster wants to run: a node also stops such a service while it has
  // no lease for it.
  const isWanted = kept.some(({ name, isStopped }) => name === own[0]!.service && !isStopped);
  if (states.includes("stopped") && !isWanted) return "stopped";
  return states.includes("away") ? "node away" : null;
}

function standsStill({ waiting, running }: HandlerStatus): boolean {
  return waiting > 0 && running === 0;
}

function partiesOf({ event, handler }: HandlerStatus, parties: readonly EventParty[]): EventParty[] {
  return parties.filter((party) =>
    handler.startsWith(`${party.service}.`) &&
    declarations.getOrInsertComputed(party, () => readParties([party]))
      .some(({ handles }) => handles[handler.slice(party.service.length + 1)]?.on === event)
  );
}
