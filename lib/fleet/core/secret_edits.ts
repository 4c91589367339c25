import { notStartedError } from "../../base/mod.ts";
import { canaryOf, observeMsOf } from "./canary.ts";
import type { FleetCore } from "./fleet_core.ts";
import {
  type CodeRecord,
  type Conflict,
  NO_VERSION,
  type SecretRecord,
  type Signed,
  type VersionId,
} from "./record_types.ts";
import {
  lifeOf,
  type ListedName,
  mergerOf,
  missedChanges,
  type SecretChange,
  secretChangesOf,
  secretRecordsOf,
} from "./secret_changes.ts";
import type { ServiceChanges } from "./service_change_commands.ts";

/** The number of hash bytes in the subject of a secret record. */
const SUBJECT_HASH_BYTES = 16;

/**
 * Drafts the signed records that change or merge a service's secrets; they have no effect until published. If another
 * node deploys concurrently, its release wins (`yields` in `RecordStore.draft`), and the secret is merged into that
 * release afterwards.
 */
export class SecretEdits {
  constructor(private readonly core: FleetCore, private readonly changes: ServiceChanges) {}

  /** Returns the latest change of each secret of a service that applies to `release`. */
  latest(service: string, release: VersionId = NO_VERSION): SecretChange[] {
    if (this.core.records.table.group("secret", service).length === 0) return [];
    const plan = this.changes.current(service);
    return plan === undefined || plan.releases.length === 0 ? [] : secretChangesOf(plan, release, this.core.context);
  }

  /** Returns the secret changes that a release lacks. `listed` are the secrets that it has. */
  missed(service: string, release: VersionId, listed: readonly ListedName[]): SecretChange[] {
    return missedChanges(this.latest(service, release), listed);
  }

  /**
   * Reports whether this node is the one that must republish the service's release with the `missed` secret changes.
   */
  isMerger(service: string, missed: readonly SecretChange[]): boolean {
    return mergerOf(this.changes.require(service), missed, this.core.context) === this.core.self.id;
  }

  /** The time of a new change: later than every change of this secret that this node knows, whatever their clocks were. */
  nextAtMs(service: string, name: string, listed: readonly ListedName[], wallMs: number): number {
    const recorded = secretRecordsOf(this.changes.require(service), this.core.context)
      .filter(({ body }) => body.name === name);
    const known = [
      ...recorded.map(({ body }) => body.value.atMs),
      ...listed.filter((secret) => secret.name === name).map(({ setAtMs }) => setAtMs),
    ];
    return Math.max(Math.floor(wallMs), ...known.map((atMs) => atMs + 1));
  }

  /** Throws FAILED_PRECONDITION during a canary: only the canary would get a change of secrets, and would lose it if undone. */
  assertNoCanary(service: string): void {
    const plan = this.changes.current(service);
    const canary = plan && canaryOf(plan);
    if (canary === undefined) return;
    const advice = plan!.size.isStopped ? "End it" : "Wait for its end, or end it";
    throw notStartedError(
      "FAILED_PRECONDITION",
      `changing the secrets of ${service}: release ${canary.release.number} is a canary, so most calls would go on with ` +
        `the old values. ${advice} with cell rollback ${service}`,
    );
  }

  /**
   * Drafts the signed records that set or remove secrets: those of a new release with the encrypted `settings`, and one
   * record for each secret.
   */
  change(
    service: string,
    secrets: readonly { readonly name: string; readonly atMs: number; readonly isRemoved: boolean }[],
    settings: string | undefined,
    observeMs: number,
  ): Signed[] {
    this.assertNoCanary(service);
    const { context, records, self } = this.core;
    const plan = this.changes.require(service);
    const current = plan.releases[0]!;
    const code = this.changes.release(service, { ...current, settings }, observeMs, current.number);
    const recorded = secretRecordsOf(plan, context);
    const drafts = this.#drafts(service, code);
    for (const { name, atMs, isRemoved } of secrets) {
      const hash = context.sha256(`${service}/${name}/${self.id}`).subarray(0, SUBJECT_HASH_BYTES);
      const subject = `secret-${hash.toHex()}`;
      const before = recorded.find((record) => record.subject === subject)?.body;
      const hasFailed = before?.phase === "undone" || (before?.release === plan.code.id && current.id !== plan.code.id);
      const secret: SecretRecord = {
        kind: "secret",
        release: code.id,
        phase: "rolling",
        service,
        life: lifeOf(code),
        name,
        value: { atMs, settings: isRemoved ? undefined : settings, mayAdd: true },
        earlier: hasFailed ? before!.earlier : before?.value,
      };
      drafts.push(records.draft(subject, secret));
    }
    return drafts;
  }

  /**
   * Drafts the records of the current release with merged `settings`. A release on trial stays on trial. Any other
   * release goes to all nodes at once, because it has no fallback: the previous release has the old secrets.
   */
  merge(service: string, settings: string | undefined): Signed[] {
    const { records } = this.core;
    const plan = this.changes.require(service);
    const current = plan.releases[0]!;
    const code = this.core.report(plan).service.isRollingOut
      ? this.changes.release(service, { ...current, settings }, observeMsOf(plan), current.number)
      : this.changes.rollback(service, current, settings);
    // Point the record of a conflict between concurrent deploys at the new code record, so that the deploy that lost
    // the conflict is still reported.
    const conflict: Conflict | undefined = records.table.get("code-conflict", service)?.body;
    const carried = conflict?.winner === plan.code.id ? [records.draft(service, { ...conflict, winner: code.id })] : [];
    return [...this.#drafts(service, code), ...carried];
  }

  #drafts(service: string, code: CodeRecord): Signed[] {
    const { changes, core: { records } } = this;
    return changes.publish(service, changes.require(service).size, code)
      .map((body) => records.draft(service, body, 0, true));
  }
}
