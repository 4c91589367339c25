import { certainlyNotStarted, type Code, toCellError } from "../../base/mod.ts";

/** The share of its calls of unvouched hosts that a caller also runs itself. */
export const SAMPLE_SHARE = 0.1;
/** The result of a call whose answer nobody has checked as planned. A vouched host has to take that call. */
export const NO_ANSWER: unique symbol = Symbol("no answer");
/** These errors say nothing about the method's result. */
const NOT_OF_THE_METHOD: readonly Code[] = ["UNAVAILABLE", "RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED", "CANCELLED"];

/** One call of a pure method on a host for which the author does not vouch. */
export interface SampledCallPorts {
  callHost(): Promise<unknown>;
  /** Makes the same call in this machine's sandbox. */
  callHere(): Promise<unknown>;
  /** Keeps the next calls of this client from the host. */
  passOver(): void;
  /** Keeps all callers of this machine from the host. */
  drop(): Promise<void>;
  random(): number;
}

/**
 * Returns the host's answer, or this machine's if the call is a sample. The lot is drawn after the host has answered, so
 * the host cannot tell. An error is never believed: the call then runs here.
 */
export async function sampledCall({ callHost, callHere, passOver, drop, random }: SampledCallPorts): Promise<unknown> {
  const [theirs] = await Promise.allSettled([callHost()]);
  if (theirs.status === "fulfilled" && random() >= SAMPLE_SHARE) return theirs.value;
  const [ours] = await Promise.allSettled([callHere()]);
  if (ours.status === "rejected" && !isOfTheMethod(ours.reason)) {
    passOver();
    return NO_ANSWER;
  }
  if (theirs.status === "rejected") {
    if (ours.status === "fulfilled") passOver();
  } else if (ours.status === "rejected" || !Bun.deepEquals(ours.value, theirs.value, true)) {
    passOver();
    await drop();
  }
  if (ours.status === "rejected") throw ours.reason;
  return ours.value;
}

function isOfTheMethod(thrown: unknown): boolean {
  const error = toCellError(thrown);
  return !certainlyNotStarted(error) && !NOT_OF_THE_METHOD.includes(error.code);
}
