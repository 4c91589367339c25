/** Returns ` --on NODE` to append to a suggested command, or "" for the local node. */
export function onOption(node: string | undefined): string {
  return node === undefined ? "" : ` --on ${node}`;
}

/** Returns ` on NODE` to append to a message, or "" for the local node. */
export function onNode(node: string | undefined): string {
  return node === undefined ? "" : ` on ${node}`;
}
