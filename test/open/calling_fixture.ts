import type { Stats } from "../../lib/dht/mod.ts";
import { type ClusterNode, until } from "../harness/mod.ts";

const EXCHANGE = `import { context, method } from "cell";
export const price = (coin: string): number => coin.length;
export const who = (): string => JSON.stringify(context().caller);
export const burn = method({ idempotent: true }, (ms: number): void => {
  console.log("burning");
  for (const endMs = performance.now() + ms; performance.now() < endMs;);
});
export async function* ticks(): AsyncGenerator<number> { yield* [1, 2]; }
`;

/** Writes the service `exchange`, which anyone may call, and returns its folder. */
export function writeExchange(node: ClusterNode, more: string = ""): string {
  node.write("exchange/cell.toml", '[cell.access]\nallow = ["*@*"]\n');
  return node.write("exchange/exchange.ts", EXCHANGE + more).replace(/\/exchange\.ts$/, "");
}

/** Deploys the role `dht`, and returns its port. */
export async function deployDht(node: ClusterNode, bootstrap?: string): Promise<string> {
  await node.ok(["deploy", "dht", "--port", "0", "--limits", "none", ...bootstrap ? ["--bootstrap", bootstrap] : []]);
  return (await node.json<Stats>(["dht", "stats", "--json"])).sockets[0]!.listen.split(":").at(-1)!;
}

/** Publishes `exchange` as open, and returns the author's key. */
export async function publishExchange(author: ClusterNode, folder: string = writeExchange(author)): Promise<string> {
  const args = ["registry", "publish", folder, "--open", "--json"];
  return (await author.json<{ authority: string }>(args)).authority;
}

/** Waits until `count` vouched hosts of alice/exchange answer. */
export async function untilHosts(caller: ClusterNode, count: number): Promise<void> {
  let said = "";
  await until(async () => {
    const { exit, stdout, stderr } = await caller.cell(["discover", "alice/exchange", "--json"]);
    said = stdout + stderr;
    return exit === 0 && (JSON.parse(stdout) as unknown[]).length === count;
  }, () => `${count} hosts: ${said}`);
}
