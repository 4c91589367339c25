/** The backup in S3. */
import { Database } from "bun:sqlite";
import { afterAll, beforeAll, expect, test } from "bun:test";
import { join } from "node:path";
import { expectStorageContract, S3Storage } from "../../lib/data/backup/testing/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { lacksSeaweed, Seaweed } from "./fixtures/seaweed.ts";
import { SQL_SERVICE } from "./fixtures/sql_service.ts";

const DATA_TABLE = '[cell.data]\ncopies = 1\nbackup = "s3://bucket/shop"\n';
const isSkipped = process.platform !== "linux" || lacksSeaweed();
const story = test.skipIf(isSkipped);
let s3: Seaweed;
beforeAll(() => isSkipped ? undefined : (s3 = new Seaweed()).ready());
afterAll(() => s3?.[Symbol.asyncDispose]());

story("S3 is a storage, also with errors, slow answers and listings of several pages", async () => {
  let requests = 0;
  let laterPages = 0;
  await using front = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const { pathname, search } = new URL(request.url);
      const { method, headers } = request;
      const turn = requests++ % 7;
      const url = s3.variables.S3_ENDPOINT + pathname + search;
      const body = method === "PUT" ? await request.bytes() : null;
      if (turn === 0) return new Response("<Error><Code>SlowDown</Code></Error>", { status: 503 });
      if (search.includes("continuation-token")) laterPages++;
      const answer =
        await (search.includes("list-type") ? fetch(`${url}&max-keys=2`) : fetch(url, { method, headers, body }));
      if (turn === 2) await Bun.sleep(100);
      return turn === 4
        ? new Response("the answer is lost", { status: 502 })
        : new Response(await answer.bytes(), { status: answer.status });
    },
  });
  await expectStorageContract(
    new S3Storage("s3://bucket/a/prefix/", { ...s3.variables, S3_ENDPOINT: front.url.origin }),
  );
  expect(laterPages).toBeGreaterThan(2);
});

story("a bucket may be named in the host: by the endpoint, or because the server takes nothing else", async () => {
  const { port } = new URL(s3.variables.S3_ENDPOINT);
  await using front = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    async fetch(request) {
      const { hostname, pathname, search } = new URL(request.url);
      const { method, headers } = request;
      if (hostname === "localhost") {
        return new Response("<Error><Code>PathStyleDomainForbidden</Code></Error>", { status: 403 });
      }
      const body = method === "PUT" ? await request.bytes() : null;
      const answer = await fetch(s3.variables.S3_ENDPOINT + pathname + search, { method, headers, body });
      return new Response(await answer.bytes(), { status: answer.status });
    },
  });
  const hosts = { named: `bucket.localhost:${port}`, strict: `localhost:${front.port}`, both: `localhost:${port}` };
  for (const [prefix, host] of Object.entries(hosts)) {
    const place = `s3://bucket/${prefix}`;
    const open = (): S3Storage => new S3Storage(place, { ...s3.variables, S3_ENDPOINT: `http://${host}` });
    await open().put("first", new Uint8Array(1));
    expect(await new S3Storage(place, s3.variables).has("first"), prefix).toBe(true);
    await expectStorageContract(open());
  }
});

story("setting a backup up says that the bucket keeps old versions, unless a rule ends them", async () => {
  await s3.configure(
    "kept",
    "versioning",
    "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
  );
  await using homes = TestCluster.ofHomes({ node: {} });
  const node = homes.node("node");
  const key = "a key that is long enough";
  expect(await deploy(node, key, DATA_TABLE.replace("bucket", "kept"))).toMatch(
    /warning: orders: .* keeps old versions/,
  );
  const setUp = async (): Promise<string> =>
    (await node.ok(["backup", "--to", "s3://kept/cluster"], { env: { ...s3.variables } })).stderr;
  expect(await setUp()).toMatch(/warning: the backup .* keeps old versions/);

  const keeps = async (bucket: string, changed: Record<string, string> = {}): Promise<boolean> => {
    const storage = new S3Storage(`s3://${bucket}`, { ...s3.variables, ...changed });
    await storage.has("first").catch(() => {});
    return await storage.keepsOldVersions();
  };
  const inHost = { S3_ENDPOINT: s3.variables.S3_ENDPOINT.replace("127.0.0.1", "kept.localhost") };
  const denied = { S3_SECRET_ACCESS_KEY: "wrong" };
  expect([await keeps("kept", inHost), await keeps("kept", denied), await keeps("bucket")]).toEqual([
    true,
    false,
    false,
  ]);
  const expiry = "<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>";
  const rule = `<Rule><ID>old</ID><Status>Enabled</Status><Filter><Prefix></Prefix></Filter>${expiry}</Rule>`;
  await s3.configure("kept", "lifecycle", `<LifecycleConfiguration>${rule}</LifecycleConfiguration>`);
  expect(await setUp()).not.toContain("old versions");
});

