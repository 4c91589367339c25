/**
 * nginx, Redis and a Python application from a registry with token login. The registry is on the VPS's loopback,
 * so the boards get every layer from the cluster. The agents run as a normal user.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { startNamespaceRelay } from "../harness/namespace_relay.ts";
import {
  busyboxImage,
  debianImage,
  lacksDebianImages,
  lacksRegistry,
  REGISTRY_LOGIN,
  startRegistry,
  type TestRegistry,
} from "./kit/mod.ts";

const TIMEOUT_MS = 5 * MINUTE;
const GATEWAY_PORT = 8080;

const APP = String.raw`
import http.server, os, socket

class Visits(http.server.SimpleHTTPRequestHandler):
    def do_POST(self):
        with socket.create_connection(("cache", 6379)) as cache:
            cache.sendall(b"INCR visits\r\n")
            visits = int(cache.makefile().readline()[1:])
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"visit {visits}, login {os.environ.get('CELL_REGISTRY_LOGIN')}".encode())

http.server.ThreadingHTTPServer(("", 8000), Visits).serve_forever()
`;

const NGINX = "server { listen 80; root /usr/share/nginx/html; location /visit { proxy_pass http://app:8000; } }";

/** The settings of each service, beside its image. */
const SETTINGS = {
  cache: "[cell.tcp]",
  app: 'mounts = { "/app" = "." }\ncommand = ["python3", "/app/app.py"]\nuses = ["cache"]\n[cell.http]\nport = 8000',
  web:
    'mounts = { "/etc/nginx/conf.d/default.conf" = "site.conf" }\nuses = ["app"]\n[cell.http]\nhosts = ["shop.test"]',
};

const isSkipped = whyNoHomeStage() !== undefined || lacksTools("bwrap", "busybox") || lacksRegistry() ||
  lacksDebianImages();

describe.skipIf(isSkipped)("images on the home stage", () => {
  const parts = new AsyncDisposableStack();
  let vps: ClusterNode;
  let registry: TestRegistry;

  beforeAll(async () => {
    const stage = parts.use(await HomeStage.start());
    vps = stage.node("vps");
    const namespace = stage.network.namespacePath("vps");
    registry = parts.use(await startRegistry(namespace));
    const route = { from: { path: join(vps.folder, "gateway.sock") }, to: { host: "127.0.0.1", port: GATEWAY_PORT } };
    parts.use(await startNamespaceRelay(namespace, [route]));
    await untilNodeSpecsKnown(stage.cluster.nodes);
    await vps.ok(["deploy", "gateway"]);
  }, TIMEOUT_MS);
  afterAll(() => parts.disposeAsync(), TIMEOUT_MS);

  /** Pushes a service's image, and writes its settings and its login. */
  async function prepare(service: keyof typeof SETTINGS, layout: string, login = REGISTRY_LOGIN): Promise<void> {
    const reference = await registry.push(layout, `shop/${service}:1`);
    vps.write(`${service}/cell.toml`, `[cell]\nimage = "${reference}"\n${SETTINGS[service]}\n`);
    await vps.ok(["secret", "set", service, "CELL_REGISTRY_LOGIN", "--new"], {
      stdin: `${login}@${reference.split("/")[0]}`,
    });
  }

  async function deploy(
    service: keyof typeof SETTINGS,
    image: Parameters<typeof debianImage>[0],
    node: string,
  ): Promise<void> {
    await prepare(service, debianImage(image));
    await vps.ok(["deploy", `./${service}`, "--keep", "1", "--where", `node=${node}`]);
  }

  async function ask(method: string, path: string): Promise<string> {
    return await (await fetch(`http://shop.test${path}`, { method, unix: join(vps.folder, "gateway.sock") })).text();
  }

  test("a wrong password for the registry fails the deploy", async () => {
    await prepare("cache", debianImage("redis"), "ann:guessed");
    const { exit, stderr } = await vps.cell(["deploy", "./cache"]);
    expect(stderr).toContain("The login is wrong");
    expect([exit === 0, stderr.includes("guessed")]).toEqual([false, false]);
  }, TIMEOUT_MS);

  test("nginx on the VPS asks Python on one board, which counts in Redis on the other", async () => {
    vps.write("app/app.py", APP);
    vps.write("web/site.conf", NGINX);
    await deploy("cache", "redis", "bob");
    await deploy("app", "python", "ann");
    await deploy("web", "nginx", "vps");
    await until(async () => (await ask("GET", "/")).includes("Welcome to nginx"), "the site to answer");
    expect(await ask("POST", "/visit")).toBe("visit 1, login None");
  }, TIMEOUT_MS);

  test("a corrupt layer fails the deploy, and the old release keeps serving", async () => {
    await registry.corruptTopLayer(await registry.push(busyboxImage(join(vps.folder, "next")), "shop/web:1"));
    const { exit, stderr } = await vps.cell(["deploy", "./web"]);
    expect(stderr).toContain("the blob is corrupt");
    expect(exit).not.toBe(0);
    expect(await ask("POST", "/visit")).toBe("visit 2, login None");
  }, TIMEOUT_MS);
});
