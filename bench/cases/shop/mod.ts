/** A whole application on Cell and on the usual stack. `docs/internals/benchmarks/shop.md` says what each side does. */
import { type Case, compare, type Measurement, skipsWithout, takeTurns, type Target } from "../../harness/mod.ts";
import { startOnCell } from "./on_cell.ts";
import { startOnNode } from "./on_node.ts";
import { CUSTOMERS, measureRound, registerCustomers, type Sample } from "./rounds.ts";
import { buildShop, type RunningShop } from "./shop_build.ts";

export { buildShop };

const ROUNDS = { warmUps: 5, rounds: 15 };

const METRICS: Record<keyof Sample, { metric: string; unit: string }> = {
  rate: { metric: `orders, ${CUSTOMERS} customers`, unit: "1/s" },
  p50Ms: { metric: "p50 of an order", unit: "ms" },
  p99Ms: { metric: "p99 of an order", unit: "ms" },
  aloneMs: { metric: "p50, one customer", unit: "ms" },
  cpuMs: { metric: "CPU time of an order", unit: "ms" },
  servingCpuMs: { metric: "CPU time, first node", unit: "ms" },
  mib: { metric: "private memory", unit: "MiB" },
  servingMib: { metric: "private memory, first node", unit: "MiB" },
};

type Pragma = "FULL" | "NORMAL";

const TARGETS: Record<Pragma, Partial<Record<keyof Sample, Target>>> = {
  FULL: { rate: { ratioMin: 2 }, aloneMs: { ratioMax: 1.3 }, mib: { ratioMax: 0.5 } },
  NORMAL: { rate: { ratioMin: 1.6 } },
};

export const shop: Case = {
  name: "shop",
  summary: "examples/shop, beside Caddy, Node under pm2 and Litestream (needs micromamba, python3 and openssl)",
  needsBinary: true,
  async measure(context) {
    if (["micromamba", "python3", "openssl"].some((tool) => skipsWithout(context, tool))) return [];
    const build = await buildShop(context);
    const side = async (running: RunningShop): Promise<() => Promise<Sample>> => {
      const customers = await registerCustomers(running, build);
      return () => measureRound(running, customers);
    };
    const samples = await takeTurns(ROUNDS, {
      cell: await side(await startOnCell(context, build)),
      FULL: await side(await startOnNode(context, build, "FULL")),
      NORMAL: await side(await startOnNode(context, build, "NORMAL")),
    });
    const row = (key: keyof Sample, pragma: Pragma): Measurement => {
      const target = TARGETS[pragma][key];
      return compare(
        { ours: samples.cell.map((sample) => sample[key]), reference: samples[pragma].map((sample) => sample[key]) },
        { ...METRICS[key], reference: `usual stack, ${pragma}`, ...target && { target } },
      );
    };
    return (Object.keys(METRICS) as (keyof Sample)[]).flatMap((key) => [row(key, "FULL"), row(key, "NORMAL")]);
  },
};
