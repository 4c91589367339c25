import { expect, setDefaultTimeout, test } from "bun:test";
import { TestCluster } from "../../harness/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "./released_binary.ts";
import { makeLeader } from "./store_member_controls.ts";

setDefaultTimeout(BUILD_MS_MAX);

const TAKER = `
import { connect } from "cell";
export async function take(): Promise<void> {
  await (await connect("consensus")).call("set_rule", [{ prefix: "", caller: "taker", access: "admin" }]);
}
`;

const why = whyNoReleasedBinary("fdf4ef19");

test.skipIf(why !== undefined)(
  `a service on a node of fdf4ef19 sets rules, and a member there obeys their taking back (${why ?? "built"})`,
  async () => {
    await using cluster = await TestCluster.start({
      newer: {},
      older: { command: [await releasedBinary("fdf4ef19")] },
    });
    const newer = cluster.node("newer");
    const older = cluster.node("older");
    await newer.ok(["deploy", "consensus"]);
    await older.ok(["deploy", older.write("taker.ts", TAKER)]);
    // The only member asks the older agent about the caller, and that agent lacks the method.
    await older.ok(["call", "taker", "take"]);
    expect((await newer.cell(["kv", "put", "a", "b"])).stderr).toContain("needs the right");
    await newer.ok(["call", "consensus", "set_rule", "prefix=", "caller=cell", "access=admin"]);

    await older.ok(["deploy", "consensus"]);
    await makeLeader(older, 2);
    await older.ok(["kv", "put", "a", "b"]);
    expect(await older.call<object[]>("consensus", "rules")).toHaveLength(2);
  },
);
