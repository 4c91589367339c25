/** fdf4ef19 knows no stages, so no stage starts where one of its processes would let it into production. */
import { expect, test } from "bun:test";
import { TestCluster, until } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";
import { IN_PLACE, install } from "./upgrade_methods.ts";

const WEB = `export async function run(words: string[]): Promise<string> {
  const { stdout, stderr } = Bun.spawn(words, { stderr: "pipe" });
  return (await new Response(stdout).text() + await new Response(stderr).text()).trim();
}`;

test.skipIf(whyNoReleasedBinary("fdf4ef19") !== undefined)(
  "old clients, workers and store members let nothing cross",
  async () => {
    const old = await releasedBinary("fdf4ef19");
    await using cluster = await TestCluster.start({ bob: { command: [old] }, ann: {} });
    const ann = cluster.node("ann");
    const bob = cluster.node("bob");
    await bob.ok(["down"]);
    install(bob, old);
    await bob.up();
    await bob.deploy("billing", 'export const token = (): string => "live";');
    ann.write("cell.toml", `[cell.capsid]\nread = ["${old}"]\n`);
    const deploy = (
      stage: string,
      node: string,
    ) => ["deploy", ann.write("web.ts", WEB), "--stage", stage, "--where", `node=${node}`];
    const oldClient = (stage: string, ...words: string[]) =>
      ann.call<string>("web", "run", `words:=${JSON.stringify([old, ...words])}`, "--stage", stage);
    const untilAnswered = (...words: string[]) =>
      until(async () => (await ann.cell(words)).exit === 0, `cell ${words.join(" ")}`);

    await untilAnswered("call", "billing", "token");
    await ann.ok(deploy("one", "ann"));
    expect(await oldClient("one", "call", "billing", "token")).toContain("belongs to the stage one");
    await ann.ok(["rm", "--stage", "one"]);

    await bob.ok(["deploy", "consensus"]);
    await untilAnswered("kv", "put", "color", "live");
    expect((await ann.cell(deploy("two", "ann"))).stderr).toContain("the store runs on bob");

    await IN_PLACE.run(bob);
    await until(
      async () => (await ann.cell(deploy("two", "bob"))).stderr.includes("cell restart billing"),
      "bob to name its old worker",
    );
    await bob.ok(["restart", "billing"]);
    await untilAnswered(...deploy("two", "bob"));
    await untilAnswered("kv", "get", "color");
    expect(await oldClient("two", "call", "billing", "token")).toContain("belongs to the stage two");
    await oldClient("two", "kv", "put", "color", "trial");
    expect((await ann.ok(["kv", "get", "color", "--stage", "two"])).stdout.trim()).toBe("trial");
    expect((await ann.ok(["kv", "get", "color"])).stdout.trim()).toBe("live");
  },
  BUILD_MS_MAX,
);
