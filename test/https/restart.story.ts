/** The public ports stay open while the gateway is replaced, and close when it is no longer wanted. */
import { expect, test } from "bun:test";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, renameSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { succeeds } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { textIfReadable } from "../../lib/host/sys/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { until } from "../harness/mod.ts";
import { OwnAuthority } from "./fixtures/own_authority.ts";

/** A download of /slow ends when somebody requests /finish. */
const SHOP = `
const finished = Promise.withResolvers<void>();
export default {
  async fetch(request: Request): Promise<Response> {
    if (request.url.endsWith("/finish")) finished.resolve();
    if (!request.url.endsWith("/slow")) return new Response("got " + await request.text());
    return new Response(new ReadableStream({
      start(body) {
        body.enqueue("begun");
        finished.promise.then(() => (body.enqueue(" and ended"), body.close()));
      },
    }));
  },
};`;

/** A request for /PORT calls another service once the gateway has closed that port. */
const NESTING_SHOP = `import { connect } from "cell";
async function* lines(port: string) {
  yield "in stock: ";
  while (await fetch("http://127.0.0.1:" + port + "/readyz").then(({ ok }) => ok, () => false)) await Bun.sleep(50);
  yield String(await (await connect("stock")).call("count", []));
}
export default {
  fetch({ url }: Request): Response {
    const port = new URL(url).pathname.slice(1);
    return new Response(port === "" ? "home" : lines(port) as never);
  },
};`;

/** A node with a shop and a public gateway. Its agent runs a copy of the binary, which a test may replace. */
class PublicNode extends NodeMachine {
  readonly ports = freePorts();
  readonly ownBinary = join(this.folder, "cell");

  async begin(): Promise<void> {
    this.installBinary();
    await this.ok(["up"], { command: [this.ownBinary] });
    this.write(
      "shop/cell.toml",
      '[cell]\ndrain_timeout = "5m"\n[cell.http]\nhosts = ["shop.internal", "secure.internal"]\n',
    );
    await this.ok(["deploy", this.write("shop/shop.ts", SHOP)]);
    await this.ok(this.deployment("--public"));
  }

  installBinary(): void {
    copyFileSync(this.binary, `${this.ownBinary}.new`);
    renameSync(`${this.ownBinary}.new`, this.ownBinary);
  }

  deployment(...options: string[]): string[] {
    const { own, http, https } = this.ports;
    return [
      ...`deploy gateway --http ${own} --consul false --dns false --acme-url https://127.0.0.1:1/dir`.split(" "),
      ...`--public-http 127.0.0.1:${http} --public-https 127.0.0.1:${https}`.split(" "),
      ...options,
    ];
  }

  /** Runs a command, and waits until another process is the only gateway. */
  async replaceGateway(args: string[]): Promise<void> {
    const before = (await this.instances("gateway")).map(({ pid }) => pid);
    await this.ok(args);
    await this.untilInstances(
      "gateway",
      "a new gateway",
      (all) => all.length === 1 && all[0]!.state === "up" && !before.includes(all[0]!.pid),
    );
  }

  async untilLogged(instance: string, text: string): Promise<void> {
    await until(
      () => textIfReadable(join(this.home, `logs/${instance}.log`))?.includes(text),
      `${instance} to log ${text}`,
    );
  }

  get(port: number, path: string): Promise<Response> {
    return fetch(`http://127.0.0.1:${port}${path}`, { headers: { Host: "shop.internal" }, keepalive: false });
  }

  openPublicPorts(): Promise<boolean[]> {
    return Promise.all([this.ports.http, this.ports.https].map((port) => {
      const socket = connect(port, "127.0.0.1");
      return once(socket, "connect").then(() => true, () => false).finally(() => socket.destroy());
    }));
  }
}

/** Ports below the ephemeral range, so that the kernel gives them to no other test while the gateway has them closed. */
function freePorts(): { own: number; http: number; https: number } {
  const isFree = (port: number): boolean =>
    succeeds(() => Bun.listen({ hostname: "127.0.0.1", port, exclusive: true, socket: { data() {} } }).stop(true));
  for (let own = randomInt(20_000, 30_000); own < 32_000; own++) {
    const ports = { own, http: own + 1, https: own + 2 };
    if (Object.values(ports).every(isFree)) return ports;
  }
  throw new Error("found no three free ports below the ephemeral range");
}

const isNotLinux = process.platform !== "linux";

test.skipIf(isNotLinux || lacksTools("go"))("no request fails in a restart, a deploy or an upgrade", async () => {
  await using node = new PublicNode();
  await node.begin();
  const authority = await OwnAuthority.create();
  const { cert, key } = await authority.issue("secure.internal");
  await node.ok(["domains", "cert", "secure.internal", node.write("chain.pem", cert), node.write("key.pem", key)]);
  const tls = { ca: authority.root, serverName: "secure.internal" };
  await until(() => fetch(`https://127.0.0.1:${node.ports.https}/`, { tls }).catch(() => undefined), "the certificate");
  const program = join(node.folder, "busy_clients");
  await Bun.$`go build -o ${program} ${import.meta.dir}/fixtures/busy_clients.go`;
  const urls = [`http://shop.internal:${node.ports.http}/`, `https://secure.internal:${node.ports.https}/`];
  await using clients = Bun.spawn([program, node.write("root.pem", authority.root), ...urls]);
  const output = clients.stdout.pipeThrough(new TextDecoderStream()).values();
  expect((await output.next()).value).toBe("ready\n");

  await node.replaceGateway(["restart", "gateway"]);
  await node.replaceGateway(node.deployment("--public", "--tokens"));
  expect((await node.cell(node.deployment("--public", "--tokens", "--public-rate", "many"))).exit).not.toBe(0);
  node.installBinary();
  await node.replaceGateway(["restart", "nucleus"]);

  clients.kill();
  const outcomes = JSON.parse((await Array.fromAsync(output)).join(""));
  expect(Object.keys(outcomes)).toEqual(["http HTTP/1.1 200", "https HTTP/1.1 200", "https HTTP/2.0 200"]);
  expect(await node.call("gateway", "status")).toMatchObject({ http: `127.0.0.1:${node.ports.own}`, warnings: [] });
});

