import { NOT_REACHABLE } from "../../lib/base/mod.ts";

/** What is left to do after a new public node has joined while others are lost. Each command ends in `remote`. */
export function replacementSteps(lost: readonly string[], delegatedName: string | undefined, remote: string): string[] {
  return lost.flatMap((node) => [
    `The public node ${node} is ${NOT_REACHABLE}. If it is gone for good, point its DNS records at this machine.`,
    ...delegatedName === undefined ? [] : [
      `Replace its NS record too. This prints the new one: cell domains delegate ${delegatedName}${remote}`,
    ],
    `Then take over what waits for it: cell data takeover ${node}${remote}`,
  ]);
}
