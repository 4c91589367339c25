import { afterAll, beforeAll, expect, test as anyTest } from "bun:test";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { CONNECTIONS_PER_ADDRESS_MAX } from "../../../lib/gateway/port/tcp_port.ts";
import { hasVisitorAddress, VISITOR_ADDRESS } from "../../../lib/host/sys/namespaces/mod.ts";
import { writeLayout } from "../../../lib/image/testing/mod.ts";
import { ClusterNode, type Finished, until } from "../../harness/mod.ts";
import { PUBLIC_OPTIONS } from "./public_setup.ts";

/** Only root can add the address from which visitors reach a program. */
const test = anyTest.skipIf(process.getuid?.() !== 0 && !hasVisitorAddress());
const PUBLIC = 21_883;
const OWN = 21_884;
const OTHER = 21_885;
/** A site whose second server speaks first, and answers when its client has closed its direction. */
const PROGRAM = `require("http").createServer((_, response) => response.end()).listen(process.env.PORT, "127.0.0.1");
require("net").createServer({ allowHalfOpen: true }, (socket) => {
  let heard = "";
  socket.on("error", () => {}).on("data", (bytes) => heard += bytes).on("end", () => socket.end(heard.toUpperCase()));
  socket.write("hello ");
}).listen(${OWN}, "127.0.0.1");`;
const TABLE = `[cell.ports]\n${PUBLIC} = ${OWN}\n`;

let node: ClusterNode;
beforeAll(async () => {
  node = new ClusterNode("vps");
  await node.up();
  await node.ok(["deploy", "gateway", "--http", "127.0.0.1:0", ...PUBLIC_OPTIONS]);
});
afterAll(() => node[Symbol.asyncDispose]());

function deploy(service: string, tables: string): Promise<Finished> {
  node.write(`${service}/app.cjs`, PROGRAM);
  node.write(
    `${service}/cell.toml`,
    `[cell]\ncommand = ["node", "app.cjs"]\ndrain_timeout = "1m"\n[cell.http]\n${tables}`,
  );
  return node.cell(["deploy", service]);
}

/** Resolves when the program has spoken. */
async function greeted(port = PUBLIC, localAddress = "127.0.0.1"): Promise<Socket> {
  const socket = connect({ host: "127.0.0.1", port, localAddress, allowHalfOpen: true }).on("error", () => {});
  await once(socket, "readable");
  return socket;
}

async function answerOf(socket: Socket): Promise<string> {
  return (await Array.fromAsync(socket.end("you"))).join("");
}

/** The whole answer to a visitor, or the code of the error. */
function visit(port?: number, localAddress?: string): Promise<string> {
  return greeted(port, localAddress).then(answerOf).catch((error) => error.code);
}

test("a deploy opens a port beside [cell.http], and the port has one owner", async () => {
  const { stderr } = await deploy("git", TABLE);
  expect(stderr).toContain(`git opens TCP port ${PUBLIC}`);
  expect(stderr).toContain(`TCP port ${PUBLIC} of vps is open`);
  expect(await visit()).toBe("hello YOU");
  expect(await node.json(["status", "--json"])).toMatchObject({ ports: [{ port: PUBLIC, service: "git" }] });
  expect((await deploy("rival", TABLE)).stderr).toContain(`port ${PUBLIC} belongs to git`);
});

test("a port never leads to another process of the machine", async () => {
  const { exit, stderr } = await deploy("rival", `[cell.ports]\n${OTHER} = ${OWN}`);
  expect([exit === 0, stderr]).toEqual([false, expect.stringContaining("in use by another process")]);
  await node.cell(["rm", "rival"]);
});

test("a deploy stops if the program's network has no address for visitors", async () => {
  const { exit, stderr } = await deploy("rival", `[cell.ports]\n${OTHER} = ${OWN}\n[cell.capsid]\nnetwork = "cluster"`);
  expect([exit === 0, stderr]).toEqual([false, expect.stringContaining(`needs the address ${VISITOR_ADDRESS}`)]);
  await node.cell(["rm", "rival"]);
});

