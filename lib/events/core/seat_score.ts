import { sum } from "../../base/mod.ts";
import { type Handling, LEVELS } from "../../schema/mod.ts";
import { AGING_MS } from "./event_limits.ts";
import type { Room } from "./line_messages.ts";
import type { Seat } from "./line_table.ts";

/** The four parts of a score, each from 0 to 1. Greater is better. */
export interface ScoreParts {
  readonly load: number;
  readonly resources: number;
  readonly priority: number;
  readonly affinity: number;
}

/** The event or shard that looks for an instance. */
export interface Seeker {
  readonly needs: Handling["needs"];
  readonly level: number;
  /** The node of the shard's holder, or the publisher's node. */
  readonly node: string;
  /** The `Seat.id` of the shard's holder. */
  readonly holder?: string;
  /** The busy share of a seat, where the seeker knows more than the seat's last report. */
  busyOf?(seat: Seat): number;
}

/** The index of a priority in `LEVELS`, plus one for each `AGING_MS` of waiting. Not rounded. */
export function urgencyOf(priority: Handling["priority"], waitedMs: number): number {
  return LEVELS.indexOf(priority) + Math.max(0, waitedMs) / AGING_MS;
}

/** The index in `LEVELS` that an urgency has reached. */
export function levelOf(urgency: number): number {
  return Math.min(LEVELS.length - 1, Math.floor(urgency));
}

/** Whether a node could meet `needs` if nothing else ran on it. */
export function isLargeEnough(room: Room, needs: Handling["needs"]): boolean {
  return (needs?.cpu ?? 0) <= room.cores && (needs?.memoryBytes ?? 0) <= room.memoryBytes;
}

/** The weighted sum. */
export function totalScore({ load, resources, priority, affinity }: ScoreParts): number {
  return 0.3 * load + 0.25 * resources + 0.25 * priority + 0.2 * affinity;
}

/** How well a seat suits a seeker. */
export function scoreParts(seat: Seat, seeker: Seeker): ScoreParts {
  const { busy, waiting } = seat.instance;
  const all = sum(waiting);
  return {
    load: 1 - Math.min(1, Math.max(busy, seeker.busyOf?.(seat) ?? 0)),
    resources: fitOf(seat.room, seeker.needs),
    priority: all === 0 ? 1 : sum(waiting.slice(0, seeker.level)) / all,
    affinity: seat.id === seeker.holder ? 1 : seat.node === seeker.node ? 0.5 : 0,
  };
}

/** The seats that resources of 0 do not exclude. If that is none, all of them: a full cluster is slow, not stopped. */
export function fittingSeats(seats: readonly Seat[], needs: Handling["needs"]): readonly Seat[] {
  const fitting = seats.filter(({ room }) => fitOf(room, needs) > 0);
  return fitting.length > 0 ? fitting : seats;
}

/** The better of two random seats (Mitzenmacher 1996). Reports are seconds old, so all nodes would pick the same best one. */
export function betterOfTwo(seats: readonly Seat[], seeker: Seeker, random: () => number): Seat | undefined {
  if (seats.length < 2) return seats[0];
  const first = Math.floor(random() * seats.length);
  const one = seats[first]!;
  const other = seats[(first + 1 + Math.floor(random() * (seats.length - 1))) % seats.length]!;
  return totalScore(scoreParts(other, seeker)) > totalScore(scoreParts(one, seeker)) ? other : one;
}

/** The share of the needed cores that is free. Memory cannot be had in part, so too little of it gives 0. */
function fitOf(room: Room, needs: Handling["needs"]): number {
  if (!isLargeEnough(room, needs) || (needs?.memoryBytes ?? 0) > room.freeBytes) return 0;
  return needs?.cpu ? Math.min(1, room.freeCores / needs.cpu) : 1;
}
