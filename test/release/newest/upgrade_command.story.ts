import { expect, test } from "bun:test";
import { toCellError } from "../../../lib/base/mod.ts";
import { connectService } from "../../../lib/service/mod.ts";
import { untilNodeSpecsKnown } from "../../cluster/fleet/hello_fixture.ts";
import { FREE_PORTS } from "../../gateway/test_gateway.ts";
import { BINARY, type ClusterNode, TestCluster, until } from "../../harness/mod.ts";
import { runs } from "../../upgrade/binaries.ts";
import { deployTelling, setToken, startsOf, tellingSource, untilAdopted } from "../fixtures/adopted_services.ts";
import { PATIENT_NODE } from "../fixtures/patient_node.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";
import { deployStock, expectItems, untilInSync } from "../fixtures/stock_service_fixture.ts";
import { untilVoting } from "../fixtures/store_member_controls.ts";
import { install, untilHealthy } from "../fixtures/upgrade_methods.ts";

const ROWS = `import { Database } from "bun:sqlite";
const database = new Database("notes.db");
database.run("PRAGMA busy_timeout = 10000; PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes (text)");
export function add(text: string): void { database.run("INSERT INTO notes VALUES (?)", [text]); }
export const list = (): string[] => database.query("SELECT text FROM notes").values().map(String);`;
const CALL_PAUSE_MS = 200;

/** Calls four services through `node`, each call once. `written` has the rows that each service has acknowledged. */
function startLoad(node: ClusterNode) {
  process.env["CELL_HOME"] = node.home;
  const written = { notes: [] as string[], stock: [] as string[] };
  const failures: string[] = [];
  let isStopped = false;
  const callers = (["notes", "stock", "spread", "kept"] as const).map(async (service) => {
    const client = await connectService(service);
    for (let count = 0; !isStopped; await Bun.sleep(CALL_PAUSE_MS)) {
      const row = `row-${count++}`;
      const call = service === "notes" || service === "stock"
        ? client.call("add", [row]).then(() => written[service].push(row))
        : client.call("tell", []);
      await call.catch((error) => failures.push(`${service}: ${toCellError(error).message}`));
    }
    await client.close();
  });
  const stop = async (): Promise<void> => {
    isStopped = true;
    await Promise.all(callers);
  };
  return { written, failures, stop, [Symbol.asyncDispose]: stop };
}

test.skipIf(process.platform !== "linux" || whyNoReleasedBinary(NEWEST_RELEASE) !== undefined)(
  `cell upgrade takes three nodes of ${NEWEST_RELEASE} with all kinds of services, and loses no call and no row`,
  async () => {
    await using cluster = TestCluster.ofHomes({ ann: PATIENT_NODE, bob: PATIENT_NODE, cid: PATIENT_NODE });
    const [ann, bob, cid] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
    for (const node of cluster.nodes) install(node, await releasedBinary(NEWEST_RELEASE));
    await cluster.form();
    await untilNodeSpecsKnown(cluster.nodes);
    const deployNotes = (node: ClusterNode, code: string, ...args: string[]) =>
      node.deploy("notes", tellingSource(code, ROWS), ["--observe", "0", ...args]);
    await Promise.all([
      deployNotes(ann, "one", "--env", "COLOR=red").then(() => setToken(ann, "notes", "sesame"))
        .then(() => deployNotes(ann, "two", "--env", "COLOR=green")),
      deployTelling(bob, "spread", "one", "--spread", "node", "--replicas", "3", "--env", "COLOR=blue")
        .then(() => Promise.all(cluster.nodes.map((node) => setToken(node, "spread", "shared")))),
      deployTelling(cid, "kept", "one", "--keep", "2").then(() => deployStock(cid, ["copies = 3"])),
    ]);
    // Roles stay their nodes' own, and may differ. The node on which the command runs lacks their package.
    await Promise.all([bob, cid].map((node) => node.ok(["deploy", "gateway", ...FREE_PORTS, "--hosts", node.name])));
    await untilVoting(ann, 3);
    await untilInSync(ann, 3);
    await untilHealthy(ann, "--all");
    const starts = () => [startsOf(ann, "notes"), ...cluster.nodes.map((node) => startsOf(node, "spread"))];
    const before = starts();

    await using load = startLoad(bob);
    await until(() => load.written.notes.length > 0 && load.written.stock.length > 0, "the first rows");
    const { stdout, stderr } = await ann.ok(["upgrade"], { command: [BINARY] });
    expect(stdout.match(/\bupgraded\b/g), stdout).toHaveLength(3);
    expect(stderr).toContain("- spread: a deploy, a rollback and a secret reach all nodes");
    expect(stderr).not.toContain("compared");
    expect(await ann.ask("kept", "notes")).toMatchObject({ isPinned: true });
    await untilAdopted("notes", ann);
    await untilAdopted("spread", ann, bob, cid);
    await untilInSync(ann, 3);
    await load.stop();
    expect(load.failures).toEqual([]);
    // The upgrade renews each worker once, and the adoption restarts none.
    expect(starts()).toEqual(before.map((count) => count + 1));
    for (const node of cluster.nodes) expect(await runs(node, BINARY), node.name).toBe(true);
    expect(await sameFile(`/proc/${await cid.agentPid()}/exe`, BINARY)).toBe(true);
    await expectItems(cid, load.written.stock);

    const tell = (service: string): Promise<string> => cid.call<string>(service, "tell");
    expect([await tell("notes"), await tell("spread")]).toEqual(["two green sesame", "one blue shared"]);
    await Promise.all([cid.ok(["rollback", "notes"]), setToken(cid, "spread", "changed")]);
    expect([await tell("notes"), await tell("spread")]).toEqual(["one red sesame", "one blue changed"]);
    await Promise.all([deployNotes(bob, "three"), bob.ok(["scale", "spread", "6"])]);
    expect(await tell("notes")).toBe("three red sesame");
    expect((await untilAdopted("spread", ann, bob, cid)).holders.map(({ wanted }) => wanted)).toEqual([2, 2, 2]);
    expect(await cid.call<string[]>("notes", "list")).toEqual(load.written.notes);
  },
  BUILD_MS_MAX,
);

/** Two builds can have the same size, which is all that `runs` compares. */
async function sameFile(one: string, other: string): Promise<boolean> {
  return Bun.hash(await Bun.file(one).bytes()) === Bun.hash(await Bun.file(other).bytes());
}
