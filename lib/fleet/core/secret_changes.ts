/**
 * Secrets are merged independently of code. A release lists its secrets, but if both sides of a partition write a
 * release, only one survives. So each change of a secret also has its own record. A release that lacks such a change is
 * *outdated*: no node starts it, and one node republishes it with the change.
 */
import { type MemberNode, obeys } from "./fleet_membership.ts";
import { replicaNodesOf, substituteOf } from "./record_endorser.ts";
import type { CodeRecord, SecretRecord, SecretValue, Signed, VersionId } from "./record_types.ts";
import { authorsOf, type Plan, type PlanContext } from "./service_plan.ts";

/** The name of a secret in a release, and when it was set. */
export interface ListedName {
  readonly name: string;
  readonly setAtMs: number;
}

/** The latest change of one secret. */
export interface SecretChange extends SecretValue {
  readonly name: string;
  /** The id of the node on which the secret was changed. */
  readonly writer: string;
}

/**
 * Returns a number that distinguishes a service from a removed service of the same name. Each release increments both
 * `generation` and `lastNumber`, while `cell rm` increments only `generation`.
 */
export function lifeOf({ generation, lastNumber }: CodeRecord): number {
  return Math.max(generation - lastNumber, 0);
}

/**
 * Returns the latest change of each secret that applies to `release`. A change on trial applies only to its own
 * release, and an undone change applies to none.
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

/**
 * Reports whether `value` supersedes `other`. Nodes with slow clocks can assign equal times, in which case a removal
 * wins.
 */
function isLater(value: SecretValue, other: SecretValue | undefined): boolean {
  if (other === undefined || value.atMs !== other.atMs) return value.atMs > (other?.atMs ?? -1);
  return (value.settings ?? "") < (other.settings ?? "");
}

/** Returns the `changes` that a release with the `listed` secrets lacks. */
export function missedChanges(changes: readonly SecretChange[], listed: readonly ListedName[]): SecretChange[] {
  return changes.filter(({ name, atMs, settings, mayAdd }) => {
    const secret = listed.find((one) => one.name === name);
    if (secret !== undefined) return secret.setAtMs < atMs || (secret.setAtMs === atMs && settings === undefined);
    return settings !== undefined && mayAdd;
  });
}

/** Returns the id of the node that must republish a release with the secret changes that it lacks. */
export function mergerOf(plan: Plan, [change]: readonly SecretChange[], context: PlanContext): string | undefined {
  const authors = authorsOf(context.records.table.get("code", plan.service)!, context.records);
  return substituteOf(authors, plan, context.membership) ?? change?.writer;
}

/**
 * Copies a roll-out's result into the secret records of that release, because the next release will replace the code
 * record. As in code records, "done" overrides "undone".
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

/** Returns a service's secret records that have an authorized writer and were written since its last `cell rm`. */
export function secretRecordsOf({ service, code }: Plan, context: PlanContext): Signed<SecretRecord>[] {
  return context.records.table.group("secret", service)
    .filter(({ body, writer }) => body.life === lifeOf(code) && maySignSecrets(writer, service, context));
}

/**
 * Reports whether node `id` is a manager of the code's signer and of every replica node. This is required because a
 * merge republishes its secrets under another node's signature.
 */
function maySignSecrets(id: string, service: string, context: PlanContext): boolean {
  const { records, membership } = context;
  const signer = membership.get(records.table.get("code", service)!.writer);
  const judges = [
    ...replicaNodesOf(service, context).map(({ node }) => node),
    ...signer?.spec === undefined ? [] : [signer],
  ];
  return judges.every((node) => obeys(node, { id, name: records.nameOf(id) }));
}
