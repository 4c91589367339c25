/**
 * Makes a service's settings agree with its release about `[cell.data]`. The code record and the size record merge
 * separately, so after a partition each may be from another side. No worker runs on such a pair.
 *
 * Only the package says what a release needs, so any node that has the package repairs the settings. It writes an
 * ordinary size record, which loses to any concurrent command.
 *
 * A release on trial never ends the copies this way, and is undone instead: it may be from a Cell that ignores
 * `[cell.data]`.
 *
 * An interrupted owner makes such a pair on purpose; see owner_recovery.ts.
 */
import {
  COPIES_CONDITION,
  decodeConditions,
  FORMAT_8_CONDITION,
  isMachineTerm,
  isMajority,
  SECOND,
  SPECIES_CONDITION,
  tolerating,
} from "../../base/mod.ts";
import { reachOf, usualReachOf } from "./copy_placement.ts";
import { mayWriteFor, type MemberNode, unfitness } from "./fleet_membership.ts";
import type { FleetState } from "./fleet_state.ts";
import { recoveryNodeOf } from "./owner_recovery.ts";
import type { Sizing } from "./record_types.ts";
import { tiedTo } from "./release_settings.ts";
import { ServiceChanges } from "./service_change_commands.ts";
import { highestEpoch, type Plan } from "./service_plan.ts";
import { changedSizing, undoneCode } from "./service_record_edits.ts";
import { fitsIntoRecord } from "./signed_record.ts";
import { derivedLineage } from "./size_trial.ts";
import type { FleetLeases, SupervisorPort } from "./supervisor_interface.ts";

/** How long a mismatch has to last. The two records of one command may also arrive apart. */
const REPAIR_AFTER_MS = 10 * SECOND;
/** A service may need these conditions although its package does not. */
const KEPT_CONDITIONS = [FORMAT_8_CONDITION, SPECIES_CONDITION];

/** Why a service with a mismatch does not run. */
export const MISMATCH_TEXT = "its release and its settings differ in [cell.data]";

/** The dependencies of a `SettingsRepair`. */
export interface SettingsRepairOptions {
  readonly host: SupervisorPort;
  readonly leases: FleetLeases;
  wallMs(): number;
  log(line: string): void;
}

/** Returns the conditions of the current release's package, if they differ from the settings in `[cell.data]`. */
export function mismatchOf(
  { releases: [release], size }: Pick<Plan, "releases" | "size">,
  host: SupervisorPort,
): readonly string[] | undefined {
  const needed = release && host.conditionsOf?.(release);
  return needed && decodeConditions(needed).hasCopies !== size.hasCopies ? needed : undefined;
}

/** This node's repairs of all services. */
export class SettingsRepair {
  /** The ids of the mismatched records, and the time of the next attempt, by service. */
  readonly pending = new Map<string, { readonly ids: string; readonly nextAtMs: number }>();

  constructor(private readonly core: FleetState, private readonly options: SettingsRepairOptions) {}

  step(plan: Plan): void {
    const { service, code, size, authors } = plan;
    const { self, membership, spreader, context: { nowMs } } = this.core;
    const needed = mismatchOf(plan, this.options.host);
    const { leases } = this.options;
    const successor = needed ? undefined : recoveryNodeOf(plan, self, leases);
    const isDue = needed !== undefined || successor !== undefined;
    if (!isDue || !mayWriteFor(self, authors, membership)) return void this.pending.delete(service);
    const ids = `${code.id} ${code.phase} ${size.id}`;
    const known = this.pending.get(service);
    if (known?.ids === ids && nowMs < known.nextAtMs) return;
    this.pending.set(service, { ids, nextAtMs: nowMs + REPAIR_AFTER_MS });
    if (known?.ids === ids) return successor ? this.#beginRecovery(plan, successor) : this.#repair(plan, needed!);
    // If only one record of a command has arrived, its writer has the other.
    for (const id of new Set(authors.map(({ id }) => id))) {
      if (id !== self.id && membership.get(id)?.isLive) spreader.exchangeWith(id, service, () => {});
    }
  }

