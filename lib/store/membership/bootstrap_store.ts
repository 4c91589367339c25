import { CellError, COMMAND_SERVICE, holdsWithin, MS } from "../../base/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { isAlone, nodeId, nodes } from "../identity/mod.ts";
import { callerName, type StoreMember } from "../member/mod.ts";
import { bootstrapNode } from "./choose_bootstrap_node.ts";

/** The environment variable that marks members which Cell deployed automatically for `[cell.data]`. */
export const AUTOMATIC = "CONSENSUS_AUTOMATIC";

/** How often a member checks whether the store is there. */
const POLL_MS = 100 * MS;

/**
 * Founds the cluster's store if there is none. Whichever waiting member receives the call, the same member founds the
 * store, unless the receiver has a backup. Throws FAILED_PRECONDITION unless the call comes from the one node that may
 * found a store (`bootstrapNode`). With `isAutomatic`, a member on that node accepts a command from any node, because a
 * node that may manage it has deployed the member for this purpose.
 */
export async function bootstrapStore(member: StoreMember, isAutomatic: boolean): Promise<void> {
  const isDelegated = isAutomatic && callerName() === COMMAND_SERVICE && bootstrapNode(await nodes() ?? [])?.isSelf;
  if (callerName() !== member.service && !isDelegated) await assertAuthority();
  await member.links.refresh();
  if (member.hasReplica) return;
  const own = await nodeId() ?? "";
  const nameOf = (endpoint: string) => endpoint.includes("/") ? endpoint : `${own}/${endpoint}`;
  const others = member.links.all();
  const before = others.filter(({ endpoint }) => nameOf(endpoint) < nameOf(member.instance));
  const [first] = before.sort((a, b) => nameOf(a.endpoint) < nameOf(b.endpoint) ? -1 : 1);
  const isFound = others.some(({ introduction }) => introduction.group !== undefined);
  if (first !== undefined && !isFound && !member.hasBackup) await first.client.call("found", []);
  else if (!isFound) member.found();
  // Do not wait: a member with a backup opens no replica while the others have no leader.
  if (isFound && member.hasBackup) return;
  await holdsWithin(Infinity, () => member.hasReplica, { intervalMs: POLL_MS });
}

/**
 * Throws FAILED_PRECONDITION unless the call comes from the bootstrap node or this machine is standalone. It also
 * throws while the bootstrap node is unknown. Only one node may found a store, so that a cluster gets only one.
 */
export async function assertAuthority(): Promise<void> {
  const caller = currentCall()?.caller.node;
  const first = bootstrapNode(await nodes() ?? []);
  const isFirst = first !== undefined && (caller === undefined ? first.isSelf : first.id === caller);
  if (isFirst || (caller === undefined && await isAlone())) return;
  const where = first === undefined
    ? "an authority"
    : first.state === "alive"
    ? first.name
    : `${first.name}, which does not answer now and may have a store. If it is gone for good: ` +
      `cell consensus recover, or for an empty store first: cell members remove ${first.name}`;
  throw new CellError("FAILED_PRECONDITION", `founding the cluster's store: deploy it from ${where}`);
}
