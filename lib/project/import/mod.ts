/**
 * `cell import`: reads a project that was not written for Cell, and proposes its `cell.toml` files.
 */
export type { Todo } from "./proposal.ts";
