/** fdf4ef19 knows neither old species nor canaries of kept services. It gets no replica of them, and still calls them. */
import { expect, test } from "bun:test";
import { untilNodeSpecsKnown, untilRunning } from "../../cluster/fleet/hello_fixture.ts";
import { TestCluster, until } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

test.skipIf(whyNoReleasedBinary("fdf4ef19") !== undefined)(
  "an older node is named, gives its replica up, and reaches the old species",
  async () => {
    await using cluster = await TestCluster.start({ ann: {}, bob: { command: [await releasedBinary("fdf4ef19")] } });
    const [ann, bob] = [cluster.node("ann"), cluster.node("bob")];
    await untilNodeSpecsKnown(cluster.nodes);
    await ann.deploy("hello", 'export const greet = (): string => "old";', ["--keep", "every-node"]);
    await bob.deploy(
      "front",
      'import { greet } from "cell:hello";\nexport const ask = (): Promise<string> => greet();',
    );

    const { stderr } = await ann.deploy("hello", "export const greet = (): number => 2;", ["--parallel"]);
    expect(stderr).toContain("bob gets no replica: it runs a cell that is too old for --parallel and --canary");
    await untilRunning(bob, ["ann:1", "ann:2"]);
    // The caller learns of the instances a moment after its agent.
    await until(
      async () => await bob.call<string>("front", "ask").catch(String) === "old",
      "the old species to answer",
    );
    expect(await bob.call<number>("hello", "greet")).toBe(2);
    expect((await bob.json<{ refused: object }>(["status", "--all", "--json"])).refused).toMatchObject({
      malformed: 0,
    });
  },
  BUILD_MS_MAX,
);
