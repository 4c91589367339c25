import { type InitResult, nodeFile } from "../../lib/host/home/mod.ts";
import { ambiguousAmounts, unreadTomlFiles } from "../../lib/host/toml/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** What `--region` and `--zone` say in a command that may be a node's first. */
export const REGION = 'where this node is (default: "default")';
export const ZONE = 'a part of the region that fails as one (default: "default")';

/** Where a node is to be, as the options of a command say. */
export interface NodeLocation {
  region?: string;
  zone?: string;
}

/** The options of a command that are given. */
export function locationOf({ region, zone }: { region?: string | undefined; zone?: string | undefined }): NodeLocation {
  return { ...(region === undefined ? {} : { region }), ...(zone === undefined ? {} : { zone }) };
}

/** Says which settings are not read as meant: a misnamed file, an ambiguous amount, a location that is newer than the agent. */
export function sayUnread({ home, isMoved }: Pick<InitResult, "home" | "isMoved">, isRunning: boolean): void {
  warn([...unreadTomlFiles(home, "node.toml"), ...ambiguousAmounts(nodeFile())]);
  if (isMoved && isRunning) say("the nucleus that runs has not read where this node is: cell restart nucleus");
}