test.skipIf(isNotLinux)("the new gateway serves all ports while the old one finishes its requests", async () => {
  await using node = new PublicNode();
  await node.begin();
  const { own, http } = node.ports;
  node.write("brief/cell.toml", '[cell]\ndrain_timeout = "13s"\n[cell.http]\nhosts = ["brief.internal"]\n');
  await node.ok(["deploy", node.write("brief/brief.ts", SHOP)]);
  const endless = await fetch(`http://127.0.0.1:${http}/slow`, { headers: { Host: "brief.internal" } });
  const hesitant = connect(http, "127.0.0.1");
  await new Promise((resolve) => hesitant.write("GET / HT", resolve));
  const downloads = [await node.get(http, "/slow"), await node.get(own, "/slow")];

  const replaced = node.replaceGateway(["restart", "gateway"]);
  await node.untilLogged("gateway@2", `:${own}`);
  expect((await node.get(own, "/")).status).toBe(200);
  hesitant.write("TP/1.1\r\nHost: shop.internal\r\n\r\n");
  expect(String(await once(hesitant, "data"))).toMatch(/^HTTP\/1.1 200.*Connection: close/s);
  // This download ends after its service's drain_timeout, which is longer than the agent's usual wait for a role.
  expect(await endless.text().catch(() => "cut")).toBe("cut");
  expect((await node.instances("gateway")).map(({ state }) => state)).toEqual(["draining", "up"]);
  await node.get(http, "/finish");
  for (const download of downloads) expect(await download.text()).toBe("begun and ended");
  await replaced;
});

test.skipIf(isNotLinux)(
  "a gateway that is replaced before its predecessor has ended finishes its requests, too",
  async () => {
    await using node = new PublicNode();
    await node.begin();
    const { own, http } = node.ports;
    const downloads = [await node.get(http, "/slow")];
    node.start(["restart", "gateway"]);
    await node.untilLogged("gateway@2", `:${own}`);
    downloads.push(await node.get(http, "/slow"));
    const deployed = node.cell(node.deployment("--public", "--tokens"));
    await node.untilLogged("gateway@3", `:${own}`);
    await node.get(http, "/finish");
    for (const download of downloads) expect(await download.text()).toBe("begun and ended");
    expect((await deployed).exit).toBe(0);
  },
);

test("the gateway serves its hosts while the agent is frozen or dead, and learns new ones from the next", async () => {
  await using node = new PublicNode();
  await node.begin();
  const statusOf = async (Host: string): Promise<number> =>
    (await fetch(`http://127.0.0.1:${node.ports.http}/`, { headers: { Host } })).status;
  expect(await statusOf("shop.internal")).toBe(200);
  const { pid } = await node.call("nucleus", "status") as { pid: number };
  for (const signal of ["SIGSTOP", "SIGKILL"]) {
    process.kill(pid, signal);
    expect([await statusOf("shop.internal"), await statusOf("new.internal")]).toEqual([200, 404]);
  }
  await node.ok(["up"], { command: [node.ownBinary] });
  node.write("new/cell.toml", '[cell.http]\nhosts = ["new.internal"]\n');
  await node.ok(["deploy", node.write("new/new.ts", SHOP)]);
  expect(await statusOf("new.internal")).toBe(200);
  expect(await node.call("nucleus", "publicNode")).toMatchObject({
    isLoaded: true,
    gateway: { httpPort: node.ports.http },
  });
});

test("the ports close when the gateway is stopped, no longer public or removed, and open again after a crash", async () => {
  await using node = new PublicNode();
  await node.begin();
  process.kill((await node.instances("gateway"))[0]!.pid!, "SIGKILL");
  await until(() => node.get(node.ports.http, "/").catch(() => undefined), "the next gateway");
  for (
    const [args, isOpen] of [
      [["stop", "gateway"], false],
      [["restart", "gateway"], true],
      [node.deployment("--no-public"), false],
      [node.deployment("--public"), true],
      [["rm", "gateway"], false],
    ] as const
  ) {
    await node.ok([...args]);
    expect(await node.openPublicPorts(), args.join(" ")).toEqual([isOpen, isOpen]);
  }
});

test("a request still reaches the services behind its site while the node goes down", async () => {
  await using node = new PublicNode();
  await node.begin();
  await node.ok(["deploy", node.write("stock/stock.ts", "export function count(): number { return 7; }")]);
  await node.ok(["deploy", node.write("shop/shop.ts", NESTING_SHOP), "--observe", "0s"]);
  const response = await node.get(node.ports.http, `/${node.ports.own}`);
  const down = node.ok(["down"]);
  expect(await response.text()).toBe("in stock: 7");
  await down;
});
