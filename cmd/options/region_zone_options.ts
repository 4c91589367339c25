import { type InitResult, nodeFile } from "../../lib/host/home/mod.ts";
import { ambiguousAmounts, unreadTomlFiles } from "../../lib/host/toml/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** The help texts of `--region` and `--zone`, for commands that may create a node. */
export const REGION = 'where this node is (default: "default")';
export const ZONE = 'a part of the region that fails as one (default: "default")';

/** A node's location, from `--region` and `--zone`. */
export interface NodeLocation {
  region?: string;
  zone?: string;
}

/**
 * Warns of settings that may not apply as intended: a misnamed file, an ambiguous amount, or a location that changed
 * after the agent started.
 */
export function sayUnread({ home, isMoved }: Pick<InitResult, "home" | "isMoved">, isRunning: boolean): void {
  warn([...unreadTomlFiles(home, "node.toml"), ...ambiguousAmounts(nodeFile())]);
  if (isMoved && isRunning) say("the agent that runs has not read where this node is: cell restart nucleus");
}
