/** The types with which the gateway keeps a visitor's requests on one release or instance. */
import type { SiteAdvice } from "./instance_routing_advice.ts";

/** One release on one node. */
export interface NodeRelease {
  /** Names the node and its own number for the release. All clients of one machine agree on it. */
  readonly key: string;
  /** Undefined for an instance that was not deployed. */
  readonly site: SiteAdvice | undefined;
}

/** A release that a client can call. */
export interface RunningRelease extends NodeRelease {
  /**
   * A "superseded" release has an older schema version, and gets only the calls that ask for it. An "unknown" one is
   * listed and has not answered yet.
   */
  readonly state: "settled" | "on trial" | "superseded" | "unknown";
}

/** Steers a call while several releases or instances run. */
export interface ReleaseAffinity {
  /** A number in [0, 1). It decides whether the call falls into the share of a release on trial. */
  readonly lot?: number | undefined;
  /** The keys of the releases that should get the call. Another release gets it if none of these can. */
  readonly keys?: readonly string[] | undefined;
  /** Whether the call leaves the balancer's rotation alone, because it only precedes another call. */
  readonly isOutOfTurn?: boolean;
  /** The client sets this to the release of the latest attempt. */
  picked?: NodeRelease;
  /** The `stickyInstance` of an earlier call. That instance gets the call while it can answer, whatever `keys` says. */
  readonly instance?: string | undefined;
  /** The client sets this if the latest attempt went to a sticky site. It names the instance on all nodes. */
  stickyInstance?: string | undefined;
}
