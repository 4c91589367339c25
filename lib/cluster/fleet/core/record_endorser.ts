/**
 * Signing the records of commands anew. A node obeys a record only if it obeys both its author and its signer, so another
 * signature never makes a node run more than the author's would. A deputy signs where the author cannot, and the author takes
 * its record back when it returns.
 */
import { hasOldSpecies, withOldSpeciesOf } from "./old_species.ts";
import type { Author, CodeRecord, NodeStatus, RecordBody, Signed } from "./record_types.ts";
import { knowsSpecies, type MemberNode, obeys, obeysAll } from "./fleet_membership.ts";
import { RELEASES_KEPT } from "./record_body_codec.ts";
import { authorsOf, type Plan, type PlanContext } from "./service_plan.ts";
import { hasAuthor, isSameBody, keyOf } from "./signed_record.ts";
import { passedSize, undoneSize } from "./size_trial.ts";

const KINDS = ["size", "code"] as const;

/** A node that has a service, by its last status. It may be off or cut off. */
export interface ReplicaNode {
  readonly node: MemberNode;
  readonly status: NodeStatus;
}

/** This node's part as author and as deputy. */
export class RecordEndorser {
  /** Records that this node has signed and another node has replaced, by key, until `reclaim` has looked at them. */
  readonly #displaced = new Map<string, Signed>();
  /** By service: a code record whose outcome an earlier release of Cell has signed without its old species. */
  readonly #stripped = new Map<string, CodeRecord>();

  constructor(private readonly self: string) {}

  /** Hears of every record that replaces another. */
  onReplaced(replaced: Signed, { body, subject, writer }: Signed): void {
    const { kind } = body;
    if (!hasAuthor(kind)) return;
    if (body.kind === "code" && replaced.body.kind === "code") {
      const isStripped = body.id === replaced.body.id && hasOldSpecies(replaced.body) && !hasOldSpecies(body);
      if (isStripped) this.#stripped.set(subject, replaced.body);
      else this.#stripped.delete(subject);
    }
    if (writer === this.self) this.#displaced.delete(keyOf(kind, subject, writer));
    else if (replaced.writer === this.self) this.#displaced.set(keyOf(kind, subject, writer), replaced);
  }

