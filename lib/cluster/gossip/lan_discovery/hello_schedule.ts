import { MINUTE, SECOND } from "../../../base/mod.ts";

/** The intervals after the first hellos. Datagrams get lost, and a switch takes seconds to learn of a new listener. */
const FIRST_GAPS_MS = [1 * SECOND, 2 * SECOND, 4 * SECOND, 8 * SECOND, 16 * SECOND];
/** The interval between hellos while no other member is known. */
export const HELLO_ALONE_MS = 30 * SECOND;
/**
 * The interval between hellos once other members are known. It reconnects parts of a cluster that do not know each
 * other.
 */
export const HELLO_MS = 5 * MINUTE;
/** The random variation of an interval, as a fraction, so that nodes that start together do not send together. */
const JITTER = 0.2;

/** Returns the delay after hello number `sent` (from 1). `chance` is a random number in [0, 1). */
export function helloDelayMs(sent: number, isAlone: boolean, chance: number): number {
  const gapMs = FIRST_GAPS_MS[sent - 1] ?? (isAlone ? HELLO_ALONE_MS : HELLO_MS);
  return gapMs * (1 - JITTER / 2 + JITTER * chance);
}
