import type { CopyHint } from "../../fleet/core/mod.ts";
import type { Follower } from "./follower.ts";
import type { CopyState } from "./owner_record.ts";

/** The parts of a `Replica` from which its hint follows. */
export interface HintFacts {
  readonly follower: Follower;
  readonly isFull: boolean;
  readonly problem: string | undefined;
  /** The id of the copy that `problem` applies to. */
  readonly judgedId: string | undefined;
}

/** Returns a copy's state as gossiped for placement. It may be outdated, so it never decides ownership. */
export function hintOf({ id, role, epoch }: CopyState, { follower, isFull, problem, judgedId }: HintFacts): CopyHint {
  if (role === "detached") return { epoch, state: role };
  // A full disk must not attract the service from a live owner. Without an owner, even such a copy may take over.
  if (isFull && follower.hasOwner) return { epoch, state: "behind" };
  if (role === "follower" && follower.isInSync) return { epoch, state: "ready" };
  if (problem !== undefined || (role === "follower" && id !== judgedId)) return { epoch, state: "behind" };
  return { epoch, state: role === "follower" ? "ready" : "owner" };
}
