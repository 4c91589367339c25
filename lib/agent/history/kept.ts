import { MINUTE } from "../../base/mod.ts";
import type { KeptHolder, KeptRelease, KeptService } from "../../service/agent_api/mod.ts";
import { type KnownEntry, moveKey } from "../../service/history/mod.ts";
import type { Absence } from "./members.ts";

/** A move to a replaced node belongs to its return for this long after it was last seen absent. */
const RETURN_MS_MAX = 5 * MINUTE;

/** A node on which a service was up. */
export type Place = Pick<KeptHolder, "node" | "nodeId">;

type Holder = Pick<KeptHolder, "node" | "nodeId" | "state" | "wanted">;
type Release = Pick<KeptRelease, "number" | "id" | "package" | "createdAt" | "again">;

/** The part of a `KeptService` that the history follows. */
export interface KeptState extends Pick<KeptService, "name" | "undone"> {
  readonly releases: readonly Release[];
  readonly holders: readonly Holder[];
}

/** The circumstances in which a node looks at a service. */
export interface Viewpoint {
  readonly selfId: string;
  readonly nowMs: number;
  /** Whether the node reaches fewer than half of the nodes. */
  readonly isInMinority: boolean;
  absenceOf(nodeId: string): Absence | undefined;
}

/** The key of the entries about the creation of a release. */
export function releaseKey(release: number): string {
  return `release ${release}`;
}

/** The key of the entries about the failure of a release. */
export function undoneKey(release: number): string {
  return `undone ${release}`;
}

/** Turns the successive states of one service into entries. */
export class KeptChanges {
  #before: KeptState | undefined;
  /** The nodes on which the service was up, and which no other node has replaced yet. */
  #places: readonly Place[];
  /** Whether the places are still those that the previous agent saw, an unknown time ago. */
  #isInherited: boolean;
  /** The absences of these nodes. A node may be back before its successor is up. */
  readonly #absences = new Map<string, Absence>();
  /** The absent node that this node has replaced, and when it was last seen absent. */
  #replaced: { readonly nodeId: string; absentAtMs: number } | undefined;
  #unsettledAtMs: number | undefined;
  #wasCutOff = false;

  /** Releases from before `startedAtMs` were the previous agent's to record. */
  constructor(private readonly startedAtMs: number, places: readonly Place[] = []) {
    this.#places = places;
    this.#isInherited = places.length > 0;
  }

  /** The places with which the next agent begins. */
  get places(): Place[] {
    return this.#places.map(({ node, nodeId }) => ({ node, nodeId }));
  }

  /** Returns the changes since the previous call. */
  see(state: KeptState, viewpoint: Viewpoint): KnownEntry[] {
    const entries = [...this.#releases(state), ...this.#undone(state, viewpoint), ...this.#moves(state, viewpoint)];
    this.#before = state;
    return entries.map((entry) => ({ isObserved: true, ...entry, service: state.name }));
  }

  #releases({ releases }: KeptState): KnownEntry[] {
    return releases.flatMap(({ id, number: release, createdAt: at, again, package: sha256 }, index): KnownEntry[] => {
      if (at.getTime() < this.startedAtMs || this.#before?.releases.some((known) => known.id === id)) return [];
      const about = { at, release, key: releaseKey(release) };
      if (sha256 === releases[index + 1]?.package) {
        return [{ ...about, kind: "change", text: `release ${release} has other secrets or variables` }];
      }
      if (again === null) return [{ ...about, kind: "deploy", text: `release ${release} deployed` }];
      return [{ ...about, kind: "rollback", text: `rolled back to release ${again} as release ${release}` }];
    });
  }

  #undone({ undone }: KeptState, { nowMs }: Viewpoint): KnownEntry[] {
    if (undone === null || this.#before === undefined || undone.release === this.#before.undone?.release) return [];
    const { release, node, reason } = undone;
    const text = `release ${release} failed and was undone: ${reason}`;
    return [{ at: new Date(nowMs), kind: "undone", key: undoneKey(release), node, release, text }];
  }

  #moves({ holders }: KeptState, viewpoint: Viewpoint): KnownEntry[] {
    const chosen = holders.filter(({ wanted }) => wanted > 0);
    const up = chosen.filter(({ state }) => state === "up");
    for (const { nodeId } of this.#places) {
      const absence = viewpoint.absenceOf(nodeId);
      if (absence !== undefined) this.#absences.set(nodeId, absence);
    }
    const awaitedId = this.#awaitedId(viewpoint);
    const arrived = without(up, this.#places);
    const replaced = without(this.#places, chosen).slice(0, arrived.length);
    this.#wasCutOff ||= viewpoint.isInMinority || this.#isInherited;
    const entries = replaced.flatMap((from, index) => {
      const to = arrived[index]!;
      // A node that was cut off or replaced may learn of a move long afterwards.
      const isOnTime = to.nodeId === viewpoint.selfId || (!this.#wasCutOff && from.nodeId !== viewpoint.selfId);
      // The other side of a partition has never stopped the service, so only its replacement sees the move back.
      const isMoveBack = from.nodeId === viewpoint.selfId && to.nodeId === awaitedId;
      if (to.nodeId === viewpoint.selfId) {
        this.#replaced = this.#absences.has(from.nodeId)
          ? { nodeId: from.nodeId, absentAtMs: viewpoint.nowMs }
          : undefined;
      }
      return isOnTime || isMoveBack ? this.#move(from, to, viewpoint) : [];
    });
    const isSettled = up.length > 0 && up.length === chosen.length;
    this.#places = isSettled ? up : [...without(this.#places, replaced), ...arrived];
    this.#unsettledAtMs = isSettled ? undefined : this.#unsettledAtMs ?? viewpoint.nowMs;
    if (isSettled) {
      this.#absences.clear();
      this.#isInherited = false;
      this.#wasCutOff = viewpoint.isInMinority;
    }
    return entries;
  }

  /** The node that this node has replaced, while it is absent or has just returned. */
  #awaitedId({ nowMs, absenceOf }: Viewpoint): string | undefined {
    if (this.#replaced === undefined || nowMs - this.#replaced.absentAtMs > RETURN_MS_MAX) return undefined;
    if (absenceOf(this.#replaced.nodeId) !== undefined) this.#replaced.absentAtMs = nowMs;
    return this.#replaced.nodeId;
  }

  #move(from: Place, to: Place, { selfId, nowMs }: Viewpoint): KnownEntry {
    const absence = this.#absences.get(from.nodeId);
    const isFailover = absence?.isOrderly === false;
    const sinceMs = absence?.sinceMs ?? this.#unsettledAtMs;
    const cause = absence ? `, because ${from.node} ${isFailover ? "did not answer" : "was shut down"}` : "";
    return {
      at: new Date(nowMs),
      kind: isFailover ? "failover" : "move",
      key: moveKey(from.node, to.node),
      node: to.node,
      text: `${isFailover ? "failed over" : "moved"} from ${from.node} to ${to.node}${cause}`,
      ...sinceMs !== undefined && !this.#isInherited && { lengthMs: nowMs - sinceMs },
      isObserved: to.nodeId !== selfId,
    };
  }
}

function without(holders: readonly Place[], others: readonly Place[]): Place[] {
  const ids = new Set(others.map(({ nodeId }) => nodeId));
  return holders.filter(({ nodeId }) => !ids.has(nodeId));
}