  /**
   * Signs a deputy's outcome of this node's release, for the nodes that obey the author only. Writes a record again if a node
   * has replaced it that its replica nodes do not obey: that node may have been cut off, and have known no replica node.
   */
  reclaim(service: string, context: PlanContext): void {
    const { records } = context;
    for (const kind of KINDS) {
      const key = keyOf(kind, service, this.self);
      const [own, other] = [this.#displaced.get(key), records.table.get(kind, service)];
      this.#displaced.delete(key);
      if (own === undefined || other === undefined || own.author?.id !== this.self) continue;
      if (other.author?.id === this.self && isOutcomeOf(own.body, other.body)) records.endorse(other);
      // A signature alone does not win against the highest count of endorsements.
      if (records.table.get(kind, service) === other && isUsurped(own, other, context)) {
        records.write(service, own.body);
      }
    }
  }

  /** Signs the end of a roll-out, and the records of a removed signer, if that falls to this node. */
  endorse(plan: Plan, rolloutResult: CodeRecord | undefined, { records, membership }: PlanContext): void {
    for (const kind of KINDS) {
      const [record, body] = [records.table.get(kind, plan.service)!, kind === "code" ? rolloutResult : undefined];
      if (body === undefined && records.writers.get(record.writer)?.isVouched) continue;
      if (deputyOf(authorsOf(record, records), plan, membership) === this.self) records.endorse(record, body);
    }
  }

  /** Puts back the old species that a deputy of an earlier release has left out. */
  restoreOldSpecies(plan: Plan, { records, membership }: PlanContext): void {
    const replaced = this.#stripped.get(plan.service);
    if (replaced === undefined) return;
    const record = records.table.get("code", plan.service)!;
    const restored = withOldSpeciesOf(replaced, record.body);
    if (!hasOldSpecies(restored)) return void this.#stripped.delete(plan.service);
    if (deputyOf(authorsOf(record, records), plan, membership, knowsSpecies) === this.self) {
      records.endorse(record, restored);
    }
  }

  /**
   * Signs the size that a trial has led to, for nodes of an earlier release. A size can arrive before its release, so only its
   * author takes a release that the code record does not name for one that is gone.
   */
  endorseSize(plan: Plan, { records, membership }: PlanContext): void {
    const { service, code, size, failure } = plan;
    const record = records.table.get("size", service)!;
    const release = record.body.trial?.release;
    if (release === undefined || size.trial !== undefined || failure !== undefined) return;
    if (record.author!.id !== this.self && ![code, ...code.releases].some(({ id }) => id === release)) return;
    if (deputyOf(authorsOf(record, records), plan, membership, isCurrent) === this.self) records.endorse(record, size);
  }

  /** Makes nodes of an earlier release wait for a service's files. It is the same version, so no user's change loses to it. */
  endorseWait(plan: Plan, { records, membership }: PlanContext): void {
    const record = records.table.get("size", plan.service)!;
    if (record.body.isNeverOnWire) return;
    const deputy = deputyOf(authorsOf(record, records), plan, membership, isCurrent);
    if (deputy === this.self) records.endorse(record, { ...record.body, isNeverOnWire: true });
  }
}

/** The nodes that have a service and take part in the fleet. */
export function replicaNodesOf(service: string, { records, membership }: PlanContext): ReplicaNode[] {
  return records.table.group("holding", service).flatMap(({ writer, body: status }) => {
    const node = membership.get(writer);
    return status.isHeld && node?.spec !== undefined ? [{ node, status }] : [];
  });
}

/**
 * The node that signs a record anew: its signer while that lives. Else it is a live node that obeys the record and is obeyed by
 * all other nodes that do. Nodes that have the service come first, since a node that is new may lack the record.
 * Only a node that `isAble` counts. Undefined where there is none.
 */
export function deputyOf(
  authors: readonly Author[],
  { reports }: Plan,
  membership: PlanContext["membership"],
  isAble: (node: MemberNode) => boolean = () => true,
): string | undefined {
  const signer = authors[0]!.id;
  if (membership.get(signer)?.isLive && isAble(membership.get(signer)!)) return signer;
  const followers = [...membership.values()].filter((node) =>
    (node.id !== signer || node.isLive) && obeysAll(node, authors)
  );
  const rankOf = ({ id }: MemberNode): number => Number(reports.get(id)?.status.isHeld !== true);
  const live = followers.filter((node) => node.isLive && isAble(node))
    .sort((one, other) => rankOf(one) - rankOf(other) || (one.id < other.id ? -1 : 1));
  return live.find((deputy) => followers.every((node) => obeys(node, deputy)))?.id;
}

/** False for a node of an earlier release. */
function isCurrent({ spec }: MemberNode): boolean {
  return spec?.guardsData === true;
}

/** Whether `other` says nothing but `own` does, and how its roll-out ended. */
function isOutcomeOf(own: RecordBody, other: RecordBody): boolean {
  if (own.kind === "size" && other.kind === "size" && own.trial !== undefined) {
    const outcomes = [own, passedSize(own), undoneSize(own, other.moves.map(({ node }) => node))];
    return outcomes.some((outcome) => isSameBody(outcome, other));
  }
  if (own.kind !== "code" || other.kind !== "code" || own.phase !== "rolling") return isSameBody(own, other);
  const { phase, failure } = other;
  const releases = phase === "undone" ? own.releases.slice(1) : own.releases.slice(0, RELEASES_KEPT);
  return (phase === "done" || phase === "undone") && isSameBody({ ...own, phase, releases, failure }, other);
}

/**
 * Whether a replica node stands still at `own` because it does not obey `other`. The later record stays if each of the two has
 * replica nodes that refuse the other one: else their authors would take turns without end.
 */
function isUsurped(own: Signed, other: Signed, context: PlanContext): boolean {
  const [ours, theirs] = [authorsOf(own, context.records), authorsOf(other, context.records)];
  const { body } = own;
  const isAtOwn = ({ release, size }: NodeStatus): boolean =>
    body.kind === "code" ? body.releases.some(({ id }) => id === release) : body.kind === "size" && body.id === size;
  const replicaNodes = replicaNodesOf(own.subject, context);
  return replicaNodes.some(({ node, status }) => isAtOwn(status) && obeysAll(node, ours) && !obeysAll(node, theirs)) &&
    !replicaNodes.some(({ node }) => obeysAll(node, theirs) && !obeysAll(node, ours));
}
