/**
 * Decides how often a member calls `identify` of another one. Asking every second was over a quarter of an idle
 * cluster's traffic. While both members know the same leader, Raft's heartbeats tell most of what the answer would.
 */
import { MINUTE, MS, SECOND } from "../../base/mod.ts";
import { DEFAULTS } from "../../raft/mod.ts";

/** Heartbeats stand in for an answer to `identify` for this long after the last one. */
const INTRODUCTION_MS = 10 * SECOND;
/** `INTRODUCTION_MS` while the store rests. A restart, an election or a write ends the rest. */
const RESTING_INTRODUCTION_MS = 1 * MINUTE;
/** Heartbeats have stopped if none came for this long. */
const HEARTBEAT_GAP_MS = 500 * MS;
/** Two followers exchange no heartbeats. With this pause, they ask each other at every second poll. */
const FOLLOWER_PAUSE_MS = 1500 * MS;

/** A member's id, and the leader that it knows. */
export interface LeaderView {
  readonly member?: string | undefined;
  readonly leader?: string | undefined;
}

/** The latest news of another member. */
export interface MemberContact {
  readonly introduction: LeaderView;
  readonly introducedAtMs: number;
  /** The time of its last answer to `identify`, or of a later heartbeat that stands in for one. */
  heardAtMs: number;
  /** The time of the last heartbeat of Raft's round of rest that stood in for an answer. */
  restedAtMs?: number;
}

/** Whether a heartbeat, or the answer to one, counts as a repetition of the other member's introduction. */
export function isIntroductionCurrent(own: LeaderView, other: MemberContact, nowMs: number): boolean {
  return own.leader !== undefined && own.leader === other.introduction.leader &&
    nowMs - other.introducedAtMs < (isResting(other, nowMs) ? RESTING_INTRODUCTION_MS : INTRODUCTION_MS);
}

/** Whether a poll has to call `identify` of the other member. */
export function isIdentifyDue(own: LeaderView, other: MemberContact, nowMs: number): boolean {
  if (!isIntroductionCurrent(own, other, nowMs)) return true;
  if (isResting(other, nowMs)) return false;
  const hasHeartbeats = own.leader === own.member || own.leader === other.introduction.member;
  return nowMs - other.heardAtMs >= (hasHeartbeats ? HEARTBEAT_GAP_MS : FOLLOWER_PAUSE_MS);
}

function isResting({ restedAtMs = -Infinity }: MemberContact, nowMs: number): boolean {
  return nowMs - restedAtMs < DEFAULTS.restMs + HEARTBEAT_GAP_MS;
}
