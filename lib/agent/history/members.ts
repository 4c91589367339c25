import { MINUTE } from "../../base/mod.ts";
import type { Member } from "../../service/agent_api/mod.ts";
import type { KnownEntry } from "../../service/history/mod.ts";

/** A starting agent has this long to find the members that it remembers, before they count as lost. */
const FIND_MS_MAX = 1 * MINUTE;

type Seen = Pick<Member, "id" | "name" | "state" | "sinceMs" | "version">;

/** A period in which a member has not answered. */
export interface Absence {
  readonly sinceMs: number;
  /** Whether the member has said goodbye. */
  isOrderly: boolean;
  isRecorded: boolean;
}

/** The key that a node's own entry shares with those of its observers. */
export function nodeKey(event: "up" | "down" | "lost" | "upgrade", node: string): string {
  return `${event} ${node}`;
}

/** Describes a change of the binary, which may also be the way back. */
export function upgradeText(from: string, to: string): string {
  return from === to ? `Cell was replaced by another build of ${to}` : `Cell went from ${from} to ${to}`;
}

/** Turns successive lists of the other members into entries. */
export class MemberChanges {
  /** The version of each member that has been alive. */
  readonly #versions = new Map<string, string>();
  readonly #absences = new Map<string, Absence & { readonly noticedAtMs: number }>();

  /** The current absence of a member, from the first suspicion on. */
  absenceOf(id: string): Absence | undefined {
    return this.#absences.get(id);
  }

  /** Returns the changes since the previous call. */
  see(members: readonly Seen[], nowMs: number): KnownEntry[] {
    const ids = new Set(members.map(({ id }) => id));
    for (const map of [this.#versions, this.#absences]) for (const id of map.keys()) if (!ids.has(id)) map.delete(id);
    return members.flatMap((member) => {
      const entries = member.state === "alive" ? this.#present(member, nowMs) : this.#absent(member, nowMs);
      return entries.map((entry) => ({ ...entry, node: member.name, isObserved: true }));
    });
  }

  #present({ id, name, version }: Seen, nowMs: number): KnownEntry[] {
    const absence = this.#absences.get(id);
    const before = this.#versions.get(id) ?? version;
    const at = new Date(nowMs);
    this.#absences.delete(id);
    this.#versions.set(id, version);
    const entries: KnownEntry[] = [];
    if (absence?.isRecorded) {
      const lengthMs = nowMs - absence.sinceMs;
      entries.push({ at, kind: "node-back", key: nodeKey("up", name), text: "is back", lengthMs });
    }
    if (before !== version) {
      entries.push({ at, kind: "upgrade", key: nodeKey("upgrade", name), text: upgradeText(before, version) });
    }
    return entries;
  }

  #absent({ id, name, state, sinceMs: agoMs }: Seen, nowMs: number): KnownEntry[] {
    const wasAlive = this.#versions.has(id);
    const sinceMs = Math.round(nowMs - agoMs);
    const begun = { sinceMs, noticedAtMs: nowMs, isOrderly: false, isRecorded: false };
    const absence = this.#absences.getOrInsert(id, begun);
    absence.isOrderly = state === "left";
    const isCertain = wasAlive ? state !== "suspect" : state === "failed" && nowMs - absence.noticedAtMs >= FIND_MS_MAX;
    if (absence.isRecorded || !isCertain) return [];
    absence.isRecorded = true;
    const at = new Date(wasAlive ? absence.sinceMs : absence.noticedAtMs);
    if (absence.isOrderly) {
      return [{ at, kind: "node-stopped", key: nodeKey("down", name), text: "shut down, or left" }];
    }
    const text = wasAlive ? "stopped answering" : "is still away";
    return [{ at, kind: "node-lost", key: nodeKey("lost", name), text }];
  }
}
