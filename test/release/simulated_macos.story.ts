/**
 * A build that takes the branches for macOS, and finds neither /proc nor inotify. Its system calls are still those of Linux, so it
 * shows only that Cell does not depend on these two.
 *
 * @not in CI
 */
import { Database } from "bun:sqlite";
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { compileProgram } from "../../lib/host/executable/mod.ts";
import { readProgram } from "../../scripts/build.ts";
import { ClusterNode, lacksSsh, Machine, SshServer, TestCluster, until } from "../harness/mod.ts";

const SITE = `export default {
  routes: { "/routed": () => new Response("routed") },
  fetch: (request: Request, server: any) => server.upgrade(request) ? undefined : new Response("other"),
  websocket: { message: (socket: any, message: string) => socket.send(message) },
};`;

function asOnMacos([path, text]: [string, string]): [string, string] {
  if (!/^(lib|cmd)\/.*\.ts$/.test(path) || path.endsWith("/platform_table.ts")) return [path, text];
  const withoutLinux = text.replace(/(["`])\/proc/g, "$1/no-proc").replaceAll("inotify_init1", "no_inotify");
  return [path, withoutLinux.replaceAll("process.platform", "`darwin`")];
}

describe.skipIf(process.platform !== "linux")("on a simulated Mac", () => {
  const cleanup = new AsyncDisposableStack();
  let mac: ClusterNode;

  beforeAll(async () => {
    const program = await readProgram();
    const binary = join(cleanup.use(new Machine()).folder, "cell");
    const sources = Object.fromEntries(Object.entries(program.sources).map(asOnMacos));
    const flags = [...program.flags, "--bytecode-depth=0"];
    await compileProgram({ ...program, sources, flags }, binary);
    mac = cleanup.use(new ClusterNode("mac", { command: [binary] }));
    mac.write("site/index.ts", SITE);
    mac.write("site/cell.toml", "[cell.http]\n");
  });
  afterAll(() => cleanup.disposeAsync());

  test("cell dev serves routes and WebSockets, and leaves no socket", async () => {
    const temporary = join(mac.folder, "tmp");
    mkdirSync(temporary);
    const dev = mac.start(["dev", "site"], { env: { TMPDIR: temporary } });
    const said = (): string => dev.stdout + dev.stderr;
    const [, host, port] = await until(() => /http:\/\/(site\.localhost:(\d+))/.exec(said()), said);
    const options = { headers: { host: host! } };
    await until(async () => await (await fetch(`http://127.0.0.1:${port}/routed`, options)).text() === "routed", said);
    const socket = new WebSocket(`ws://127.0.0.1:${port}/`, options);
    socket.onopen = () => socket.send("hello");
    expect(await new Promise((resolve) => socket.onmessage = socket.onclose = resolve)).toHaveProperty("data", "hello");
    socket.close();
    dev.signal("SIGINT");
    await dev.exited();
    expect(readdirSync(temporary, { recursive: true }).filter((path) => path.includes("/http"))).toEqual([]);
  });

  test("the agent runs a site with routes, and a typed service", async () => {
    await mac.up();
    await mac.ok(["deploy", "site"]);
    await mac.deploy("hello", 'export const greet = (): string => "hello";');
    expect(await mac.call<string>("hello", "greet")).toBe("hello");
    await mac.ok(["down"]);
  });

  test.skipIf(lacksSsh())("a database in use is pushed to a Linux server, and pulled back", async () => {
    await using cluster = await TestCluster.start({ vps: {} });
    using ssh = SshServer.of(cluster.node("vps"));
    const options = { env: { ...ssh.env, CELL_REMOTE: "vps" } };
    mac.write("orders/index.ts", "export function ping(): void {}");
    mac.write("orders/cell.toml", "[cell.data]\ncopies = 1\n");
    await mac.ok(["deploy", "orders"], options);
    mac.write("here/uploads/note", "kept");
    using database = new Database(join(mac.folder, "here/orders.db"));
    database.run("PRAGMA journal_mode=wal; CREATE TABLE t AS SELECT 1 AS n; BEGIN; INSERT INTO t VALUES (2)");

    await mac.ok(["data", "push", "orders", "here", "--yes"], options);
    await mac.ok(["data", "pull", "orders", "back"], options);
    using pulled = new Database(join(mac.folder, "back/orders.db"));
    expect(pulled.query("SELECT n FROM t").values()).toEqual([[1]]);
    expect(readFileSync(join(mac.folder, "back/uploads/note"), "utf8")).toBe("kept");
  });
});
