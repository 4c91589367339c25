import type { CandidateTrial } from "./candidate_trial.ts";
import type { DesiredState } from "./desired_state.ts";
import type { Failure } from "./effect.ts";
import type { RolloutDowntime } from "./rollout_downtime.ts";
import type { Slot } from "./slot.ts";
import type { SlotTable } from "./slot_table.ts";
import type { ServiceView } from "./status_view_types.ts";

/** The part of `ServiceReconciler` that the status summary reads. */
interface ViewedService {
  readonly name: string;
  readonly desired: DesiredState;
  readonly slots: SlotTable;
  readonly trial: CandidateTrial;
  readonly downtime: RolloutDowntime;
  readonly failure: Failure | undefined;
}

/** Returns the status summary of a service. */
export function serviceView(service: ViewedService): ServiceView {
  const { name, slots, trial, failure } = service;
  const { rollout } = trial;
  const counted = trial.answering.filter(({ isOld }) => !isOld);
  const staying = counted.flatMap(({ number }) => slots.of(number));
  const up = staying.filter(({ isUp }) => isUp).length;
  const wantedNow = counted.reduce((sum, release) => sum + trial.wantedOf(release), 0);
  const stuck = staying.find(({ complaint }) => complaint !== undefined);
  const complaint = stuck === undefined ? undefined : `${name}@${stuck.id.number} ${stuck.complaint}`;
  const all = { slots: staying, wanted: wantedNow };
  const coming = rollout === undefined || rollout.isDecided
    ? all
    : { slots: slots.of(rollout.release.number), wanted: trial.wantedOf(rollout.release) };
  const state = stateOf(service, trial.answering.flatMap(({ number }) => slots.of(number)), wantedNow, up);
  const blocked = state === "stopped" ? undefined : service.desired.spec?.releases.at(-1)?.blocked;
  const hasFailed = blocked?.failure !== undefined;
  return {
    state: hasFailed && up === 0 ? "down" : state,
    up,
    wanted: all.wanted,
    arrived: { up: coming.slots.filter(({ isUp, isStale }) => isUp && !isStale).length, wanted: coming.wanted },
    phase: blocked === undefined ? phaseOf(service, staying) : hasFailed ? "settled" : "starting",
    failure: blocked?.failure ?? complaint ?? failure?.reason,
    failedInstance: hasFailed ? undefined : stuck?.asFailed ?? failure?.instance,
    isChanging: service.downtime.isOpen,
    downtimeMs: service.downtime.lengthMs,
  };
}

function stateOf(
  { desired: { spec, isStopped, candidate } }: ViewedService,
  slots: readonly Slot[],
  wanted: number,
  up: number,
): ServiceView["state"] {
  if (spec === undefined || (isStopped && candidate === undefined)) return "stopped";
  if (wanted === 0) return "idle";
  const hasFailed = slots.some((slot) => !slot.isUp && !slot.isPromising);
  const isIll = slots.some((slot) => slot.isUp && slot.reason !== undefined);
  if (up === 0) return hasFailed ? "down" : "starting";
  return hasFailed || isIll ? "degraded" : "up";
}

function phaseOf({ slots: all, trial: { rollout } }: ViewedService, slots: readonly Slot[]): ServiceView["phase"] {
  if (rollout !== undefined && !rollout.isDecided) return rollout.phase === "observing" ? "observing" : "starting";
  const isComing = slots.some((slot) => slot.isStale || (!slot.hasSettled && slot.phase !== "crash-looping"));
  if (isComing) return "starting";
  const isGoing = rollout !== undefined || all.all().some(({ isLeaving }) => isLeaving);
  return isGoing ? "draining" : "settled";
}
