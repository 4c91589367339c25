import { type Labels, SPECIES_CONDITION, unmetCondition, unmetText, withBuiltInLabels } from "../../../base/mod.ts";
import type { Author, NodeSpec } from "./record_types.ts";
import type { Candidate } from "./placement.ts";
import type { RecordStore } from "./record_store.ts";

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
  /** When its agent joined the gossip, by its own clock. Its statuses from before that time describe an earlier run. */
  readonly startedAtMs: number;
}

/** A member together with its spec. */
export interface MemberNode extends FleetMember, Candidate {
  /** Undefined for a node whose binary is too old, or whose record has not come yet. */
  readonly spec: NodeSpec | undefined;
  /** With the built-in ones. */
  readonly labels: Labels;
}

/**
 * All nodes by id. One that has a spec and is unknown to gossip is gone since `startedAtMs`, when this node began. The
 * specs of `downgraded` nodes do not count.
 */
export function membershipOf(
  members: readonly FleetMember[],
  records: RecordStore,
  startedAtMs: number,
  downgraded: ReadonlySet<string>,
): Map<string, MemberNode> {
  const known = new Map(members.map((member) => [member.id, member]));
  for (const { writer: id } of records.table.group("node", "")) {
    if (known.has(id)) continue;
    known.set(id, { id, name: records.nameOf(id), isLive: false, goneSinceMs: startedAtMs, startedAtMs: 0 });
  }
  return new Map([...known].map(([id, member]) => {
    const spec = downgraded.has(id) ? undefined : records.table.get("node", "", id)?.body;
    const { region = "", zone = "", capacity = 0, labels = {} } = spec ?? {};
    const all = withBuiltInLabels(labels, { node: member.name, region, zone });
    return [id, { ...member, spec, region, zone, capacity, labels: all }];
  }));
}

/** Whether a node carries out the records of an author. A name that is another node's id makes no manager. */
export function obeys({ id, spec }: MemberNode, author: Author): boolean {
  if (spec === undefined) return false;
  const { managers } = spec;
  return id === author.id || managers.includes(EVERY_NODE) || managers.includes(author.id) ||
    (managers.includes(author.name) && !NODE_ID_PATTERN.test(author.name));
}

/** Whether a node carries out records that these nodes have written and signed. */
export function obeysAll(node: MemberNode, authors: readonly Author[]): boolean {
  return authors.every((author) => obeys(node, author));
}

/** False for a node whose release of Cell knows neither old species nor canaries of kept services. */
export function knowsSpecies({ labels }: MemberNode): boolean {
  return unmetCondition([SPECIES_CONDITION], labels) === undefined;
}

/** Why a node gets no replica of a service, in words that follow its name; undefined if it fits. */
export function unfitness(node: MemberNode, where: readonly string[], authors: readonly Author[]): string | undefined {
  if (node.spec === undefined) return "runs a cell that is too old for kept services";
  const nonManager = authors.find((author) => !obeys(node, author));
  if (nonManager !== undefined) return `does not have ${nonManager.name} among its managers`;
  if (node.spec.isDrained) return "is drained";
  if (node.capacity === 0) return "has capacity 0";
  return unmetText(where, node.labels);
}