  #beginRecovery({ service, size }: Plan, successor: MemberNode): void {
    const { records } = this.core;
    const lineage = derivedLineage(size);
    const where = [...new Set([...size.where, COPIES_CONDITION])];
    const sizing = changedSizing(size, { where, keep: "exactly-one" });
    const next = { ...size, ...sizing, ...lineage, moves: [{ node: successor.id, replicas: 1 }], movesId: lineage.id };
    if (!fitsIntoRecord(next)) return;
    records.publish(records.draft(service, next, 0, true));
    this.options.log(
      `${service}: this node was interrupted as its data's owner, so ${successor.name} recovers the data. ` +
        "The service is now exactly-one",
    );
  }

  #repair(plan: Plan, needed: readonly string[]): void {
    const { service, code, size, trial } = plan;
    const { records, self } = this.core;
    // A node that is cut off may have only one of a command's two records.
    const { context } = this.core;
    const areAuthorsLive = plan.authors.every(({ id }) => context.membership.get(id)?.isLive);
    if (!isMajority(areAuthorsLive ? usualReachOf(context) : reachOf(context))) return;
    if (size.hasCopies && trial !== undefined) {
      const undone = undoneCode(code, { node: self.name, reason: MISMATCH_TEXT });
      return records.endorse(records.table.get("code", service)!, undone);
    }
    const kept = size.where.filter((condition) => !isMachineTerm(condition) || KEPT_CONDITIONS.includes(condition));
    const where = [...new Set([...kept, ...needed])];
    const lineage = derivedLineage(size);
    const changes = new ServiceChanges(this.core, () => lineage.id, this.options.wallMs);
    const sizing = changes.sizing(service, { where, keep: "exactly-one" });
    const safe = sizing.hasCopies ? ifFilesStay(service, sizing, changes) : pinnedToLastOwner(plan, sizing);
    // If the release fails, the present settings return, unless they do not fit the previous release either.
    const mayReturn = trial !== undefined &&
      mismatchOf({ size, releases: plan.releases.slice(1) }, this.options.host) === undefined;
    const next = safe && { ...size, ...mayReturn ? tiedTo(code, safe, plan) : safe, ...lineage };
    if (next === undefined || !fitsIntoRecord(next)) return;
    records.publish(records.draft(service, next, 0, true));
    this.options.log(`${service}: ${MISMATCH_TEXT}, so the settings now follow the release`);
  }
}

/** Returns settings that add `[cell.data]`, unless a deploy would refuse them. */
function ifFilesStay(service: string, sizing: Sizing, changes: ServiceChanges): Sizing | undefined {
  return tolerating(["FAILED_PRECONDITION"], () => {
    changes.assertOneSetOfFiles(service, sizing);
    changes.assertDataStays(service, sizing);
    return sizing;
  });
}

/**
 * Pins settings without `[cell.data]` to the data's last owner; undefined while that node cannot run the service. The
 * pin replaces all moves, since those were meant to take the data along.
 */
function pinnedToLastOwner({ reports, authors }: Plan, sizing: Sizing): Sizing | undefined {
  const epoch = highestEpoch(reports.values());
  if (epoch === -Infinity) return { ...sizing, moves: [] };
  const owner = reports.values().find(({ status: { copy } }) =>
    copy?.epoch === epoch && (copy.state === "owner" || copy.state === "detached")
  );
  if (!owner?.isFresh || unfitness(owner.node, sizing.where, authors) !== undefined) return undefined;
  // An interrupted owner is "starting" until it owns the data again. Only then can it release the data.
  const { copy, attempt } = owner.status;
  if (copy!.state === "owner" && attempt?.state === "starting") return undefined;
  return { ...sizing, moves: [{ node: owner.node.id, replicas: 1 }] };
}