story("neither wrong credentials nor a web page pass for an empty backup", async () => {
  await using page = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response("<html></html>") });
  for (const wrong of [{ S3_SECRET_ACCESS_KEY: "wrong" }, { S3_ENDPOINT: page.url.origin }]) {
    await expect(Array.fromAsync(new S3Storage("s3://bucket", { ...s3.variables, ...wrong }).list("a"))).rejects
      .toThrow("S3 fails");
  }
});

test("a download outlasts an outage, and the 404 of a proxy does not pass for a missing object", async () => {
  const statuses = [503, 503, 502, 502, 404, 404];
  const fetch = (): Response => new Response("content", { status: statuses.shift() ?? 200 });
  await using proxy = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch });
  const variables = { S3_ENDPOINT: proxy.url.origin, S3_ACCESS_KEY_ID: "id", S3_SECRET_ACCESS_KEY: "secret" };
  expect(new TextDecoder().decode(await new S3Storage("s3://bucket", variables).get("a"))).toBe("content");
});

story("a dropped table comes back by cell data restore --at, on a new cluster", async () => {
  await using homes = TestCluster.ofHomes({ lost: {}, fresh: {} });
  const [lost, fresh] = homes.nodes as [ClusterNode, ClusterNode];
  const key = "the key of the lost cluster";
  expect(await deploy(lost, key)).not.toContain("its backup");
  await lost.call("orders", "sql", "CREATE TABLE orders AS SELECT 'tea' AS item");
  await untilBackedUp(lost);
  const at = new Date().toISOString();
  await lost.call("orders", "sql", "DROP TABLE orders");
  await untilBackedUp(lost);
  await lost.kill();

  await expectPullWithoutAgent(fresh, key, at);
  expect(await deploy(fresh, "the key of another backup")).toMatch(/warning: .*its backup .* another key/);
  const withVariable = await fresh.cell(["deploy", "orders/orders.ts", "--env", "CELL_BACKUP_KEY=sixteen-characters"]);
  expect(withVariable.stderr).toContain("is a secret, not a variable");
  expect((await fresh.cell(["data", "restore", "orders", "--yes"])).stderr).toContain("made with another key");
  await fresh.ok(["secret", "set", "orders", "CELL_BACKUP_KEY"], { stdin: key });
  await until(async () => {
    const { stdout, stderr } = await fresh.cell(["health"]);
    return (stdout + stderr).includes("backup of other data");
  }, "the warning of cell health");
  expect((await fresh.cell(["data", "restore", "orders", "--at", at])).stderr).toContain("--yes");
  expect((await fresh.ok(["data", "restore", "orders", "--at", at, "--yes"])).stderr).toContain(
    "has adopted this backup",
  );
  expect(await fresh.call<string>("orders", "sql", "SELECT item FROM orders")).toBe("tea");
  await untilBackedUp(fresh);

  for (const failing of ["migration", "release"] as const) await expectMigrationUndone(fresh, failing);
  await expectLackingFileNamed(fresh);
  await fresh.ok(["secret", "set", "second", "--new", "--env-file", "s3.env"]);
  await fresh.ok(["secret", "set", "second", "CELL_BACKUP_KEY", "--new"], { stdin: key });
  const stopped = await fresh.ok(["deploy", "orders/orders.ts", "--name", "second", "--instances", "0"]);
  expect(stopped.stderr).toMatch(/warning: second: its backup .* other data/);
  const detached = await fresh.ok(["deploy", "orders/orders.ts", "--name", "second", "--detach"]);
  expect(detached.stderr).toContain("its backup was not tried");
});

