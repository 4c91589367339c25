import { ID_LABEL, isPin, type Labels, unmetText, withBuiltInLabels } from "../../base/mod.ts";
import type { Author, NodeSpec, Sizing } from "./record_types.ts";
import type { Candidate } from "./placement.ts";
import type { RecordStore } from "./record_store.ts";

const EVERY_NODE = "*";
const NODE_ID_PATTERN = /^[0-9a-f]{32}$/;

/** A cluster member, possibly this node, as gossip sees it. */
export interface FleetMember {
  readonly id: string;
  readonly name: string;
  /** Whether gossip lists the member as alive or suspect. */
  readonly isLive: boolean;
  /** Whether the member has missed a probe, and has not answered since. @default false */
  readonly isSuspect?: boolean;
  /** When the member stopped being live, by the monotonic clock. Meaningful only if `isLive` is false. */
  readonly goneSinceMs: number;
  /** When its agent joined the gossip, by its own clock. Its statuses from before that time describe an earlier run. */
  readonly startedAtMs: number;
  /** The round trip from this node to the member, if the path is slow (see `isSlowPath`). */
  readonly slowRttMs?: number | undefined;
  /** Whether the member is new here, and may still turn out to be far. @default false */
  readonly isUnmeasured?: boolean | undefined;
}

/** A member together with its spec. It lacks `isSuspect`, because a suspicion alone does not renew the membership. */
export interface MemberNode extends Omit<FleetMember, "isSuspect">, Candidate {
  /** The node's published spec. Undefined until its record has arrived. */
  readonly spec: NodeSpec | undefined;
  /** The node's labels, including the built-in labels. */
  readonly labels: Labels;
}

/**
 * Returns all nodes by id. A node that has a spec but is unknown to gossip counts as gone since `startedAtMs`, this
 * node's start time.
 */
export function membershipOf(
  members: readonly FleetMember[],
  records: RecordStore,
  startedAtMs: number,
): Map<string, MemberNode> {
  const known = new Map(members.map((member) => [member.id, member]));
  for (const { writer: id } of records.table.group("node", "")) {
    if (known.has(id)) continue;
    known.set(id, { id, name: records.nameOf(id), isLive: false, goneSinceMs: startedAtMs, startedAtMs: 0 });
  }
  return new Map([...known].map(([id, member]) => {
    const spec = records.table.get("node", "", id)?.body;
    const { region = "", zone = "", capacity = 0, labels = {} } = spec ?? {};
    const all = withBuiltInLabels({ ...labels, [ID_LABEL]: id }, { node: member.name, region, zone });
    return [id, { ...member, spec, region, zone, capacity, labels: all }];
  }));
}

/**
 * Reports whether a node applies the records of `author`, who must be the node itself or one of its managers. An author
 * name that looks like a node id never matches.
 */
export function obeys({ id, spec }: MemberNode, author: Author): boolean {
  if (spec === undefined) return false;
  const { managers } = spec;
  return id === author.id || managers.includes(EVERY_NODE) || managers.includes(author.id) ||
    (managers.includes(author.name) && !NODE_ID_PATTERN.test(author.name));
}

/** Whether `node` accepts all of `authors` as managers, and so applies their records. */
export function obeysAll(node: MemberNode, authors: readonly Author[]): boolean {
  return authors.every((author) => obeys(node, author));
}

/**
 * Returns why a node cannot run a service, as a phrase to follow the node's name ("is drained"); undefined if it can.
 */
export function unfitness(node: MemberNode, where: readonly string[], authors: readonly Author[]): string | undefined {
  if (node.spec === undefined) return "has not described itself yet";
  const nonManager = authors.find((author) => !obeys(node, author));
  if (nonManager !== undefined) return `does not have ${nonManager.name} among its managers`;
  // A drain and the capacity steer the cluster's choice, and a pinned service leaves it none.
  if (where.some(isPin)) return unmetText(where, node.labels);
  if (node.spec.isDrained) return "is drained";
  if (node.capacity === 0) return "has capacity 0";
  return unmetText(where, node.labels);
}

/** Whether a node can run a service under its present records. An unknown node cannot. */
export function fits(node: MemberNode | undefined, service: { size: Sizing; authors: readonly Author[] }): boolean {
  return node !== undefined && unfitness(node, service.size.where, service.authors) === undefined;
}

/** Whether `writer` obeys these authors, and every node that obeys them also obeys `writer`. */
export function mayWriteFor(
  writer: MemberNode,
  authors: readonly Author[],
  membership: ReadonlyMap<string, MemberNode>,
): boolean {
  return obeysAll(writer, authors) &&
    membership.values().every((node) => !obeysAll(node, authors) || obeys(node, writer));
}
