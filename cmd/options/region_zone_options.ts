import { type InitResult, nodeFile } from "../../lib/host/home/mod.ts";
import { ambiguousAmounts, unreadTomlFiles } from "../../lib/host/toml/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { given } from "./given_options.ts";

/** The help texts of `--region` and `--zone`, for commands that may create a node. */
export const REGION = 'where this node is (default: "default")';
export const ZONE = 'a part of the region that fails as one (default: "default")';

/** A node's location, from `--region` and `--zone`. */
export interface NodeLocation {
  region?: string;
  zone?: string;
}

/** Returns the location from a command's options, without the parts that were not given. */
export function locationOf({ region, zone }: { region?: string | undefined; zone?: string | undefined }): NodeLocation {
  return given({ region, zone });
}

/**
 * Warns of settings that may not apply as intended: a misnamed file, an ambiguous amount, or a location that changed
 * after the agent started.
 */
export function sayUnread({ home, isMoved }: Pick<InitResult, "home" | "isMoved">, isRunning: boolean): void {
  warn([...unreadTomlFiles(home, "node.toml"), ...ambiguousAmounts(nodeFile())]);
  if (isMoved && isRunning) say("the agent that runs has not read where this node is: cell restart nucleus");
}
