import { MINUTE } from "../../base/mod.ts";
import { CLOCK_TOLERANCE_MS } from "../../net/identity/mod.ts";
import type { NetworkCondition, NetworkState } from "../../service/agent_api/mod.ts";
import type { Departure } from "../persistence/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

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

/** The inputs of `networkCondition` and `networkFindings`. */
export interface NetworkFacts {
  /** The name by which other nodes know this node; undefined while the network is off. */
  readonly knownAs: string | undefined;
  /** The node's name according to node.toml. */
  readonly name: string;
  readonly skew: SkewFacts | undefined;
  readonly copy?: CopyFacts | undefined;
  /** Why the others refuse this node's certificate. */
  readonly trouble?: string | undefined;
  /** Names the members that are too old for this version. */
  readonly olderNodes?: string | undefined;
  /** The error of the last attempt to turn the network on. */
  readonly failure: string | undefined;
  /** The saved network state; undefined until it has been read. */
  readonly memory: { readonly network: boolean; readonly departure: Departure } | undefined;
}

/**
 * Describes the state of this node's network. If it is unexpectedly off or impaired, includes the reason and the
 * remedy.
 */
export function networkCondition(facts: NetworkFacts): NetworkCondition {
  const { knownAs, failure, memory } = facts;
  if (knownAs !== undefined) {
    const warning = networkFindings(facts).map(({ text }) => text).join(". Also, ") || null;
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

/** Everything that impairs a network that is on. */
export function networkFindings({ knownAs, name, skew, copy, trouble, olderNodes }: NetworkFacts): KnownFinding[] {
  if (knownAs === undefined) return [];
  const findings: KnownFinding[] = [];
  if (olderNodes !== undefined) findings.push({ code: "node-outdated", text: olderNodes });
  if (copy !== undefined) findings.push({ code: "key-copied", subject: copy.name, text: copied(copy) });
  if (trouble !== undefined) findings.push({ code: "authority-demoted", text: trouble });
  // The other node is no subject: a node with a wrong clock names whichever node it has heard last.
  if (skew !== undefined) findings.push({ code: "clock-skewed", text: skewed(skew) });
  if (knownAs !== name) findings.push({ code: "node-renamed", text: renamed(knownAs, name) });
  return findings;
}

function withProblem(state: NetworkState, problem: string): NetworkCondition {
  return { state, problem, warning: null };
}

function failed(failure: string): string {
  return `${failure.replace(/\.$/, "")}. It is tried again now and then, and at once by cell restart nucleus`;
}

function copied(copy: CopyFacts): string {
  return `node ${copy.name} was at ${copy.addresses.join(" and at ")} at once: its key was copied. ` +
    "Stop one of them, and let it join as a node of its own. The warning ends up to 2 minutes later";
}

function skewed({ name, from, aheadMs }: SkewFacts): string {
  const minutes = Math.round(Math.abs(aheadMs) / MINUTE);
  const direction = aheadMs > 0 ? "behind" : "ahead of";
  return `the clock of this node is about ${minutes} min ${direction} that of node ${name} at ${from}, and ` +
    `${CLOCK_TOLERANCE_MS / MINUTE} min are tolerated: they do not hear each other. ` +
    "Compare date -u on both, and set the clock that is wrong, for example with timedatectl set-ntp true";
}

function renamed(knownAs: string, name: string): string {
  return `node.toml calls this node ${name}, and it is ${knownAs}: a member keeps the name that it joined with. ` +
    `Write id = "${knownAs}" there`;
}
