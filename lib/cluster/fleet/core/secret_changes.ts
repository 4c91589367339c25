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
    const isOnTrial = body.phase === "rolling" && body.release === plan.code.id && plan.code.phase !== "done";
    const isPending = isOnTrial || body.phase === "undone";
    const value = isPending && body.release !== release ? body.earlier : body.value;
    if (value === undefined || !isLater(value, latest.get(body.name))) continue;
    latest.set(body.name, { ...value, name: body.name, writer });
  }
  return [...latest.values()];
}

/** Two nodes whose clocks are behind give their changes the same time. A removal wins then. */
function isLater(value: SecretValue, other: SecretValue | undefined): boolean {
  if (other === undefined || value.atMs !== other.atMs) return value.atMs > (other?.atMs ?? -1);
  return (value.settings ?? "") < (other.settings ?? "");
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
    if (secret !== undefined) return secret.setAtMs < atMs || (secret.setAtMs === atMs && settings === undefined);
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

/**
 * Signs the end of a roll-out into the change of a secret that came with it, because the next release replaces the code record.
 * As there, "done" replaces "undone".
 */
export function markOutcome(plan: Plan, self: MemberNode, context: PlanContext): void {
  const { id, phase } = plan.code;
  if (phase !== "done" && phase !== "undone") return;
  for (const record of secretRecordsOf(plan, context)) {
    const { body } = record;
    if (body.release !== id || body.phase === phase || body.phase === "done") continue;
    if (maySignSecrets(self.id, plan.service, context)) context.records.endorse(record, { ...body, phase });
  }
}

/** The records of a service's secrets that count. */
export function secretRecordsOf({ service, code }: Plan, context: PlanContext): Signed<SecretRecord>[] {
  return context.records.table.group("secret", service)
    .filter(({ body, writer }) => body.life === lifeOf(code) && maySignSecrets(writer, service, context));
}

/** A merge passes a value on under another signature. So the code's signer and every node with a replica has to obey its writer. */
function maySignSecrets(id: string, service: string, context: PlanContext): boolean {
  const { records, membership } = context;
  const signer = membership.get(records.table.get("code", service)!.writer);
  const judges = [
    ...replicaNodesOf(service, context).map(({ node }) => node),
    ...signer?.spec === undefined ? [] : [signer],
  ];
  return judges.every((node) => obeys(node, { id, name: records.nameOf(id) }));
}
