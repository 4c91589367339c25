import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, type Finished, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { portIntoNamespace } from "../programs/third_party/namespace_port.ts";
import { debianImage, lacksDebianImages, lacksRegistry, REGISTRY_LOGIN, startRegistry } from "./kit/mod.ts";

const NOTES = `
import json, os, sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer
db = sqlite3.connect("/data/notes.db", isolation_level=None)
db.execute("CREATE TABLE IF NOT EXISTS notes (path)")
class Notes(BaseHTTPRequestHandler):
    def do_POST(self):
        db.execute("INSERT INTO notes VALUES (?)", [self.path])
        self.do_GET()
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps([path for path, in db.execute("SELECT path FROM notes")]).encode())
HTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Notes).serve_forever()
`;

const SETTINGS = `command = ["python3", "/app/notes.py"]
mounts = { "/app" = "." }
volumes = ["/data"]
[cell.http]
[cell.data]`;

const POSTGRES_SETTINGS = '[cell.env]\nPOSTGRES_PASSWORD = "secret"\n[cell.tcp]\n[cell.data]\nopen_files = true';
const CLIENT_SETTINGS = 'command = ["sleep", "infinity"]\nvolumes = []\nuses = ["db"]';

const isSkipped = whyNoHomeStage() !== undefined || lacksTools("bwrap") || lacksRegistry() || lacksDebianImages();

/** Runs a statement in PostgreSQL's container, on whichever node that is. */
function psql(node: ClusterNode, statement: string): Promise<string> {
  return node.ok(["exec", "db", "--", "psql", "-U", "postgres", "-Atc", statement]).then(({ stdout }) => stdout);
}

/** PostgreSQL trusts loopback, so a connection from another node must not seem to come from there. */
async function expectPasswordChecked(client: ClusterNode): Promise<void> {
  const query = (password: string): Promise<Finished> =>
    client.cell(["exec", "psql", "--", "psql", `postgres://postgres:${password}@db:5432`, "-Atc", "SELECT 6 * 7"]);
  await until(async () => (await client.discover("db")).some(({ node }) => node !== client.name), "PostgreSQL's move");
  expect(await query("secret")).toMatchObject({ exit: 0, stdout: "42\n" });
  expect((await query("wrong")).stderr).toContain("password authentication failed");
}

async function moveTo(owner: ClusterNode, service: string): Promise<void> {
  const { node } = await until(async () => (await owner.discover(service))[0], "its instance");
  if (node !== owner.name) await owner.ok(["move", service, node, owner.name]);
  await until(async () => {
    const { owned } = await owner.ask<NodeDataStatus>("dataStatus", service);
    return owned?.copies.filter(({ state }) => state === "in sync").length === 2;
  }, "both copies to be in sync");
}

test.skipIf(isSkipped)(
  "images with SQLite and PostgreSQL keep every answered write when their node burns while the registry is off",
  async () => {
    await using stage = await HomeStage.start();
    const [vps, ann] = stage.cluster.nodes as [ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(stage.cluster.nodes);
    const namespace = stage.network.namespacePath("ann");
    {
      // Only one board reaches the registry, so the VPS has to fetch the layers from behind the router.
      await using registry = await startRegistry(namespace);
      const reference = await registry.push(debianImage("python"), "team/python:3");
      ann.write("notes/notes.py", NOTES);
      ann.write("notes/cell.toml", `[cell]\nimage = "${reference}"\n${SETTINGS}`);
      const login = `${REGISTRY_LOGIN}@${reference.split("/")[0]}`;
      await ann.ok(["secret", "set", "notes", "CELL_REGISTRY_LOGIN", "--new"], { stdin: login });
      expect((await ann.ok(["deploy", "notes"])).stderr).toContain(`notes on vps: pulling ${reference}`);
      const postgres = await registry.push(debianImage("postgres"), "team/postgres:1");
      ann.write("db/cell.toml", `[cell]\nimage = "${postgres}"\n${POSTGRES_SETTINGS}`);
      await ann.ok(["secret", "set", "db", "CELL_REGISTRY_LOGIN", "--new"], { stdin: login });
      await ann.ok(["deploy", "./db"]);
      ann.write("psql/cell.toml", `[cell]\nimage = "${postgres}"\n${CLIENT_SETTINGS}`);
      await ann.ok(["secret", "set", "psql", "CELL_REGISTRY_LOGIN", "--new"], { stdin: login });
      await ann.ok(["deploy", "./psql", "--keep", "1", "--where", "node=vps"]);
    }
    for (const { home } of stage.cluster.nodes) expect(readdirSync(join(home, "images/v1/roots"))).toHaveLength(2);
    for (const service of ["notes", "db"]) await moveTo(ann, service);
    await vps.ok(["deploy", "gateway", "--no-tokens"]);
    await expectPasswordChecked(vps);
    await using gateway = await portIntoNamespace(
      stage.network.namespacePath("vps"),
      8080,
      join(vps.folder, "http.sock"),
    );
    const request = (method: string, path: string): Promise<Response> =>
      fetch(`http://127.0.0.1:${gateway.port}${path}`, { method, headers: { host: "notes.localhost" } });

    const answered: string[] = [];
    let sent = 0;
    let wanted = Infinity;
    const writing = until(
      async () => {
        const path = `/${sent++}`;
        if (await request("POST", path).then(({ ok }) => ok, () => false)) answered.push(path);
        return answered.length >= wanted;
      },
      "writes after the failover",
      3 * MINUTE,
    );
    await until(() => answered.length >= 20, "the first writes");
    await psql(ann, "CREATE TABLE orders AS SELECT generate_series(1, 5000)");
    await stage.cutPower("ann");
    wanted = answered.length + 10;
    await writing;
    expect(await (await request("GET", "/")).json()).toEqual(expect.arrayContaining(answered));
    await until(async () => (await vps.discover("db")).some(({ node }) => node !== "ann"), "PostgreSQL to fail over");
    const count = (): Promise<string> => psql(vps, "SELECT count(*) FROM orders").catch(() => "");
    expect(await until(count, "PostgreSQL to recover")).toBe("5000\n");
  },
  8 * MINUTE,
);
