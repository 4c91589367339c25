import { join } from "node:path";
import { TOOLS } from "../tools.ts";
import type { Database } from "./database.ts";

/** bbolt with its defaults. */
export const bbolt: Database = {
  command: (port) => [join(TOOLS.bolt, "server"), String(port)],
  signal: "SIGURG",
  async connect(port) {
    const ask = async <T>(path: string): Promise<T> =>
      await (await fetch(`http://127.0.0.1:${port}${path}`, { method: "POST" })).json() as T;
    let turn = 0;
    await fetch(`http://127.0.0.1:${port}`);
    return { add: (id) => ask(`/add?${id}`), chores: [() => ask(`/rebuild?${turn++}`)], read: () => ask("/read") };
  },
};
