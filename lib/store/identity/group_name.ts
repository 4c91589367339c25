/**
 * Returns the id for a new store: "CLUSTER.UUID", with a time-ordered version 7 UUID. A standalone machine uses the id
 * of the cluster that it would found.
 */
export function newGroupName(cluster: string | undefined): string {
  return `${cluster ?? "none"}.${Bun.randomUUIDv7()}`;
}

/**
 * How a replacement store was created: "recovered" from a copy that an operator chose, or "deployed", from a restored
 * backup or empty.
 */
export type Succession = "recovered" | "deployed";

/**
 * Returns the id for a store that replaces the cluster's earlier stores: "CLUSTER.-COUNTDOWN.SUCCESSION.UUID". It sorts
 * before their ids, and before that of any replacement with a smaller first revision. So `chosenGroup` prefers it in
 * every version of Cell.
 */
export function successorGroupName(cluster: string | undefined, revision: number, succession: Succession): string {
  const countdown = String(Number.MAX_SAFE_INTEGER - revision).padStart(16, "0");
  return `${cluster ?? "none"}.-${countdown}.${succession}.${Bun.randomUUIDv7()}`;
}

/** Whether a store's id shows that it was created to replace an earlier store, for example by a recovery. */
export function isSuccessor(group: string): boolean {
  return group.includes(".-");
}

/** Whether an operator has replaced the store `earlier` by `chosen`, so that the members of `earlier` may join it by themselves. */
export function isRecoveryOf(chosen: string, earlier: string): boolean {
  const [cluster, , succession] = chosen.split(".");
  return succession === "recovered" && earlier.startsWith(`${cluster}.`);
}

/**
 * Chooses the store that clients use if a cluster has several. Stores created in this cluster win over stores that
 * joining machines brought along; then the latest successor wins, or else the oldest store. All nodes choose the same.
 * Undefined if there is none.
 */
export function chosenGroup(groups: readonly string[], cluster: string | undefined): string | undefined {
  const isOwn = (group: string) => cluster !== undefined && group.startsWith(`${cluster}.`);
  const age = (group: string) => group.slice(group.indexOf(".") + 1);
  return groups.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || (age(a) < age(b) ? -1 : 1))[0];
}
