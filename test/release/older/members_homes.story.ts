import { expect, setDefaultTimeout, test } from "bun:test";
import { type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { BUILD_MS_MAX, OLDER_RELEASES, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { stopReplaceStart, untilHealthy } from "../fixtures/upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

const GREETER = `
export function greet(name: string): string { return \`\${process.env["WORD"]}, \${name}!\`; }
export function pid(): number { return process.pid; }
`;
/** Breaks callers of `greet`. */
const OTHER_GREETER = GREETER.replace("name: string", "name: string, times: number");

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

/** Stops all nodes, starts them with this version, and waits until `node` has all that it had before. */
async function reopen(node: ClusterNode, other: ClusterNode): Promise<void> {
  await untilHealthy(node);
  const before = await pictureOf(node);
  await stopReplaceStart([node, other]);
  let now: object | undefined;
  await until(
    async () => Bun.deepEquals(now = await pictureOf(node), before),
    () => `${node.name} to be as before:\n${Bun.inspect(before)}\nfound:\n${Bun.inspect(now)}`,
  );
}

for (const commit of OLDER_RELEASES) {
  const why = whyNoReleasedBinary(commit);
  const title = `a member's home of ${commit} opens whole, and opens again after this version has written into it`;
  test.skipIf(why !== undefined)(`${title} (${why ?? "built"})`, async () => {
    const old = { command: [await releasedBinary(commit)] };
    await using cluster = TestCluster.ofHomes({
      first: { ...old, region: "eu", zone: "attic" },
      second: old,
      third: {},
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

    await cluster.untilAgreed([first, second]);
    await reopen(first, second);
    expect(await first.call<string>("greeter", "greet", "Ada", "2")).toBe("Good day, Ada!");
    expect(await first.call<string>("many", "greet", "Ada")).toBe("Hi, Ada!");
    await third.join(token);
    await cluster.untilAgreed();

    await first.deploy("many", `${GREETER}export const more = (): string => "more";`, ["--observe", "0"]);
    await first.ok(["rm", "stopped"]);
    await first.ok(["restart", "greeter"]);
    await reopen(first, second);
    expect(await first.call<string>("many", "more")).toBe("more");
    expect(await first.call<string>("greeter", "greet", "Ada", "2")).toBe("Good day, Ada!");
    await cluster.untilAgreed();
  });
}
