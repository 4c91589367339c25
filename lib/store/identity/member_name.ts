/** The number of digits of the node id in a member's name. */
const NODE_DIGITS = 8;
const CHANCE_DIGITS = 4;

/** Returns a new member name from its node, its folder number and a random part: "5d6d4c43.1.ebea". */
export function newMemberName(nodeId: string, folder: number): string {
  return `${nodeId.slice(0, NODE_DIGITS)}.${folder}.${crypto.randomUUID().slice(0, CHANCE_DIGITS)}`;
}

/** Returns the "NODE.FOLDER" part of a member's name. A folder has one member at a time. */
export function locationOfMember(member: string): string {
  return member.slice(0, member.lastIndexOf("."));
}

/** Returns the part of a member's name that has the first digits of its node's id. */
export function nodeOfMember(member: string): string {
  return member.slice(0, member.indexOf("."));
}
