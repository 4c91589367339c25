/** The service that the stories of services deploy, a caller of it, and the conditions that they wait for. */
import type { FleetStatus, KeptService } from "../../../lib/service/agent_api/mod.ts";
import { type ClusterNode, until } from "../../harness/mod.ts";

/** A version of the service; all have one species. `word` is what it answers, behind it the variable MARK. */
export function helloSource(word: string): string {
  return `export async function greet(): Promise<string> {
  await Bun.sleep(2);
  return "${word}" + (process.env.MARK ?? "");
}
`;
}

/** A version that ends as it starts. */
export const CRASHING_SOURCE = `${helloSource("bad")}throw new Error("no database");\n`;

/** Eight callers make about 200 calls a second. The method is not idempotent, so no call that has begun is made again. */
const CALLER_SOURCE = `import { connect } from "cell";
const hello = await connect("hello");
const counts = { answered: 0, failures: [] as string[] };
async function keepCalling(): Promise<never> {
  for (;;) {
    await hello.call("greet", []).then(() => counts.answered++, (error) => counts.failures.push(String(error)));
    await Bun.sleep(35);
  }
}
for (let caller = 0; caller < 8; caller++) void keepCalling();
export function count(): { answered: number; failures: string[] } {
  return { answered: counts.answered, failures: counts.failures.slice(0, 5) };
}
`;

/** Calls hello from `node` while `change` runs, and some time before and after. Returns the first failures. */
export async function failuresDuring(node: ClusterNode, change: () => Promise<void>): Promise<string[]> {
  const caller = await node.serve("caller.ts", CALLER_SOURCE);
  const count = () => node.call<{ answered: number; failures: string[] }>("caller", "count");
  const more = async (): Promise<void> => {
    const { answered } = await count();
    await until(async () => (await count()).answered > answered + 100, "a hundred more answers");
  };
  try {
    await more();
    await change();
    await more();
    return (await count()).failures;
  } finally {
    await caller.kill();
  }
}

/** Waits until `node` knows hello in a state for which `holds` is true. */
export async function untilKept(
  node: ClusterNode,
  holds: (kept: KeptService) => boolean,
  what: string,
): Promise<KeptService> {
  let kept: KeptService | null = null;
  return await until(async () => {
    kept = await node.ask<KeptService | null>("kept", "hello");
    return kept !== null && holds(kept) ? kept : undefined;
  }, () => `${node.name} to see ${what}: ${JSON.stringify(kept)}`);
}

/** Waits until the catalog of `node` has exactly these instances of hello, each written as `NODE:RELEASE`. */
export async function untilRunning(node: ClusterNode, expected: readonly string[]): Promise<void> {
  let found = "";
  await until(async () => {
    found = (await node.discover("hello")).map(({ node, release }) => `${node}:${release}`).sort().join(" ");
    return found === expected.toSorted().join(" ");
  }, () => `${node.name} to discover ${expected.join(" ")}, not ${found}`);
}

/** Waits until each of `nodes` has the records of all of them. */
export async function untilNodeSpecsKnown(nodes: readonly ClusterNode[]): Promise<void> {
  for (const observer of nodes) {
    await until(async () => {
      const known = (await observer.ask<FleetStatus>("fleet")).nodes.filter(({ canKeep }) => canKeep);
      return nodes.every(({ name }) => known.some((node) => node.name === name));
    }, `${observer.name} to know the labels of all nodes`);
  }
}

/** The names of the nodes that have a share. */
export function chosenNodes({ holders }: KeptService): string[] {
  return holders.filter(({ wanted }) => wanted > 0).map(({ node }) => node);
}
