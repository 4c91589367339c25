import { expect } from "bun:test";
import type { StoredThing } from "./check_interface.ts";

/** Tells whether the process before it was still there when it began. Backups leave out files named `*.here`. */
const solo = (code: string): string => `
import { existsSync, rmSync, writeFileSync } from "node:fs";
const metAnother = existsSync("running.here");
writeFileSync("running.here", "");
process.on("SIGTERM", async () => rmSync("running.here", { force: true }));
export const start = (): { code: string; metAnother: boolean } => ({ code: "${code}", metAnother });
`;

/** fdf4ef19 keeps it in `swaps.json`. */
export const swapMode: StoredThing = {
  title: 'a service with swap = "after" still begins only when its old process has ended',
  async make(node) {
    node.write("solo/cell.toml", '[cell]\nswap = "after"\n');
    node.write("solo/index.ts", solo("first"));
    await node.ok(["deploy", "./solo"]);

    return async () => {
      // No cell.toml stands beside this file: only the home knows the mode.
      await node.deploy("solo", solo("second"), ["--observe", "0"]);
      expect(await node.call<object>("solo", "start")).toEqual({ code: "second", metAnother: false });
    };
  },
};
