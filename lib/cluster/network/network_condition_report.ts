import { MINUTE } from "../../base/mod.ts";
import { CLOCK_TOLERANCE_MS } from "../../net/identity/mod.ts";
import { COPIED_KEY, type NetworkCondition, type NetworkState } from "../../service/agent_api/mod.ts";
import type { Departure } from "../persistence/mod.ts";

/** A node whose clock is so skewed that it and this node ignore each other. */
export interface SkewFacts {
  /** The node's name, or its short id if the name is unknown. */
  readonly name: string;
  /** HOST:PORT where its datagrams come from. */
  readonly from: string;
  /** How far the other node's clock is ahead of this node's, in milliseconds; negative if it is behind. */
  readonly aheadMs: number;
}

/** A node that was heard from two addresses at once. */
export interface CopyFacts {
  readonly name: string;
  readonly addresses: readonly [string, string];
}

/** The inputs of `networkCondition`. */
export interface NetworkFacts {
  /** The name by which other nodes know this node; undefined while the network is off. */
  readonly knownAs: string | undefined;
  /** The node's name according to node.toml. */
  readonly name: string;
  readonly skew: SkewFacts | undefined;
  readonly copy?: CopyFacts | undefined;
  /** Why the others refuse this node's certificate. */
  readonly trouble?: string | undefined;
  /** The error of the last attempt to turn the network on. */
  readonly failure: string | undefined;
  /** The saved network state; undefined until it has been read. */
  readonly memory: { readonly network: boolean; readonly departure: Departure } | undefined;
}

/**
 * Describes the state of this node's network. If it is unexpectedly off or impaired, includes the reason and the
 * remedy.
 */
export function networkCondition(
  { knownAs, name, skew, copy, trouble, failure, memory }: NetworkFacts,
): NetworkCondition {
  if (knownAs !== undefined) {
    const warning = copied(copy) ?? trouble ?? (skew === undefined ? renamed(knownAs, name) : skewed(skew));
    return { state: "on", problem: null, warning };
  }
  if (failure !== undefined) return withProblem("failed", `the network is off and should be on: ${failed(failure)}`);
  if (memory === undefined || memory.network) return { state: "starting", problem: null, warning: null };
  switch (memory.departure) {
    case "left":
      return withProblem("left", "this node has left its cluster, and its network is off. To come back: cell join");
    case "removed":
      return withProblem(
        "removed",
        "this node was removed from its cluster, and its network is off. To join again: cell join TOKEN, with a new token",
      );
    case "":
      return { state: "off", problem: null, warning: null };
  }
}

function withProblem(state: NetworkState, problem: string): NetworkCondition {
  return { state, problem, warning: null };
}

function failed(failure: string): string {
  return `${failure.replace(/\.$/, "")}. It is tried again now and then, and at once by cell restart nucleus`;
}

function copied(copy: CopyFacts | undefined): string | undefined {
  return copy && `node ${copy.name} was at ${copy.addresses.join(" and at ")} at once: ${COPIED_KEY}. ` +
      "Stop one of them, and let it join as a node of its own. The warning ends up to 2 minutes later";
}

function skewed({ name, from, aheadMs }: SkewFacts): string {
  const minutes = Math.round(Math.abs(aheadMs) / MINUTE);
  const direction = aheadMs > 0 ? "behind" : "ahead of";
  return `the clock of this node is about ${minutes} min ${direction} that of node ${name} at ${from}, and ` +
    `${CLOCK_TOLERANCE_MS / MINUTE} min are tolerated: they do not hear each other. ` +
    "Compare date -u on both, and set the clock that is wrong, for example with timedatectl set-ntp true";
}

function renamed(knownAs: string, name: string): string | null {
  if (knownAs === name) return null;
  return `node.toml calls this node ${name}, and it is ${knownAs}: a member keeps the name that it joined with. ` +
    `Write id = "${knownAs}" there`;
}
