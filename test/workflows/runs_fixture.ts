/** A service with a workflow for the tests of `cell runs`, of sleep and of deploys. */
import type { RunView } from "../../lib/service/agent_api/mod.ts";
import { type Finished, until } from "../harness/mod.ts";

/** Runs `cell` against one home. */
export type Cell = (args: string[]) => Promise<Finished>;

/** An order is charged, unless its key begins with "bad" and no repair has come, and waits for its confirmation. */
export const ORDERS = `
import { existsSync, writeFileSync } from "node:fs";
import { method, signal, step } from "cell";
const confirmed = signal<void>("confirmed");
export const confirm = (id: string): Promise<void> => confirmed.send(id);
export const repair = (): void => writeFileSync("repaired", "");
export const order = method({ shardBy: "id", workflow: true, retries: 0 }, async (id: string): Promise<void> => {
  await step("charge", (): number => {
    if (id.startsWith("bad") && !existsSync("repaired")) throw new Error("declined " + id);
    return 5;
  });
  await confirmed.wait("3d");
  await step("ship", (): void => {});
});
export async function orderMany(count: number): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, index) => order("many-" + index)));
}
`;

/** Waits until the run of a key is in a state, and returns it. */
export function untilRun(cell: Cell, key: string, state: RunView["state"], service = "orders"): Promise<RunView> {
  let last: Finished | undefined;
  const find = async (): Promise<RunView | undefined> => {
    last = await cell(["runs", service, key, "--json"]);
    const runs: RunView[] = last.exit === 0 ? JSON.parse(last.stdout).runs : [];
    return runs.find((run) => run.state === state);
  };
  return until(find, () => `the run ${key} to be ${state}: ${last?.stdout}${last?.stderr}`);
}
