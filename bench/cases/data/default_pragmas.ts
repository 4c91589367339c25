import { SECOND } from "../../../lib/base/mod.ts";
import { type Case, compare, interleave } from "../../harness/mod.ts";
import { DataCluster, rowsSource, startCaller } from "./data_cluster.ts";

const DATABASE_MEGABYTES = 100;
const CALLERS = 64;

/** A program that sets no pragma, and so commits with a rollback journal. */
export const defaultPragmas: Case = {
  name: "data-defaults",
  summary: "writes to a large database with SQLite's defaults, with three copies and with none",
  needsBinary: true,
  async measure(context) {
    const cluster = await DataCluster.start(context, 3);
    const start = async (name: string, hasCopies: boolean): Promise<() => Promise<number>> => {
      const home = await cluster.deploy(name, rowsSource(""), hasCopies);
      for (let megabytes = 0; megabytes < DATABASE_MEGABYTES; megabytes += 20) {
        await home.cell("call", name, "fill", "20");
      }
      if (hasCopies) await cluster.untilInSync(name);
      const client = await startCaller(home, name);
      return () => client.callsPerSecond(CALLERS, 2 * SECOND);
    };
    const samples = await interleave(
      { warmUps: 1, rounds: 7 },
      await start("copied", true),
      await start("alone", false),
    );
    const metric = `${CALLERS} callers, ${DATABASE_MEGABYTES} MB`;
    return [compare(samples, { metric, unit: "writes/s", reference: "no copies", target: { ratioMin: 0.5 } })];
  },
};