async function expectPullWithoutAgent(laptop: ClusterNode, key: string, at: string): Promise<void> {
  const pull = ["data", "pull", "--at", at, "s3://bucket/shop", "then"];
  expect((await laptop.cell(pull)).stderr).toContain("Set CELL_BACKUP_KEY in the environment");
  await laptop.ok(pull, { env: { ...s3.variables, CELL_BACKUP_KEY: key } });
  using pulled = new Database(join(laptop.folder, "then/orders.db"));
  expect(pulled.query("SELECT item FROM orders").values()).toEqual([["tea"]]);
}

async function expectMigrationUndone(node: ClusterNode, failing: "migration" | "release"): Promise<void> {
  node.write(
    "orders/migrate.ts",
    'import { Database } from "bun:sqlite"; new Database("orders.db").run("DROP TABLE orders");' +
      (failing === "migration" ? "process.exit(1);" : ""),
  );
  node.write("orders/orders.ts", `${SQL_SERVICE}\nif (process.env.IS_BROKEN) throw new Error("broken");`);
  node.write("orders/cell.toml", `[cell]\nbefore_release = ["./migrate.ts"]\n${DATA_TABLE}`);
  await node.call("orders", "sql", `UPDATE orders SET item = '${failing}'`);
  const { stderr } = await node.cell(["deploy", "orders/orders.ts", "--env", "IS_BROKEN=1"]);
  expect(stderr).toMatch(/The data may have changed.*cell data restore/);
  await node.ok([.../cell (data restore \S+ --at \S+)/.exec(stderr)![1]!.split(" "), "--yes"]);
  expect(await node.call<string>("orders", "sql", "SELECT item FROM orders")).toBe(failing);
  node.write("orders/orders.ts", SQL_SERVICE);
  node.write("orders/cell.toml", DATA_TABLE);
}

async function expectLackingFileNamed(node: ClusterNode): Promise<void> {
  using locked = new Database(join(node.home, "data/orders/pages"));
  locked.run("PRAGMA journal_mode = MEMORY; PRAGMA locking_mode = EXCLUSIVE; CREATE TABLE t (a)");
  await until(async () => {
    locked.run("INSERT INTO t VALUES (1)");
    return (await node.ok(["data", "orders"])).stdout.includes("lacks 1 file");
  }, "the backup to lack the file");
  await expect(node.ok(["health", "--all"])).rejects.toThrow("lacks pages");
  await expect(node.ok(["data", "restore", "orders"])).rejects.toThrow(/could not copy: pages.*add --yes/s);
  const { stderr } = await node.ok(["data", "pull", "orders", "lacking", "--at", new Date().toISOString()]);
  expect(stderr).toContain("could not copy: pages");
  await node.ok(["data", "restore", "orders", "--yes"]);
}

async function deploy(node: ClusterNode, key: string, settings: string = DATA_TABLE): Promise<string> {
  await node.up();
  await node.token();
  node.write("orders/orders.ts", SQL_SERVICE);
  node.write("orders/cell.toml", settings);
  node.write(
    "s3.env",
    Object.entries({ ...s3.variables, CELL_BACKUP_KEY: key }).map((pair) => pair.join("=")).join("\n"),
  );
  await node.ok(["secret", "set", "orders", "--new", "--env-file", "s3.env"]);
  return (await node.ok(["deploy", "orders/orders.ts"])).stderr;
}

async function untilBackedUp(node: ClusterNode): Promise<void> {
  const nowMs = Date.now();
  let status: { backup?: { completeAt: string | null } } = {};
  await until(async () => {
    status = await node.json<typeof status>(["data", "orders", "--json"]);
    return Date.parse(status.backup?.completeAt ?? "") > nowMs;
  }, () => `the backup: ${JSON.stringify(status)}`);
}