test("one address has a bounded number of connections", async () => {
  const crowd = await Promise.all(Array.from({ length: CONNECTIONS_PER_ADDRESS_MAX }, () => greeted()));
  expect([await visit(), await visit(PUBLIC, "127.0.0.2")]).toEqual(["ECONNRESET", "hello YOU"]);
  await Promise.all(crowd.map(answerOf));
  expect(await visit()).toBe("hello YOU");
});

/** Visits the port again and again until `work` is done. */
async function visitDuring(work: Promise<unknown>): Promise<void> {
  let isDone = false;
  await Promise.all([
    work.finally(() => isDone = true),
    until(async () => (expect(await visit()).toBe("hello YOU"), isDone), "the restart"),
  ]);
}

test("restarts of the agent and the gateway refuse no visitor, and let a connection finish", async () => {
  const open = await greeted();
  await visitDuring(node.ok(["restart", "nucleus"]));
  const isReplaced = async (): Promise<boolean> =>
    /gateway@2 .* is up/.test((await node.ok(["logs", "gateway"])).stdout);
  const answer = until(isReplaced, "the next gateway").then(() => answerOf(open));
  await visitDuring(Promise.all([node.ok(["restart", "gateway"]), answer]));
  expect([await answer, await visit()]).toEqual(["hello YOU", "hello YOU"]);
});

test("a port that is in use is named, and opens when a deploy finds it free", async () => {
  {
    using _squatter = Bun.listen({ hostname: "127.0.0.1", port: OTHER, socket: { data() {} } });
    expect((await deploy("git", `${TABLE}${OTHER} = ${OWN}`)).stderr).toContain(
      `${OTHER} of vps is closed: it is in use`,
    );
    expect((await node.cell(["health", "--json"])).stdout).toContain(`TCP port ${OTHER} of git is closed`);
  }
  expect((await deploy("git", `${TABLE}${OTHER} = ${OWN}`)).stderr).toContain(`${OTHER} of vps is open`);
  expect(await visit(OTHER)).toBe("hello YOU");
});

test("a release without the table closes the port, and a rollback opens it again", async () => {
  expect(await deploy("git", "")).toMatchObject({ exit: 0 });
  await until(async () => await visit() === "ECONNREFUSED", "the port to close");
  expect((await node.ok(["rollback", "git", "--yes"])).stderr).toContain(`${PUBLIC} = ${OWN}`);
  await until(async () => await visit() === "hello YOU", "the port to open");
});

test("visitors obey [cell.access]", async () => {
  expect((await deploy("git", `${TABLE}[cell.access]\nallow = ["shop"]`)).stderr).toContain('lacks "gateway"');
  expect(await visit()).toBe("ECONNRESET");
});

anyTest.skipIf(lacksTools("bwrap", "busybox"))(
  "an image needs no other table, and its visitors are not local",
  async () => {
    const layer = [
      { path: "bin/sh", content: readFileSync(Bun.which("busybox")!) },
      { path: "www/cgi-bin/peer", content: "#!/bin/sh\necho; echo $REMOTE_ADDR" },
    ];
    const config = { Cmd: ["sh", "-c", "exec httpd -f -p 0.0.0.0:22 -h /www"] };
    writeLayout(join(node.folder, "image"), { layers: [layer], config });
    node.write("boxed/cell.toml", `[cell]\nimage = "oci:../image"\n[cell.ports]\n${OTHER} = 22`);
    await node.ok(["deploy", "boxed"]);
    const socket = connect(OTHER, "127.0.0.1").end("GET /cgi-bin/peer HTTP/1.0\r\n\r\n");
    expect((await Array.fromAsync(socket)).join("")).toEndWith(`${VISITOR_ADDRESS}\n`);
  },
);
