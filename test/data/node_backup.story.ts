/** `cell backup` of a service that keeps writing several files. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { MIB, MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { ClusterNode, CommandMachine, lacksSsh, SshServer, TestCluster, until } from "../harness/mod.ts";

const FILES = 6;
const RESERVED_BYTES = 32 * MIB;

/** Syncs the same count into each of its files in turn. The large files between them take a backup some time. */
const PROGRAM = `import mmap, os, sqlite3, time
os.makedirs("index", exist_ok=True)
open("index/words", "w").write("excluded")
cache = sqlite3.connect("cache.db", isolation_level=None)
cache.executescript("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS hits AS SELECT 'in the log'")
with open("reserved", "wb") as file: file.truncate(${RESERVED_BYTES})
if "MAPS" in os.environ:
    mapped = open("mapped", "w+b")
    mapped.truncate(4096)
    mapping = mmap.mmap(mapped.fileno(), 0)
    mapping[0] = 1
files = []
for number in range(${FILES}):
    with open("%d-large" % number, "wb") as file: file.write(os.urandom(2 << 20))
    files.append(os.open("%d-count" % number, os.O_RDWR | os.O_CREAT))
for count in range(1, 10 ** 8):
    for file in files:
        os.pwrite(file, b"%9d" % count, 0)
        os.fsync(file)
    time.sleep(0.002)
`;
const COMMAND = '[cell]\ncommand = ["python3", "main.py"]\n';

/** A backup that was restored into a new home. */
interface Restored extends AsyncDisposable {
  /** `cell backup` has printed the first text, and `cell restore` the second. */
  readonly said: readonly [string, string];
  pathOf(path: string): string;
}

async function restored(file: string, ofBackup: string): Promise<Restored> {
  await using parts = new AsyncDisposableStack();
  const node = parts.use(new ClusterNode("fresh"));
  const { stderr } = await node.ok(["restore", file]);
  const owned = parts.move();
  const pathOf = (path: string): string => join(node.home, "data", path);
  return { said: [ofBackup, stderr], pathOf, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

async function backedUp(node: ClusterNode): Promise<Restored> {
  const { stderr } = await node.ok(["backup", "node.backup", "--keys"]);
  return await restored(join(node.folder, "node.backup"), stderr);
}

function expectOneMoment({ said, pathOf }: Restored, service = "db"): void {
  const counts = Array.from(
    { length: FILES },
    (_, number) => Number(readFileSync(pathOf(`${service}/${number}-count`), "utf8")),
  );
  expect(counts, said.join("")).toEqual(counts.toSorted((one, other) => other - one));
  expect(counts[0]! - counts.at(-1)!).toBeLessThanOrEqual(1);
  const { size, blocks } = statSync(pathOf(`${service}/reserved`));
  expect([size, blocks]).toEqual([RESERVED_BYTES, 0]);
}

describe.skipIf(process.platform !== "linux" || lacksTools("python3"))("cell backup", () => {
  let cluster: TestCluster, owner: ClusterNode, follower: ClusterNode;

  async function deploy(service: string, config: string, ...options: string[]): Promise<void> {
    const node = cluster.nodes[0]!;
    node.write(`${service}/main.py`, PROGRAM);
    node.write(`${service}/cell.toml`, COMMAND + config);
    await node.ok(["deploy", `./${service}`, ...options]);
  }

  function untilWriting(service: string, nodes: readonly ClusterNode[]): Promise<boolean> {
    const hasCount = ({ home }: ClusterNode): boolean =>
      Boolean(statSync(join(home, "data", service, `${FILES - 1}-count`), { throwIfNoEntry: false })?.size);
    return until(() => nodes.every(hasCount), `${service} to write`);
  }

  beforeAll(async () => {
    cluster = await TestCluster.start(3);
    await untilNodeSpecsKnown(cluster.nodes);
    await deploy("db", '[cell.data]\nopen_files = true\nexclude = ["index", "cache.db"]\n');
    await untilWriting("db", cluster.nodes);
    owner = await until(async () => {
      const data = await cluster.nodes[0]!.json<OwnedDataStatus & { owner: string }>(["data", "db", "--json"]);
      return data.copies.filter(({ state }) => state === "in sync").length === 2 ? cluster.node(data.owner) : undefined;
    }, "the copies");
    follower = cluster.nodes.find((node) => node !== owner)!;
  }, 3 * MINUTE);
  afterAll(() => cluster[Symbol.asyncDispose]());

  test("takes the owner's files as of one moment, with the excluded ones", async () => {
    await using backup = await backedUp(owner);
    expectOneMoment(backup);
    expect(backup.said[0]).not.toContain("data/db");
    expect(backup.said[1]).toContain("cell data takeover db");
    expect(readFileSync(backup.pathOf("db/index/words"), "utf8")).toBe("excluded");
    expect(readFileSync(backup.pathOf("db/cache.db-wal"), "latin1")).toContain("in the log");
    expect(statSync(join(owner.folder, "node.backup")).size).toBeLessThan(RESERVED_BYTES);
  });

  test("does so on a follower", async () => {
    await using backup = await backedUp(follower);
    expectOneMoment(backup);
  });

  test.skipIf(lacksSsh())("does so with --remote", async () => {
    await using laptop = new CommandMachine();
    await using ssh = SshServer.of(owner);
    const { exit, stderr } = await laptop.cell(["backup", "node.backup", "--remote", "vps"], { env: ssh.env });
    expect(exit, stderr).toBe(0);
    await using backup = await restored(join(laptop.folder, "node.backup"), stderr);
    expectOneMoment(backup);
    expect(statSync(join(laptop.folder, "node.backup")).size).toBeLessThan(RESERVED_BYTES);
  });

  test("does so for a service without [cell.data], with its mapped file", async () => {
    await deploy("plain", "", "--keep", "1", "--where", `node=${owner.name}`, "--env", "MAPS=1");
    await untilWriting("plain", [owner]);
    await using backup = await backedUp(owner);
    expectOneMoment(backup, "plain");
    expect(readFileSync(backup.pathOf("plain/mapped"))[0]).toBe(1);
    await owner.ok(["stop", "plain"]);
  }, 2 * MINUTE);

  test("fails for a service that has no cut", async () => {
    await deploy("copied", "[cell.data]\ncopies = 1\n", "--where", `node=${owner.name}`, "--env", "MAPS=1");
    await untilWriting("copied", [owner]);
    const { exit, stderr } = await owner.cell(["backup", "failed.backup", "--keys"]);
    expect([exit, stderr]).toEqual([1, expect.stringContaining("cannot follow the writes to")]);
    expect(existsSync(join(owner.folder, "failed.backup"))).toBe(false);
    await owner.ok(["stop", "copied"]);
  }, 2 * MINUTE);

  test("takes stopped services, on any node", async () => {
    await owner.ok(["stop", "db"]);
    for (const node of [owner, follower]) {
      await using backup = await backedUp(node);
      expectOneMoment(backup);
    }
  });

  test("without an agent, leaves out only a follower's copy, which may have half a batch", async () => {
    await Promise.all([owner.kill(), follower.kill()]);
    await using ofOwner = await backedUp(owner);
    expectOneMoment(ofOwner);
    await using ofFollower = await backedUp(follower);
    expect(ofFollower.said[0]).toContain("it lacks the data of db");
    expect(existsSync(ofFollower.pathOf("db"))).toBe(false);
  });
});
