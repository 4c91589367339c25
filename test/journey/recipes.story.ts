/** The pages of docs/recipes, on a VPS and a board that `cell setup` has installed. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { HomeNetwork } from "../harness/home_network.ts";
import { ADDRESSES, INTERNET_ADDRESS, lacksSsh, until } from "../harness/mod.ts";
import { Pebble } from "../https/fixtures/pebble.ts";
import { lacksPublicStage } from "../https/fixtures/public_stage.ts";
import { busyboxImage, startRegistry, type TestRegistry } from "../images/kit/mod.ts";
import { lacksImages, useStandIn } from "../import/add/images.ts";
import { BlankServer } from "../tutorials/fixtures/blank_server.ts";
import { connectSsh } from "../tutorials/fixtures/connect_reader.ts";
import { Reader } from "../tutorials/fixtures/reader.ts";

const HOSTS = ["vault", "shop", "blog", "pr-7.preview", "photos", "cdn", "any"].map((name) => `${name}.example.com`);
const RECIPE_MS_MAX = 5 * MINUTE;
const SHOP = `import { sql } from "bun";
Bun.serve({ port: process.env.PORT, fetch: async () => Response.json(await sql\`SELECT 'from the database' AS text\`) });
`;
/** lego's provider "exec" calls this with an action, a name and a value. */
const SET_RECORD = `#!/bin/sh
[ "$1" != present ] || curl -q -fsS -d "{\\"host\\": \\"$2\\", \\"value\\": \\"$3\\"}" http://127.0.0.1:8055/set-txt
`;

function addHosts(path: string, host: string): void {
  writeFileSync(path, readFileSync(path, "utf8").replace("[cell.http]\n", `[cell.http]\nhosts = ["${host}"]\n`));
}

const isSkipped = lacksPublicStage() || lacksSsh() || lacksImages() || lacksTools("unshare", "busybox", "lego");

