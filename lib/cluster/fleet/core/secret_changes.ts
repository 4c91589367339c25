/**
 * Secrets merge apart from code. A release names its secrets, and of two releases from the sides of a partition only one
 * survives. So each change of a secret also has a record of its own. A release that lacks such a change is *outdated*: no node
 * starts it, and one node writes it again with the change.
 */
import { type MemberNode, obeys } from "./fleet_membership.ts";
import { deputyOf, replicaNodesOf } from "./record_endorser.ts";
import type { CodeRecord, SecretRecord, SecretValue, Signed, VersionId } from "./record_types.ts";
import { authorsOf, type Plan, type PlanContext } from "./service_plan.ts";

/** A secret as a release has it. */
export interface ListedName {
  readonly name: string;
  readonly setAtMs: number;
}

/** The latest change of one secret. */
export interface SecretChange extends SecretValue {
  readonly name: string;
  /** The id of the node where it was made. */
  readonly writer: string;
}

/** Tells a service from an earlier one of the same name: each release raises both numbers, and `cell rm` only the first. */
export function lifeOf({ generation, lastNumber }: CodeRecord): number {
  return Math.max(generation - lastNumber, 0);
}

/**
 * The latest change of each secret, as far as it binds the release with this id. A change that is on trial binds only its own
 * release, and one that was undone binds none.
 */
export function secretChangesOf(plan: Plan, release: VersionId, context: PlanContext): SecretChange[] {
  const latest = new Map<string, SecretChange>();
  for (const { body, writer } of secretRecordsOf(plan, context)) {
    const isPending = body.isUndone || (body.release === plan.code.id && plan.code.phase !== "done");
    const value = isPending && body.release !== release ? body.earlier : body.value;
    if (value === undefined || value.atMs <= (latest.get(body.name)?.atMs ?? -1)) continue;
    latest.set(body.name, { ...value, name: body.name, writer });
  }
  return [...latest.values()];
}

/**
 * The changes that a release with these secrets lacks. An earlier release of Cell removes a secret without a record. Beside
 * such a node a secret that is absent may have been removed, so it is not added.
 */
export function missedChanges(
  changes: readonly SecretChange[],
  listed: readonly ListedName[],
  { membership }: PlanContext,
): SecretChange[] {
  return changes.filter(({ name, atMs, settings, mayAdd }) => {
    const secret = listed.find((one) => one.name === name);
    if (secret !== undefined) return secret.setAtMs < atMs;
    return settings !== undefined && mayAdd && !hasEarlierRelease(membership);
  });
}

/** Whether a member runs a release of Cell that keeps services, but neither waits for files nor merges secrets. */
export function hasEarlierRelease(membership: PlanContext["membership"]): boolean {
  return membership.values().some(({ spec }) => spec?.guardsData === false);
}

/** The id of the node that writes an outdated release again. */
export function mergerOf(plan: Plan, [change]: readonly SecretChange[], context: PlanContext): string | undefined {
  const authors = authorsOf(context.records.table.get("code", plan.service)!, context.records);
  return deputyOf(authors, plan, context.membership, ({ spec }) => spec?.guardsData === true) ?? change?.writer;
}

/** Marks the change of a secret as undone if its release was. The mark outlives the code record that says so. */
export function markUndoneChanges(plan: Plan, context: PlanContext): void {
  if (plan.code.phase !== "undone") return;
  for (const record of secretRecordsOf(plan, context)) {
    const { body } = record;
    if (body.release === plan.code.id && !body.isUndone) context.records.endorse(record, { ...body, isUndone: true });
  }
}

/**
 * The records of a service's secrets that count. A merge passes a value on under another signature, so the signer of the code
 * and every node with a replica has to obey the record's writer.
 */
export function secretRecordsOf({ service, code }: Plan, context: PlanContext): Signed<SecretRecord>[] {
  const { records, membership } = context;
  const all = records.table.group("secret", service).filter(({ body }) => body.life === lifeOf(code));
  if (all.length === 0) return all;
  const signer = membership.get(records.table.get("code", service)!.writer);
  const judges: MemberNode[] = replicaNodesOf(service, context).map(({ node }) => node);
  if (signer?.spec !== undefined) judges.push(signer);
  return all.filter(({ writer: id }) => judges.every((node) => obeys(node, { id, name: records.nameOf(id) })));
}
