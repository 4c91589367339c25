import { expect, setDefaultTimeout, test } from "bun:test";
import { type ClusterNode, COMMAND, TestCluster, until } from "../../harness/mod.ts";
import { releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

// The released binary may have to be built first.
setDefaultTimeout(600_000);

const GREETER = `
export function greet(name: string): string { return \`\${process.env["WORD"]}, \${name}!\`; }
export function pid(): number { return process.pid; }
`;
/** Breaks callers of `greet`. */
const OTHER_GREETER = GREETER.replace("name: string", "name: string, times: number");

const why = whyNoReleasedBinary();

/** What a node keeps across restarts. */
async function pictureOf(node: ClusterNode): Promise<object> {
  const [{ services, heartbeatMs }, status, tokens, members] = await Promise.all([
    node.status(),
    node.cluster(),
    node.ask("tokens"),
    node.members(),
  ]);
  const { cluster, nodeId, region, zone, authority, network } = status;
  const names = members.map(({ name, id }) => `${name} ${id}`);
  return { services, heartbeatMs, cluster, nodeId, region, zone, authority, network, tokens, names };
}

/** Ends what runs, starts the agent of another version, and waits until all is there that was there before. */
async function reopen(node: ClusterNode, command: string[]): Promise<void> {
  await until(async () => (await node.cell(["health"])).exit === 0, `${node.name} to be healthy`);
  const before = await pictureOf(node);
  await node.ok(["down"]);
  node.command = command;
  await node.up();
  let now: object | undefined;
  await until(
    async () => Bun.deepEquals(now = await pictureOf(node), before),
    () => `${node.name} to be as before:\n${Bun.inspect(before)}\nfound:\n${Bun.inspect(now)}`,
  );
}

test.skipIf(why !== undefined)(
  `a home of the released version opens whole, and what is written into it then opens in that version (${
    why ?? "built"
  })`,
  async () => {
    const released = [await releasedBinary()];
    const old = { command: released };
    await using cluster = TestCluster.ofHomes({
      first: { ...old, region: "eu", zone: "attic" },
      second: old,
      third: old,
    });
    const [first, second, third] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    await Promise.all(cluster.nodes.map((node) => node.up()));
    const deployAll = async (name: string, ...releases: [source: string, ...args: string[]][]) => {
      for (const [source, ...args] of releases) await first.deploy(name, source, ["--observe", "0", ...args]);
    };
    await Promise.all([
      deployAll("greeter", [GREETER, "--env", "WORD=Hello"], [OTHER_GREETER, "--env", "WORD=Good day", "--parallel"]),
      deployAll("many", [GREETER, "--max", "4", "--env", "WORD=Hi"]).then(() => first.ok(["scale", "many", "3"])),
      deployAll("stopped", [GREETER, "--min", "0", "--idle", "1h"]).then(() => first.ok(["stop", "stopped"])),
      first.token().then((token) => second.join(token)),
    ]);
    const token = await first.token();

    await reopen(first, COMMAND);
    expect(await first.call<string>("greeter", "greet", "Ada", "2")).toBe("Good day, Ada!");
    expect(await first.call<string>("many", "greet", "Ada")).toBe("Hi, Ada!");
    await third.join(token);
    await cluster.untilAgreed();

    await first.deploy("many", `${GREETER}export const more = (): string => "more";`, ["--observe", "0"]);
    await first.ok(["rm", "stopped"]);
    await first.ok(["restart", "greeter"]);
    await reopen(first, released);
    expect(await first.call<string>("many", "more")).toBe("more");
    expect(await first.call<string>("greeter", "greet", "Ada", "2")).toBe("Good day, Ada!");
    await cluster.untilAgreed();
  },
);