describe.skipIf(isSkipped)("a reader follows", () => {
  const cleanup = new AsyncDisposableStack();
  let network: HomeNetwork;
  let authority: Pebble;
  let registry: TestRegistry;
  let reader: Reader;

  /** Writes a static site into a folder of the laptop. */
  function writeSite(folder: string, settings: string): void {
    reader.write(`${folder}/public/index.html`, "hello");
    reader.write(`${folder}/cell.toml`, `[cell.http]\nstatic = "public"\n${settings}\n`);
  }

  beforeAll(async () => {
    network = cleanup.use(await HomeNetwork.build([], 0, false));
    const internet = network.namespacePath("datacenter");
    authority = cleanup.use(await Pebble.start(internet, INTERNET_ADDRESS));
    for (const host of HOSTS) await authority.setAddresses(host, ADDRESSES.vps);
    const vps = cleanup.use(new BlankServer("vps", network, "vps", authority));
    await vps.boot();
    registry = cleanup.use(await startRegistry(network.namespacePath("vps")));
    reader = cleanup.use(new Reader(["nsenter", `--net=${internet}`]));
    connectSsh(reader, [vps]);
    const options = [`cacert ${authority.rootFile}`, `resolve *:443:${ADDRESSES.vps}`, "no-progress-meter", "fail"];
    reader.write(".curlrc", `${options.join("\n")}\n`);
    await reader.type("cell setup root@vps --public");
  }, RECIPE_MS_MAX);

  afterAll(() => cleanup.disposeAsync());

  test("compose-project.md", async () => {
    const folder = reader.enter("vault");
    reader.write("vault/.env", "ADMIN_TOKEN=4f9Kq2Lm8Zx1\n");
    const image = await registry.push(busyboxImage(join(reader.folder, "vault-image")), "public/vault:1");
    const actions = { Deploy: async () => addHosts(join(folder, "cells/web/cell.toml"), "vault.example.com") };
    await reader.follow("recipes/compose-project", actions, { "vaultwarden/server:1.34": image });
    await reader.type("cell exec web --remote root@vps -- env", ["ADMIN_TOKEN=4f9Kq2Lm8Zx1"]);
    expect((await reader.run("grep -r 4f9Kq2Lm8Zx1 cell.toml cells")).exit).toBe(1);
    await reader.type("cell data web --remote root@vps");
  }, RECIPE_MS_MAX);

  test("postgres-application.md", async () => {
    const folder = reader.enter("shop");
    reader.write("shop/package.json", JSON.stringify({ name: "shop", scripts: { start: "bun server.js" } }));
    reader.write("shop/server.js", SHOP);
    await reader.follow("recipes/postgres-application", {
      async Deploy() {
        addHosts(join(folder, "cells/shop/cell.toml"), "shop.example.com");
        await useStandIn(registry, join(folder, "cells/postgres/cell.toml"));
      },
    });
    await reader.type("curl https://shop.example.com/", ['[{"text":"from the database"}]']);
  }, RECIPE_MS_MAX);

  test("ci.md", async () => {
    const folder = reader.enter("blog");
    writeSite("blog/web", 'hosts = ["blog.example.com"]');
    await reader.follow("recipes/ci", {});
    const workflow = readFileSync(join(folder, ".github/workflows/deploy.yml"), "utf8");
    const [deploy, preview, remove] = [...workflow.matchAll(/run: (cell .*)/g)]
      .map(([, line]) => `env CELL_REMOTE=root@vps STAGE=pr-7 sh -c '${line}'`);
    await reader.type(deploy!);
    reader.write("blog/web/public/index.html", "changed");
    await reader.type(preview!);
    await reader.type("curl https://pr-7.preview.example.com/", ["changed"]);
    await reader.type(remove!);
    expect((await reader.run("curl https://pr-7.preview.example.com/")).exit).not.toBe(0);
    await reader.type("curl https://blog.example.com/", ["hello"]);
  }, RECIPE_MS_MAX);

  test("nas.md", async () => {
    reader.enter("nas");
    reader.write("nas/password.txt", "sesame");
    const config = { Cmd: ["httpd", "-f", "-p", "80", "-h", "/usr/share/nginx/html"] };
    const image = await registry.push(busyboxImage(join(reader.folder, "nginx-image"), { config }), "public/nginx:1");
    const share = "/var/lib/photos";
    const mount = `mkdir ${share}; echo tmpfs ${share} tmpfs mode=755 > /etc/fstab; mount -n ${share}`;
    const actions = { Deploy: () => reader.type(`ssh root@vps '${mount}; echo a cat > ${share}/cat.txt'`) };
    await reader.follow("recipes/nas", actions, { "nginx:1.27": image, "/mnt/photos": share });
    await reader.type("curl -u me:sesame https://photos.example.com/cat.txt", ["a cat"]);
    await reader.type("cell stop photos --remote root@vps");
    await reader.type(`ssh root@vps umount -n ${share}`);
    await reader.type("cell restart photos --remote root@vps", ["error: photos: ...", `...${share}...`]);
  }, RECIPE_MS_MAX);

  test("cloudflare.md, with the laptop as the proxy", async () => {
    reader.enter("cdn");
    writeSite("cdn", 'hosts = ["cdn.example.com"]\nallow_from = ["198.51.100.7"]');
    await reader.type("cell deploy . --remote root@vps");
    const visit = (address: string): string => `curl -H "X-Forwarded-For: ${address}" https://cdn.example.com/`;
    expect((await reader.run(visit("198.51.100.7"))).stderr).toContain("404");
    await reader.follow("recipes/cloudflare", {}, { "173.245.48.0/20": INTERNET_ADDRESS });
    await until(async () => (await reader.run(visit("198.51.100.7"))).stdout === "hello", "the new gateway");
    expect((await reader.run(visit("198.51.100.8"))).stderr).toContain("404");
  }, RECIPE_MS_MAX);

  test("wildcard-certificate.md", async () => {
    const script = join(reader.enter("wildcard"), "set-record");
    writeFileSync(script, SET_RECORD, { mode: 0o755 });
    await reader.follow("recipes/wildcard-certificate", {}, {
      "$ lego": `$ env EXEC_PATH=${script} LEGO_CA_CERTIFICATES=${authority.caFile} lego --server ${authority.url}`,
      "--dns cloudflare": "--dns exec --dns.resolvers 127.0.0.1:8053 --dns.disable-cp",
    });
    writeSite("wildcard/any", 'hosts = ["any.example.com"]');
    await reader.type("cell deploy any --remote root@vps");
    await reader.type("curl -v https://any.example.com/", ["hello", `...subjectAltName:..."*.example.com"`]);
  }, RECIPE_MS_MAX);

  test("home-only.md", async () => {
    await using attic = new BlankServer("attic", network, "ann", authority);
    await attic.boot();
    network.switchOn("bob");
    await using atHome = new Reader(["nsenter", `--net=${network.namespacePath("bob")}`]);
    connectSsh(atHome, [attic]);
    atHome.write(".curlrc", `resolve wiki.home.arpa:80:${ADDRESSES.ann}\nfail\n`);
    atHome.write("wiki/public/index.html", "hello");
    // The stand-in for systemd grants no capabilities.
    await atHome.type("ssh root@attic sysctl net.ipv4.ip_unprivileged_port_start=0");
    await atHome.follow("recipes/home-only", {});
    const fromLoopback = await atHome.run("ssh root@attic curl -fsS -H Host:wiki.home.arpa http://127.0.0.1/");
    expect(fromLoopback.stderr).toContain("404");
  }, RECIPE_MS_MAX);
});
