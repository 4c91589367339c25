import { nodeOfMember } from "../identity/mod.ts";

/** Warns if a store of several voters cannot go on after the loss of one machine. */
export function placementWarnings(voters: readonly string[]): string[] {
  if (voters.length < 2) return [];
  if (voters.length === 2) {
    return [
      "there are two members: when one is lost, the store is unavailable. Add a third: cell deploy consensus -i 3",
    ];
  }
  const most = Math.max(...Map.groupBy(voters, nodeOfMember).values().map(({ length }) => length));
  if (most === voters.length) return ["all members are on one machine: the store is lost with its disk"];
  if (2 * most < voters.length) return [];
  return [
    `${most} of ${voters.length} members are on one machine: while it is off, the store is unavailable. ` +
    "Give each member a node of its own; cell consensus members shows where they are",
  ];
}
