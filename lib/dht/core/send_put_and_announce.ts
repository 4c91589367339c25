import { ipOf, withPort } from "./compact_address.ts";
import { type Item, itemFields } from "./dht_item.ts";
import { K } from "./dht_options.ts";
import type { OwnNode } from "./own_node.ts";
import { compareDistance } from "./xor_distance.ts";
import type { ItemResult } from "./item_and_peer_search.ts";
import type { LookupResult, Responder } from "./iterative_lookup.ts";
import { type Fields, stringAt } from "./krpc.ts";

/** The result of a put or an announcement. Nodes that did not answer are not counted. */
export interface WriteResult {
  /** The number of nodes that now store the entry, including this node. */
  readonly copies: number;
  /** The codes of the nodes that have refused. */
  readonly refusals: readonly number[];
}

type OnWritten = (written: WriteResult) => void;

/**
 * Puts an item on the nodes that a "write" search has found. `cas` is the sequence number that they must currently
 * have.
 */
export function putItem(
  node: OwnNode,
  found: ItemResult,
  { item, cas }: { readonly item: Item; readonly cas?: number | bigint | undefined },
  nowMs: number,
  onDone: OnWritten,
): void {
  const { others, isStoringNode } = storingNodesOf(node, found);
  const refusal = isStoringNode ? node.items.put(found.target, item, cas, nowMs) : undefined;
  const own = {
    copies: isStoringNode && refusal === undefined ? 1 : 0,
    refusals: refusal === undefined ? [] : [refusal],
  };
  const salt = item.key === undefined || item.salt === "" ? undefined : item.salt;
  // Some nodes answer 302 (sequence number too low) to a put of the item that they already store, without renewing it.
  // Count those as copies.
  const isHeld = ({ address }: Responder, code: number): boolean =>
    code === 302 && found.storingNodes.has(address) && found.item?.key !== undefined && item.key !== undefined &&
    found.item.signature === item.signature;
  node.advanceTo(nowMs);
  write(node, others, { method: "put", args: { ...itemFields(item), salt, cas }, isHeld }, own, onDone);
}

/** Announces this machine at the nodes that a search for peers has found. Port 0 stands for the node's own. */
export function announcePeer(node: OwnNode, found: LookupResult, port: number, nowMs: number, onDone: OnWritten): void {
  const { others, isStoringNode } = storingNodesOf(node, found);
  const peer = isStoringNode && node.address !== undefined
    ? port === 0 ? node.address : withPort(ipOf(node.address), port)
    : "";
  const own = { copies: peer !== "" && node.peers.announce(found.target, peer, peer, nowMs) ? 1 : 0, refusals: [] };
  // Always send a real port, because some nodes ignore `implied_port`.
  const args = { info_hash: found.target, port: port || node.port, implied_port: port === 0 ? 1 : undefined };
  node.advanceTo(nowMs);
  write(node, others, { method: "announce_peer", args, isHeld: () => false }, own, onDone);
}

/** Returns the nodes that should store a target. This node replaces the farthest of them if it is nearer. */
export function storingNodesOf(
  node: OwnNode,
  { target, closest }: LookupResult,
): { others: Responder[]; isStoringNode: boolean } {
  const isFull = closest.length >= K;
  const isStoringNode = !node.isReadOnly && (!isFull || compareDistance(target, node.id, closest.at(-1)!.id) < 0);
  return { others: closest.slice(0, isStoringNode && isFull ? -1 : undefined), isStoringNode };
}

interface Write {
  readonly method: string;
  readonly args: Fields;
  isHeld(responder: Responder, code: number): boolean;
}

/** Sends a write to the nodes `to`. Waits for slow nodes only while no node has answered. */
function write(node: OwnNode, to: readonly Responder[], what: Write, own: WriteResult, onDone: OnWritten): void {
  const result = { copies: own.copies, refusals: [...own.refusals] };
  const open = new Set(to);
  const prompt = new Set(to);
  let hasAnswer = false;
  let isDone = false;
  const settle = (): void => {
    if (isDone || prompt.size > 0 || (!hasAnswer && open.size > 0)) return;
    isDone = true;
    onDone({ copies: result.copies, refusals: [...result.refusals] });
  };
  for (const responder of to) {
    const token = stringAt(responder.values, "token");
    const end = (): void => void (open.delete(responder) && prompt.delete(responder));
    const isSent = token !== undefined && node.ask(responder.address, what.method, { ...what.args, token }, {
      onSlow() {
        prompt.delete(responder);
        settle();
      },
      onLate() {
        open.delete(responder);
        settle();
      },
      onEnd(answer) {
        hasAnswer ||= answer !== undefined;
        if (answer?.kind === "refusal" && !what.isHeld(responder, answer.code)) result.refusals.push(answer.code);
        else if (answer !== undefined) result.copies++;
        end();
        settle();
      },
    });
    if (!isSent) end();
  }
  settle();
}
