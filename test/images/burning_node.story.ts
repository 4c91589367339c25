import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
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

const isSkipped = whyNoHomeStage() !== undefined || lacksTools("bwrap") || lacksRegistry() || lacksDebianImages();

async function untilThreeCopies(owner: ClusterNode): Promise<void> {
  await until(async () => {
    const { owned } = await owner.ask<NodeDataStatus>("dataStatus", "notes");
    return owned?.copies.filter(({ state }) => state === "in sync").length === 2;
  }, "both copies to be in sync");
}

test.skipIf(isSkipped)(
  "an image with SQLite keeps every answered write when its node burns while the registry is off",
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
    }
    for (const { home } of stage.cluster.nodes) expect(readdirSync(join(home, "images/v1/roots"))).toHaveLength(1);
    const { node } = await until(async () => (await ann.discover("notes"))[0], "its instance");
    if (node !== "ann") await ann.ok(["move", "notes", node, "ann"]);
    await untilThreeCopies(ann);
    await vps.ok(["deploy", "gateway"]);
    await using gateway = await portIntoNamespace(
      stage.network.namespacePath("vps"),
      8080,
      join(vps.folder, "http.sock"),
    );
    const request = (method: string, path: string): Promise<Response> =>
      fetch(`http://127.0.0.1:${gateway.port}${path}`, { method, headers: { host: "notes.localhost" } });

    const answered: string[] = [];
    let [sent, wanted] = [0, Infinity];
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
    await stage.cutPower("ann");
    wanted = answered.length + 10;
    await writing;
    expect(await (await request("GET", "/")).json()).toEqual(expect.arrayContaining(answered));
  },
  8 * MINUTE,
);
