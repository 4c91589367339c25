import { expect } from "bun:test";
import type { Timeline } from "../../../../lib/service/history/mod.ts";
import { until } from "../../../harness/mod.ts";
import { FROM_BACKUP } from "../upgrade_methods.ts";
import type { StoredThing } from "./check_interface.ts";

/** The node's history. */
export const history: StoredThing = {
  title: "the history has the deploys of the old version, and goes on",
  async make(node) {
    const deploy = (word: string): Promise<unknown> =>
      node.deploy("diary", `export const word = (): string => "${word}";`, ["--observe", "0"]);
    const untilRecorded = (release: number): Promise<Timeline["entries"]> =>
      until(async () => {
        const { entries } = await node.json<Timeline>(["history", "diary", "--json"]);
        const deploys = entries.filter(({ kind }) => kind === "deploy");
        return deploys.at(-1)?.release === release ? deploys : undefined;
      }, `release ${release} in the history`);
    await deploy("first");
    const before = await untilRecorded(1);

    return async (upgrade) => {
      await deploy("second");
      const after = await untilRecorded(2);
      // A node's backup has no history.
      if (upgrade !== FROM_BACKUP) expect(after.slice(0, -1)).toEqual(before);
    };
  },
};
