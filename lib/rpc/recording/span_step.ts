import { type Code, MS } from "../../base/mod.ts";

/** A shorter wait is the usual time to connect, and is not recorded. */
export const WAIT_MS_MIN = 10 * MS;
/** Marks the id of a wait. The wait's kind is "call", because a new kind would change the agent's schema. */
export const WAIT_ID_PREFIX = "wait-";

/** An ended part of a request or a handler that has no span yet. Times are milliseconds of `performance.now`. */
export interface Step {
  /** A "wait" is time in which a call had no instance to go to. */
  readonly kind: "call" | "publish" | "wait";
  /** The id under which the callee knows the step. @default a random one */
  readonly id?: string | undefined;
  readonly service: string;
  readonly name: string;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly code: Code | undefined;
  readonly message?: string | undefined;
}

/** A request or a handler, which records its steps if it is sampled, fails or is slow. */
export interface StepOwner {
  addStep(step: Step): void;
}
