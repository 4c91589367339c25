import { readFileSync } from "node:fs";
import { MIB, SECOND, sum } from "../../../lib/base/mod.ts";
import { until } from "../../../test/harness/mod.ts";
import { median, percentile } from "../../harness/mod.ts";
import { cpuClockOf, readOwnCosts } from "../read_process_costs.ts";
import { Customer, ORDERS_SHOWN } from "./customer.ts";
import type { RunningShop, ShopBuild } from "./shop_build.ts";

/** This many customers order at once. */
export const CUSTOMERS = 32;

/** The figures of one round. CPU times are for one order. */
export interface Sample {
  rate: number;
  p50Ms: number;
  p99Ms: number;
  aloneMs: number;
  servingCpuMs: number;
  cpuMs: number;
  servingMib: number;
  mib: number;
}

/** Waits until the shop answers, and logs its customers in. */
export async function registerCustomers({ httpsPort }: RunningShop, { certificate }: ShopBuild): Promise<Customer[]> {
  const chain = readFileSync(certificate.chain, "utf8");
  const customers = Array.from({ length: CUSTOMERS }, (_, index) => new Customer(`customer${index}`, httpsPort, chain));
  let failure: unknown;
  const answers = () => customers[0]!.browse().then(() => true, (error) => void (failure = error));
  await until(answers, () => `the shop's page: ${failure}`);
  for (const customer of customers) await customer.register();
  return customers;
}

/** All customers order at once, and then one alone. The rate and the CPU time count until the last receipt is stored. */
export async function measureRound(shop: RunningShop, customers: readonly Customer[]): Promise<Sample> {
  const serving = shop.servingPids();
  const follower = shop.followerPids();
  const servingCpu = startCpuTimer(serving);
  const followerCpu = startCpuTimer(follower);
  const startedMs = performance.now();
  const latenciesMs = await orderUntilBilled(customers);
  const orders = latenciesMs.length;
  return {
    rate: orders * SECOND / (performance.now() - startedMs),
    p50Ms: median(latenciesMs),
    p99Ms: percentile(latenciesMs, 0.99),
    servingCpuMs: servingCpu() / orders,
    cpuMs: (servingCpu() + followerCpu()) / orders,
    servingMib: privateMib(serving),
    mib: privateMib([...serving, ...follower]),
    aloneMs: median(await orderUntilBilled(customers.slice(0, 1))),
  };
}

/** Resolves to the latency of each order, in milliseconds. */
async function orderUntilBilled(customers: readonly Customer[]): Promise<number[]> {
  const latenciesMs: number[] = [];
  await Promise.all(customers.map(async (customer) => {
    for (let order = 0; order < ORDERS_SHOWN; order++) {
      await customer.browse();
      latenciesMs.push(await customer.buy());
    }
  }));
  for (const customer of customers) await until(() => customer.hasReceipts(), "the receipts");
  return latenciesMs;
}

/** Returns a function that tells the CPU time of these processes since now, in milliseconds. */
function startCpuTimer(pids: readonly number[]): () => number {
  const clocks = pids.map(cpuClockOf);
  const readMs = (): number => sum(clocks.map((clock) => clock()));
  const startedMs = readMs();
  return () => readMs() - startedMs;
}

function privateMib(pids: readonly number[]): number {
  return sum(pids.map((pid) => readOwnCosts(pid).privateBytes)) / MIB;
}
