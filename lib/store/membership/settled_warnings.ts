import { MS, pollWithin, SECOND } from "../../base/mod.ts";
import type * as Api from "../role_api.ts";

/** How often the members are listed. */
const POLL_MS = 100 * MS;
/**
 * The longest wait for all newly deployed store members to become voters. Members of a large store may need longer to
 * catch up.
 */
const SETTLE_MS_MAX = 10 * SECOND;

/** The store methods that `settledWarnings` polls. */
interface SettlingStore {
  members(): Promise<Pick<Api.MemberStatus, "role" | "is_reachable">[]>;
  standing(): Promise<Api.MemberStanding>;
}

/** Waits until a store has `instances` voters that reach each other, or for `SETTLE_MS_MAX`. Gives its warnings. */
export async function settledWarnings(store: SettlingStore, instances: number): Promise<string[]> {
  const readIfWhole = async (): Promise<Api.MemberStanding | undefined> => {
    // The call fails on a member that has not joined yet. The final `standing` call reports a lasting failure.
    const members = await store.members().catch(() => []);
    const isWhole = members.length >= instances && members.some(({ role }) => role === "leader") &&
      members.every(({ role, is_reachable }) => role !== "learner" && is_reachable);
    return isWhole ? await store.standing() : undefined;
  };
  // The list comes from the leader, but any member may answer `standing`, and may not have reached the newest member
  // yet.
  const last = await pollWithin(SETTLE_MS_MAX, readIfWhole, (one) => one?.misses_voters === false, {
    intervalMs: POLL_MS,
  });
  return (last ?? await store.standing()).status.warnings;
}
