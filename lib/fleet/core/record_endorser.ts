/**
 * Re-signs (endorses) the records of a service's releases (`CodeRecord`) and settings (`SizeRecord`). A node applies a
 * record only if it accepts both the author and the signer as managers, so re-signing grants no extra rights. Another
 * node, the substitute, signs when the author cannot, and the author signs its record again when it returns.
 */
import type { Author, CodeRecord, NodeStatus, RecordBody, Signed } from "./record_types.ts";
import { type MemberNode, obeys, obeysAll } from "./fleet_membership.ts";
import { RELEASES_KEPT } from "./record_body_codec.ts";
import { authorsOf, type Plan, type PlanContext, type Report } from "./service_plan.ts";
import { hasAuthor, isSameBody, keyOf } from "./signed_record.ts";
import { passedSize, undoneSize } from "./size_trial.ts";

const KINDS = ["size", "code"] as const;

/** A node that has a service according to its last status. The node may be down or partitioned. */
type ReplicaNode = Pick<Report, "node" | "status">;

/** Re-signs records on this node, either as their author or as the substitute of an absent author. */
export class RecordEndorser {
  /** Records that this node has signed and another node has replaced, by key, until `reclaim` has looked at them. */
  readonly #displaced = new Map<string, Signed>();

  constructor(private readonly self: string) {}

  /** Must be called whenever a record replaces another record. */
  onReplaced(replaced: Signed, { body, subject, writer }: Signed): void {
    const { kind } = body;
    if (!hasAuthor(kind)) return;
    if (writer === this.self) this.#displaced.delete(keyOf(kind, subject, writer));
    else if (replaced.writer === this.self) this.#displaced.set(keyOf(kind, subject, writer), replaced);
  }

  /**
   * Takes back this node's records that another node has replaced. If the other node signed the result of this node's
   * roll-out, re-signs that result for the nodes that accept only this node as a manager. If the nodes that run the
   * service do not accept the other writer, as can happen after a partition, writes this node's record again.
   */
  reclaim(service: string, context: PlanContext): void {
    const { records } = context;
    for (const kind of KINDS) {
      const key = keyOf(kind, service, this.self);
      const own = this.#displaced.get(key);
      const other = records.table.get(kind, service);
      this.#displaced.delete(key);
      if (own === undefined || other === undefined || own.author?.id !== this.self) continue;
      if (other.author?.id === this.self && isOutcomeOf(own.body, other.body)) records.endorse(other);
      // If the other node's record is still in effect and the service's nodes refuse it, write this node's record anew.
      // Re-signing cannot replace a record that already has the maximum endorsement count.
      if (records.table.get(kind, service) === other && isUsurped(own, other, context)) {
        records.write(service, own.body);
      }
    }
  }

  /**
   * Signs the result of a roll-out, and re-signs records whose signer was removed from the cluster or had an expired certificate, if `substituteOf`
   * chooses this node.
   */
  endorse(plan: Plan, rolloutResult: CodeRecord | undefined, { records, membership }: PlanContext): void {
    for (const kind of KINDS) {
      const record = records.table.get(kind, plan.service)!;
      const body = kind === "code" ? rolloutResult : undefined;
      // A node whose own certificate has expired would sign the same record again and again.
      const needsSigner = !records.isCertified(record) && records.isCertified({ ...record, writer: this.self });
      if (body === undefined && !needsSigner) continue;
      if (substituteOf(authorsOf(record, records), plan, membership) === this.self) records.endorse(record, body);
    }
  }

  /**
   * Signs the settings that apply after a release has passed or failed, so that they outlast that release in the
   * history. A `SizeRecord` can arrive before its release, so only its author may conclude that a release missing from the
   * code record is gone.
   */
  endorseSize(plan: Plan, { records, membership }: PlanContext): void {
    const { service, code, size, failure } = plan;
    const record = records.table.get("size", service)!;
    const release = record.body.trial?.release;
    if (release === undefined || size.trial !== undefined || failure !== undefined) return;
    if (record.author!.id !== this.self && ![code, ...code.releases].some(({ id }) => id === release)) return;
    if (substituteOf(authorsOf(record, records), plan, membership) === this.self) records.endorse(record, size);
  }
}

/**
 * Returns the members that report having `service` deployed, with their status. Omits members whose node spec is
 * unknown.
 */
export function replicaNodesOf(service: string, { records, membership }: PlanContext): ReplicaNode[] {
  return records.table.group("holding", service).flatMap(({ writer, body: status }) => {
    const node = membership.get(writer);
    return status.isHeld && node?.spec !== undefined ? [{ node, status }] : [];
  });
}

/**
 * Returns the node responsible for re-signing a record, or undefined if there is none. That is the record's signer
 * while it is alive. Otherwise it is a live node that accepts the record and is a manager of all other nodes that
 * accept it. Nodes that have the service are preferred, since a new node may lack the record.
 */
export function substituteOf(
  authors: readonly Author[],
  { reports }: Plan,
  membership: PlanContext["membership"],
): string | undefined {
  const signer = authors[0]!.id;
  if (membership.get(signer)?.isLive) return signer;
  const followers = [...membership.values()].filter((node) =>
    (node.id !== signer || node.isLive) && obeysAll(node, authors)
  );
  const rankOf = ({ id }: MemberNode): number => Number(reports.get(id)?.status.isHeld !== true);
  const live = followers.filter((node) => node.isLive)
    .sort((one, other) => rankOf(one) - rankOf(other) || (one.id < other.id ? -1 : 1));
  return live.find((substitute) => followers.every((node) => obeys(node, substitute)))?.id;
}

/** Reports whether `other` equals `own` except for the result of its roll-out. */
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
 * Reports whether a node that runs the service is stuck at record `own`, because the writers of its replacement,
 * `other`, are not its managers. False if other nodes likewise refuse `own`, since the two authors would overwrite each
 * other forever.
 */
function isUsurped(own: Signed, other: Signed, context: PlanContext): boolean {
  const ours = authorsOf(own, context.records);
  const theirs = authorsOf(other, context.records);
  const { body } = own;
  const isAtOwn = ({ release, size }: NodeStatus): boolean =>
    body.kind === "code" ? body.releases.some(({ id }) => id === release) : body.kind === "size" && body.id === size;
  const replicaNodes = replicaNodesOf(own.subject, context);
  return replicaNodes.some(({ node, status }) => isAtOwn(status) && obeysAll(node, ours) && !obeysAll(node, theirs)) &&
    !replicaNodes.some(({ node }) => obeysAll(node, theirs) && !obeysAll(node, ours));
}
