import { type Labels, unmetCondition, withBuiltInLabels } from "../../../base/mod.ts";
import type { Author, NodeOffer } from "./fleet_records.ts";
import type { Candidate } from "./placement.ts";
import type { RecordKeeper } from "./record_keeper.ts";

const EVERY_NODE = "*";
const NODE_ID_PATTERN = /^[0-9a-f]{32}$/;

/** A member of the cluster, this node too, as gossip sees it. */
export interface FleetMember {
  readonly id: string;
  readonly name: string;
  /** Alive or suspect. */
  readonly isLive: boolean;
  /** Of one that is not live: since when, by the steady clock. */
  readonly goneSinceMs: number;
  /** When its agent joined the gossip, by its own clock. Holdings from before tell of another life. */
  readonly startedAtMs: number;
}

/** A member together with its offer. */
export interface RosterNode extends FleetMember, Candidate {
  /** Undefined for a node whose binary is too old, or whose record has not come yet. */
  readonly offer: NodeOffer | undefined;
  /** With the built-in ones. */
  readonly labels: Labels;
}

/**
 * All nodes by id. One that has an offer and is unknown to gossip is gone since `startedAtMs`, when this node began. The
 * offers of `downgraded` nodes do not count.
 */
export function rosterOf(
  members: readonly FleetMember[],
  records: RecordKeeper,
  startedAtMs: number,
  downgraded: ReadonlySet<string>,
): Map<string, RosterNode> {
  const known = new Map(members.map((member) => [member.id, member]));
  for (const { writer: id } of records.table.group("node", "")) {
    if (known.has(id)) continue;
    known.set(id, { id, name: records.nameOf(id), isLive: false, goneSinceMs: startedAtMs, startedAtMs: 0 });
  }
  return new Map([...known].map(([id, member]) => {
    const offer = downgraded.has(id) ? undefined : records.table.get("node", "", id)?.body;
    const { region = "", zone = "", capacity = 0, labels = {} } = offer ?? {};
    const all = withBuiltInLabels(labels, { node: member.name, region, zone });
    return [id, { ...member, offer, region, zone, capacity, labels: all }];
  }));
}

/** Whether a node carries out the records of an author. A name that is another node's id makes no manager. */
export function obeys({ id, offer }: RosterNode, author: Author): boolean {
  if (offer === undefined) return false;
  const { managers } = offer;
  return id === author.id || managers.includes(EVERY_NODE) || managers.includes(author.id) ||
    (managers.includes(author.name) && !NODE_ID_PATTERN.test(author.name));
}

/** Whether a node carries out records that these nodes have written and signed. */
export function obeysAll(node: RosterNode, authors: readonly Author[]): boolean {
  return authors.every((author) => obeys(node, author));
}

/** Why a node gets no replica of a service, in words that follow its name; undefined if it fits. */
export function unfitness(node: RosterNode, where: readonly string[], authors: readonly Author[]): string | undefined {
  if (node.offer === undefined) return "runs a cell that is too old for kept services";
  const stranger = authors.find((author) => !obeys(node, author));
  if (stranger !== undefined) return `does not have ${stranger.name} among its managers`;
  if (node.offer.isDrained) return "is drained";
  if (node.capacity === 0) return "has capacity 0";
  const unmet = unmetCondition(where, node.labels);
  return unmet === undefined ? undefined : `does not meet ${unmet}`;
}
