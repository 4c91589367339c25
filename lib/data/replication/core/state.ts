import type { StoredRecord } from "../owner_record.ts";
import type { Effect, Standing } from "./effect.ts";
import type { Facts } from "./facts.ts";
import type { ReplicaStatus } from "./status.ts";

/** What a state decides on, once its effect is done. */
export interface Input {
  readonly status: ReplicaStatus;
  readonly facts: Facts;
  /** The result of a "read". */
  readonly answer: StoredRecord | undefined;
  /** The result of "compare copies". */
  readonly standing: Standing | undefined;
}

/** The next state, or the end of the turn. The next turn begins after a pause, or at once. */
export type Next = State | "rest" | "next turn";

/** A replica that waits for one effect. */
export interface State {
  readonly effect: Effect;
  next(input: Input): Next;
}

/** Stops following. An owner's batch can change the copy until then, so `next` has to look at the facts again. */
export class Pausing implements State {
  readonly effect: Effect = { kind: "pause follower" };

  constructor(readonly next: (input: Input) => Next) {}
}

/** A command changes the folder, as for a restore. */
export class Working implements State {
  readonly effect: Effect = { kind: "run task" };

  next(): Next {
    return "next turn";
  }
}
