import { CellError, NODE_NAME } from "../../base/mod.ts";

/** Throws INVALID_ARGUMENT unless `name` is a valid node name for `node.toml`. */
export function assertNodeName(name: string): void {
  if (NODE_NAME.test(name)) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `naming a node: expected 1 to 63 letters, digits, dots, hyphens and underscores, the first and the last a letter ` +
      `or digit, found ${JSON.stringify(name.slice(0, 64))}`,
  );
}
