/** Today's commands send properties that the agent of fdf4ef19 does not know. */
import { expect, test } from "bun:test";
import { BINARY, TestCluster } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";

const SOURCE = "export const one = (): number => 1;";

test.skipIf(whyNoReleasedBinary("fdf4ef19") !== undefined)(
  "today's commands deploy and scale through an older agent, and name what it is too old for",
  async () => {
    await using cluster = await TestCluster.start({ ann: {}, bob: { command: [await releasedBinary("fdf4ef19")] } });
    const [ann, bob] = [cluster.node("ann"), cluster.node("bob")];
    const today = { command: [BINARY] };
    ann.write("burn/cell.toml", '[cell.biology]\ncpu_target = "50%"\n');
    await ann.ok(["deploy", ann.write("burn/burn.ts", SOURCE), "--on", "bob"]);
    await bob.ok(["scale", "burn", "--auto"], today);
    await bob.ok(["deploy", bob.write("hello/hello.ts", SOURCE), "--keep", "1"], today);
    bob.write("hello/cell.toml", '[cell.cluster]\nnear = "20ms"\n');
    expect(await bob.cell(["deploy", "hello/hello.ts"], today)).toMatchObject({
      exit: 1,
      stderr: expect.stringContaining("the agent is too old for nearMs"),
    });
  },
  BUILD_MS_MAX,
);
