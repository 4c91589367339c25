import { sum } from "../../base/mod.ts";
import { type Handling, LEVELS } from "../../schema/mod.ts";
import { AGING_MS } from "./event_limits.ts";
import type { NodeResources } from "./peer_channel_messages.ts";
import type { Consumer } from "./outbound_peer_channels.ts";

/**
 * The four parts of the score that rates how well an instance suits an event. Each is from 0 to 1, and greater is
 * better.
 */
export interface ScoreParts {
  readonly load: number;
  readonly resources: number;
  readonly priority: number;
  readonly affinity: number;
}

/** Describes an event or shard for which an instance must be chosen. */
export interface PlacementRequest {
  readonly needs: Handling["needs"];
  readonly level: number;
  /** The preferred node: the node of the shard's current owner, or the node that published the event. */
  readonly node: string;
  /** The `Consumer.id` of the shard's owner. */
  readonly owner?: string;
  /** Returns a consumer's utilization from 0 to 1, if the requester has better data than the consumer's last report. */
  busyOf?(consumer: Consumer): number;
}

/**
 * Returns an event's urgency: the index of its priority in `LEVELS`, plus one for each `AGING_MS` that it has waited.
 * Not rounded.
 */
export function urgencyOf(priority: Handling["priority"], waitedMs: number): number {
  return LEVELS.indexOf(priority) + Math.max(0, waitedMs) / AGING_MS;
}

/** The index in `LEVELS` that an urgency has reached. */
export function levelOf(urgency: number): number {
  return Math.min(LEVELS.length - 1, Math.floor(urgency));
}

/** Whether a node could meet `needs` if nothing else ran on it. */
export function isLargeEnough(resources: NodeResources, needs: Handling["needs"]): boolean {
  return (needs?.cpu ?? 0) <= resources.cores && (needs?.memoryBytes ?? 0) <= resources.memoryBytes;
}

/** Returns the weighted sum of a score's parts. */
export function totalScore({ load, resources, priority, affinity }: ScoreParts): number {
  return 0.3 * load + 0.25 * resources + 0.25 * priority + 0.2 * affinity;
}

/** How well a consumer suits a request. */
export function scoreParts(consumer: Consumer, request: PlacementRequest): ScoreParts {
  const { busy, waiting } = consumer.instance;
  const all = sum(waiting);
  return {
    load: 1 - Math.min(1, Math.max(busy, request.busyOf?.(consumer) ?? 0)),
    resources: fitOf(consumer.resources, request.needs),
    priority: all === 0 ? 1 : sum(waiting.slice(0, request.level)) / all,
    affinity: consumer.id === request.owner ? 1 : consumer.node === request.node ? 0.5 : 0,
  };
}

/**
 * Returns the consumers whose resource score is above 0. If there are none, returns all consumers, so that a full
 * cluster slows down but does not stop.
 */
export function fittingConsumers(consumers: readonly Consumer[], needs: Handling["needs"]): readonly Consumer[] {
  const fitting = consumers.filter(({ resources }) => fitOf(resources, needs) > 0);
  return fitting.length > 0 ? fitting : consumers;
}

/**
 * Picks two consumers at random, and returns the one with the better score (Mitzenmacher 1996). Load reports are
 * seconds old, so picking the best of all would make every node overload the same consumer.
 */
export function betterOfTwo(
  consumers: readonly Consumer[],
  request: PlacementRequest,
  random: () => number,
): Consumer | undefined {
  if (consumers.length < 2) return consumers[0];
  const first = Math.floor(random() * consumers.length);
  const one = consumers[first]!;
  const other = consumers[(first + 1 + Math.floor(random() * (consumers.length - 1))) % consumers.length]!;
  return totalScore(scoreParts(other, request)) > totalScore(scoreParts(one, request)) ? other : one;
}

/**
 * Returns the resource score: the fraction of the needed cores that is free, or 0 if the node lacks the needed memory.
 */
function fitOf(resources: NodeResources, needs: Handling["needs"]): number {
  if (!isLargeEnough(resources, needs) || (needs?.memoryBytes ?? 0) > resources.freeBytes) return 0;
  return needs?.cpu ? Math.min(1, resources.freeCores / needs.cpu) : 1;
}
