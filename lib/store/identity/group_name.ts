/**
 * Names a new store after the cluster that it is made in and the time: "CLUSTER.UUID", where the UUID is of version 7. A machine
 * that is in no cluster has the id of the one that it would make.
 */
export function newGroupName(cluster: string | undefined): string {
  return `${cluster ?? "none"}.${Bun.randomUUIDv7()}`;
}

/**
 * The store that the clients of a cluster use if there are several: one that was made in this cluster, before those that machines
 * have brought with them; of these, the oldest. All nodes come to the same. Undefined if there is none.
 */
export function chosenGroup(groups: readonly string[], cluster: string | undefined): string | undefined {
  const isOwn = (group: string) => cluster !== undefined && group.startsWith(`${cluster}.`);
  const age = (group: string) => group.slice(group.indexOf(".") + 1);
  return groups.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || (age(a) < age(b) ? -1 : 1))[0];
}
