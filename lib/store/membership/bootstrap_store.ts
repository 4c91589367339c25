import { join } from "node:path";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { CellError, MS, SECOND } from "../../base/mod.ts";
import { dataDirectory } from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { connectService } from "../../service/mod.ts";
import { callerName, type StoreMember } from "../member/mod.ts";
import { bootstrapNode } from "./choose_bootstrap_node.ts";
import { isAlone, nodeId, nodes, readStoreRecord } from "../identity/mod.ts";
import type * as Api from "../role_api.ts";
import { UNREACHED } from "./group_membership.ts";

/** How often to check whether all members are there. */
const POLL_MS = 100 * MS;
/** Members that join get a small store in less; a large one is still on its way then. */
const SETTLE_MS_MAX = 10 * SECOND;
/** A store that was founded a moment ago is heard of on other nodes in less. */
const HEARD_MS_MAX = 2 * SECOND;

/**
 * Founds a store for a cluster, if there is none. Of several members that wait for one, always the same does it, whichever is
 * asked. Throws FAILED_PRECONDITION unless the call comes from a node that holds the authority's key.
 */
export async function bootstrapStore(member: StoreMember): Promise<void> {
  if (callerName() !== member.service) await assertAuthority();
  await member.links.refresh();
  if (member.hasReplica) return;
  const own = await nodeId() ?? "";
  const nameOf = (endpoint: string) => endpoint.includes("/") ? endpoint : `${own}/${endpoint}`;
  const others = member.links.all();
  const before = others.filter(({ endpoint }) => nameOf(endpoint) < nameOf(member.instance));
  const [first] = before.sort((a, b) => nameOf(a.endpoint) < nameOf(b.endpoint) ? -1 : 1);
  const isFound = others.some(({ introduction }) => introduction.group !== undefined);
  if (first !== undefined && !isFound) await first.client.call("found", []);
  else if (!isFound) member.found();
  while (!member.hasReplica) await Bun.sleep(POLL_MS);
}

/**
 * Throws FAILED_PRECONDITION if a store would have to be founded and another node has to do that, before any member is started
 * for it. Where that is not known yet, the members find out.
 */
export async function admitStore(service: string): Promise<void> {
  if (readStoreRecord(join(dataDirectory(), service)) !== undefined) return;
  await using agent = await connectToAgent();
  const untilMs = performance.now() + HEARD_MS_MAX;
  while (bootstrapNode(await nodes() ?? [])?.isSelf === false) {
    if ((await agent.discover(service)).length > 0) return;
    if (performance.now() > untilMs) return await assertAuthority();
    await Bun.sleep(POLL_MS);
  }
}

/** Sees to it that a service that was just deployed is one store. Gives what its operator should know. */
export async function settleStore(service: string, instances: number): Promise<string[]> {
  const client = await connectService(service);
  try {
    await client.call("found", []);
    return await settledWarnings({
      members: () => client.call("members", []) as Promise<Api.MemberStatus[]>,
      status: () => client.call("status", []) as Promise<Api.StoreStatus>,
    }, instances);
  } finally {
    await client.close();
  }
}

/** The questions that tell whether a store is whole. */
interface SettlingStore {
  members(): Promise<Pick<Api.MemberStatus, "role" | "is_reachable">[]>;
  status(): Promise<Pick<Api.StoreStatus, "warnings">>;
}

/** Waits until a store has `instances` voters that reach each other, or for `SETTLE_MS_MAX`. Gives its warnings. */
export async function settledWarnings(store: SettlingStore, instances: number): Promise<string[]> {
  const untilMs = performance.now() + SETTLE_MS_MAX;
  for (; performance.now() < untilMs; await Bun.sleep(POLL_MS)) {
    // A member that has not joined yet fails. The last question reports a failure that stays.
    const members = await store.members().catch(() => []);
    const isWhole = members.length >= instances && members.some(({ role }) => role === "leader") &&
      members.every(({ role, is_reachable }) => role !== "learner" && is_reachable);
    if (!isWhole) continue;
    // The list is the leader's. Any member tells the status, and it may find the newest one later.
    const { warnings } = await store.status();
    if (!warnings.some((warning) => warning.includes(UNREACHED))) return warnings;
  }
  return (await store.status()).warnings;
}

/** One node decides, so that a cluster has one store. Throws FAILED_PRECONDITION on the others, and while it is not known. */
export async function assertAuthority(): Promise<void> {
  const caller = currentCall()?.caller.node;
  const first = bootstrapNode(await nodes() ?? []);
  const isFirst = first !== undefined && (caller === undefined ? first.isSelf : first.id === caller);
  if (isFirst || (caller === undefined && await isAlone())) return;
  const where = first === undefined
    ? "a node that holds the authority's key"
    : first.state === "alive"
    ? first.name
    : `${first.name}, which does not answer now and may have a store. If it is gone for good, first: ` +
      `cell members remove ${first.name}`;
  throw new CellError("FAILED_PRECONDITION", `founding the cluster's store: deploy it from ${where}`);
}
