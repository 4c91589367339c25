/** The help text of `--on NODE`. */
export const ON_NODE = "do it on another node of the cluster: its name or id";

/** Returns ` --on NODE` to append to a suggested command, or "" for the local node. */
export function onOption(node: string | undefined): string {
  return node === undefined ? "" : ` --on ${node}`;
}

/** Returns ` on NODE` to append to a message, or "" for the local node. */
export function onNode(node: string | undefined): string {
  return node === undefined ? "" : ` on ${node}`;
}
