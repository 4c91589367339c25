import { beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { join } from "node:path";
import { BINARY, type ClusterNode, COMMAND, TestCluster } from "../../harness/mod.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { IN_PLACE, install } from "../fixtures/upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

const ECHO = `
export interface Item { name: string; at: Date; bytes: Uint8Array }
export async function* repeat(item: Item, times: number): AsyncGenerator<Item> {
  for (let n = 0; n < times; n++) yield item;
}
`;
/** The service `answers`, with a union that has no common tag. */
const ANSWERS = `
type Answer = { data: { id: number }; error: null } | { data: null; error: { message: string } };
export function answer(value: Answer): Answer { return value; }
`;
const ANSWER = '{"data":{"id":1},"error":null}';
const ITEM = '{"name":"Ada","at":"2026-01-02T03:04:05.678Z","bytes":"AAEC/w=="}';
const SCRIPT = `
import { connect } from ${JSON.stringify(join(import.meta.dir, "../../../sdk/portable/mod.ts"))};
console.log(await connect(process.argv[2]).then(async (client) => (await client.methods()).join(), String));
`;

async function callAnswers(node: ClusterNode): Promise<void> {
  expect((await node.ok(["call", "answers", "answer", ANSWER])).stdout).toBe(`${ANSWER}\n`);
}

/** Calls a service from `node` over each transport. */
async function callOver(transports: readonly string[], node: ClusterNode, service: string): Promise<void> {
  await Promise.all(transports.map(async (transport) => {
    const { stdout } = await node.ok(["call", service, "repeat", ITEM, "3"], { env: { CELL_TRANSPORT: transport } });
    expect(stdout, `${service} over ${transport}`).toBe(`${ITEM}\n`.repeat(3));
  }));
}

const why = whyNoReleasedBinary(NEWEST_RELEASE);
describe.skipIf(why !== undefined)(`${NEWEST_RELEASE} and this version (${why ?? "built"})`, () => {
  let released: string[];
  beforeAll(async () => {
    released = [await releasedBinary(NEWEST_RELEASE)];
  });

  test.concurrent("call each other in one home, over a socket and in shared memory", async () => {
    await using cluster = TestCluster.ofHomes(1);
    const [node] = cluster.nodes as [ClusterNode];
    const echo = node.write("echo.ts", ECHO);
    const older = node.start(["run", echo, "--name", "older"], { command: released });
    const newer = node.start(["run", echo, "--name", "newer"]);
    const answers = node.start(["run", node.write("answers.ts", ANSWERS)]);
    await Promise.all([older.serving(), newer.serving(), answers.serving()]);
    await callAnswers(node);
    await callOver(["uds", "shm"], node, "older");
    node.command = released;
    await callOver(["uds", "shm"], node, "newer");
    await callAnswers(node);
  });

  test.concurrent("understand each other's commands, and one takes the place of the other while services run", async () => {
    await using cluster = TestCluster.ofHomes(1);
    const [node] = cluster.nodes as [ClusterNode];
    const manage = async (folder: string) => {
      await node.deploy(`${folder}/managed`, ECHO, ["--instances", "2"]);
      await node.ok(["restart", "managed"]);
      expect((await node.json<unknown[]>(["ps", "managed", "--json"])).length).toBe(2);
      await node.ok(["logs", "managed"]);
      await node.ok(["rm", "managed"]);
    };
    install(node, released[0]!);
    await node.up();
    await node.deploy("kept", ECHO);
    node.command = COMMAND;
    await manage("first");

    install(node, BINARY);
    // The old agent starts a worker of the new version.
    await node.deploy("between", ECHO);
    await IN_PLACE.run(node);
    node.command = released;
    await manage(".");
    for (const service of ["kept", "between"]) await callOver(["shm"], node, service);
  });

  test.concurrent("call and manage each other across nodes", async () => {
    await using cluster = await TestCluster.start({ older: { command: released }, newer: {} });
    const [older, newer] = cluster.nodes as [ClusterNode, ClusterNode];
    // Each builds what the other one is to run.
    await Promise.all([
      older.deploy("from-older", ECHO, ["--on", "newer"]),
      newer.deploy("from-newer", ECHO, ["--on", "older"]),
    ]);
    await callOver(["quic", "tls"], older, "from-older");
    await callOver(["quic", "tls"], newer, "from-newer");
    for (const node of cluster.nodes) {
      expect((await node.json<unknown[]>(["ps", "--all", "--json"])).length).toBe(2);
    }
    const trip = await newer.json<{ estimatedMs: number | null; measuredMs: number }>([
      "rtt",
      "older",
      "--probe",
      "--json",
    ]);
    expect(trip.measuredMs).toBeGreaterThan(0);
    await older.ok(["logs", "newer/from-older"]);
    await newer.ok(["logs", "older/from-newer"]);
    expect((await newer.ok(["logs", "--all"])).stdout).toContain(" older/from-newer@");
    const searched = await newer.ok(["logs", "--all", "--since", "1h", "--grep", "is up"]);
    expect(searched.stdout).toMatch(/^(?:.* is up.*\n)+$/);
    expect(searched.stdout).toContain(" older/from-newer@");
    expect(searched.stderr).toContain("node older keeps only the last 8 MiB");
    expect((await older.ok(["logs", "newer/from-older", "--since", "1h"])).stdout).toContain(" from-older@");
    const script = (node: ClusterNode, service: string) =>
      node.cell([node.write("script.ts", SCRIPT), service], { command: [process.execPath] });
    expect(await script(newer, "from-newer")).toMatchObject({ exit: 0, stdout: "repeat\n" });
    expect(await script(older, "from-older")).toMatchObject({ exit: 0, stdout: "repeat\n" });
    await newer.deploy("answers", ANSWERS);
    await callAnswers(older);
  });
});
