import type { Case, Measurement } from "../../harness/mod.ts";
import type { PacedAnswer } from "../../load/paced.ts";
import { KeptCluster, waitFor } from "./cluster_fixture.ts";

const CALLS_PER_SECOND = 1_000;
/** The load goes on for this long before and after each change. */
const MARGIN_MS = 500;

/** Calls of a method that is not idempotent, at a fixed rate, while its replicas change. */
export const calls: Case = {
  name: "fleet-calls",
  summary: "calls that fail during a roll-out, a move, a drain and a join, under 1,000 calls/s",
  needsBinary: true,
  async measure(context) {
    const cluster = await KeptCluster.start(context, 3);
    const { first, homes } = cluster;
    await first.cell("deploy", cluster.nextVersion("hello"), "--keep", "2");
    const client = first.startClient("paced_client.ts", "hello");
    await client.answer();
    const during = async (change: () => Promise<unknown>): Promise<PacedAnswer> => {
      await client.ask({ callsPerSecond: CALLS_PER_SECOND });
      await Bun.sleep(MARGIN_MS);
      await change();
      await Bun.sleep(MARGIN_MS);
      return await client.ask({ stop: true }) as PacedAnswer;
    };
    const changes = {
      "a roll-out": () => first.cell("deploy", cluster.nextVersion("hello")),
      "a move": async () => {
        const holders = await cluster.nodesOf("hello");
        await first.cell("move", "hello", holders[0]!, [...homes.keys()].find((name) => !holders.includes(name))!);
      },
      "a drain": async () => first.cell("drain", (await cluster.nodesOf("hello"))[0]!),
      // One node has both replicas by now, so the node that joins takes one of them.
      "a join": async () => {
        await cluster.join();
        await waitFor("a replica on the new node", async () => (await cluster.nodesOf("hello")).length === 2);
      },
    };
    const atRest = await during(() => Bun.sleep(MARGIN_MS));
    const measurements: Measurement[] = [];
    for (const [name, change] of Object.entries(changes)) {
      const { calls, failed, reasons } = await during(change);
      if (failed > 0) context.progress(`${name}: ${JSON.stringify(reasons)}`);
      measurements.push({
        metric: `failed of ${calls.toLocaleString("en-US")} calls during ${name}`,
        unit: "calls",
        value: failed,
        reference: "without a change",
        referenceValue: atRest.failed,
        target: { valueMax: 0 },
      });
    }
    return measurements;
  },
};
