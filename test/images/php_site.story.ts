/** php-fpm and nginx as one service. Only PHP's image has the site's files, and nginx sees them in the volume. */
import { expect, test } from "bun:test";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { startNamespaceRelay } from "../harness/namespace_relay.ts";
import { debianImage, lacksDebianImages, lacksRegistry, startRegistry } from "./kit/mod.ts";

const GATEWAY_PORT = 8080;

const NGINX = String.raw`server {
  listen 80;
  root /var/www/html;
  index index.php;
  location ~ \.php$ { include fastcgi.conf; fastcgi_pass site:9000; }
}`;
const UPLOAD = '<?php file_put_contents("upload.txt", file_get_contents("php://input")); echo "stored";';

const settingsOf = (nginx: string): string => `
[cell]
image = "oci:${debianImage("php")}"
sidecars = { nginx = { image = "${nginx}" } }
mounts = { "/etc/nginx/conf.d/default.conf" = "site.conf", "/var/www/html/upload.php" = "upload.php" }
[cell.http]
port = 80
hosts = ["site.test"]
[cell.data]`;

test.skipIf(whyNoHomeStage() !== undefined || lacksTools("bwrap") || lacksRegistry() || lacksDebianImages())(
  "nginx serves a page of php-fpm and the files of their volume, also after their node burns while the registry is off",
  async () => {
    await using stage = await HomeStage.start();
    const [vps, ann] = stage.cluster.nodes as [ClusterNode, ClusterNode];
    await untilNodeSpecsKnown(stage.cluster.nodes);
    {
      await using registry = await startRegistry(stage.network.namespacePath("ann"));
      ann.write("site/cell.toml", settingsOf(await registry.push(debianImage("nginx"), "public/nginx:1")));
      ann.write("site/site.conf", NGINX);
      ann.write("site/upload.php", UPLOAD);
      await ann.ok(["deploy", "./site"]);
    }
    for (const { home } of stage.cluster.nodes) expect(readdirSync(join(home, "images/v1/roots"))).toHaveLength(2);
    const { node } = await until(async () => (await ann.discover("site"))[0], "its instance");
    if (node !== "ann") await ann.ok(["move", "site", node, "ann"]);
    await until(async () => {
      const { owned } = await ann.ask<NodeDataStatus>("dataStatus", "site");
      return owned?.copies.filter(({ state }) => state === "in sync").length === 2;
    }, "both copies to be in sync");

    await vps.ok(["deploy", "gateway"]);
    const unix = join(vps.folder, "gateway.sock");
    const route = { from: { path: unix }, to: { host: "127.0.0.1", port: GATEWAY_PORT } };
    await using _relay = await startNamespaceRelay(stage.network.namespacePath("vps"), [route]);
    const ask = async (path: string, request: RequestInit = {}): Promise<string> =>
      await (await fetch(`http://site.test${path}`, { ...request, unix })).text();
    const isUp = async (): Promise<boolean> => await ask("/").catch(() => "") === "PHP says 42";

    await until(isUp, "the page of PHP");
    expect(await ask("/style.css")).toBe("body { color: green }\n");
    expect(await ask("/upload.php", { method: "POST", body: "a photo" })).toBe("stored");
    await stage.cutPower("ann");
    await until(isUp, "the page after the failover", 3 * MINUTE);
    expect([await ask("/style.css"), await ask("/upload.txt")]).toEqual(["body { color: green }\n", "a photo"]);
  },
  8 * MINUTE,
);

test.skipIf(process.platform !== "linux" || lacksTools("bwrap") || lacksRegistry() || lacksDebianImages())(
  "a Compose file of nginx and php-fpm runs as it is imported, with either as the program",
  async () => {
    await using registry = await startRegistry();
    await using machine = new NodeMachine();
    await machine.ok(["up"]);
    const nginx = await registry.push(debianImage("nginx"), "public/nginx:1");
    const php = await registry.push(debianImage("php"), "public/php:8");
    const request = String.raw`exec 3<>/dev/tcp/localhost/80; printf 'GET / HTTP/1.0\r\n\r\n' >&3; cat <&3`;
    for (const [project, needs, program] of [["blog", "[site]", "site"], ["wiki", "[]", "web"]] as const) {
      const volumes = '["html:/var/www/html", "./site.conf:/etc/nginx/conf.d/default.conf:ro"]';
      machine.write(`${project}/site.conf`, NGINX);
      machine.write(
        `${project}/compose.yaml`,
        `services:
  web: { image: "${nginx}", ports: ["8080:80"], volumes: ${volumes}, depends_on: ${needs} }
  site: { image: "${php}", volumes: ["html:/var/www/html"] }`,
      );
      const cwd = join(machine.folder, project);
      expect((await machine.ok(["import"], { cwd })).stderr).not.toContain("before a deploy");
      await machine.ok(["deploy", "."], { cwd });
      expect((await machine.ok(["exec", program, "--", "bash", "-c", request])).stdout).toEndWith("PHP says 42");
    }
  },
  4 * MINUTE,
);
