/** A node has so many digits in the name of a member. */
const NODE_DIGITS = 8;
const CHANCE_DIGITS = 4;

/** Names a member after its location, a node and a folder there, and by chance: "5d6d4c43.1.ebea". */
export function newMemberName(nodeId: string, folder: number): string {
  return `${nodeId.slice(0, NODE_DIGITS)}.${folder}.${crypto.randomUUID().slice(0, CHANCE_DIGITS)}`;
}

/** The location in a member's name. A folder has one member at a time. */
export function locationOfMember(member: string): string {
  return member.slice(0, member.lastIndexOf("."));
}

/** The first digits of the node's id. */
export function nodeOfMember(member: string): string {
  return member.slice(0, member.indexOf("."));
}
