import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { Machine, until } from "../harness/mod.ts";

let taken: Server;
let port: number;

beforeAll(async () => {
  taken = createServer((connection) => void connection.destroy());
  await new Promise<void>((resolve) => void taken.listen(0, "127.0.0.1", resolve));
  port = (taken.address() as { port: number }).port;
});
afterAll(() => void taken.close());

/** How the code of a service opens a port at its start. */
const SERVERS: { readonly [how: string]: string } = {
  "node:http": `import { createServer } from "node:http"; createServer().listen(PORT, "127.0.0.1");`,
  "node:net, while the module awaits something": `import { createServer } from "node:net";
    createServer().listen(PORT, "127.0.0.1"); await Bun.sleep(200);`,
  "Bun.serve": `Bun.serve({ port: PORT, hostname: "127.0.0.1", fetch: () => new Response("") });`,
  "Bun.serve, after its database": `setTimeout(() => {
    Bun.serve({ port: PORT, hostname: "127.0.0.1", fetch: () => new Response("") }); }, 500);`,
};

const service = (server: string): string =>
  `${server.replaceAll("PORT", String(port))}\nexport function version(): string { return "1"; }`;

test.concurrent.each(Object.entries(SERVERS))(
  "cell run ends when the port of its service is taken: %s",
  async (_how, server) => {
    await using machine = new Machine();
    const { exit, stderr } = await machine.cell(["run", machine.write("web.ts", service(server))]);
    expect(stderr).toContain(`pid ${process.pid} (`);
    expect(stderr).toContain(`) has port ${port}`);
    expect(exit).toBe(1);
  },
);

test.concurrent("a service whose socket file is left from its last process says to remove the file", async () => {
  await using machine = new Machine();
  const path = join(machine.folder, "own.sock");
  const sources = {
    "node:net": `import { createServer } from "node:net"; createServer().listen("${path}");`,
    "Bun.serve": `Bun.serve({ unix: "${path}", fetch: () => new Response("") });`,
  };
  const first = await machine.serve("own.ts", service(sources["node:net"]));
  await until(() => existsSync(path), "the socket");
  await first.kill();
  for (const source of Object.values(sources)) {
    const { exit, stderr } = await machine.cell(["run", machine.write("own.ts", service(source))]);
    expect(stderr).toContain(`${path} outlives the process that listened there: remove the file before you listen`);
    expect(exit).toBe(1);
  }
});

/** What a module begins and forgets: its service can do without it. */
const FORGOTTEN: { readonly [what: string]: string } = {
  "a promise": `void Promise.reject(new Error("it failed"));`,
  "a connection": `void fetch("http://127.0.0.1:PORT").catch(() => { throw new Error("it failed"); });`,
  "a timer": `setTimeout(() => { throw new Error("it failed"); }, 20);`,
};

test.concurrent.each(Object.entries(FORGOTTEN))(
  "cell run goes on when its module forgets the failure of %s, also while it is loaded",
  async (_what, code) => {
    await using machine = new Machine();
    for (const [name, source] of Object.entries({ late: code, early: `${code}\nawait Bun.sleep(100);` })) {
      const running = await machine.serve(`${name}.ts`, service(source));
      await running.until(() => running.stderr.includes("it failed"), "the failure");
      expect((await machine.cell(["call", name, "version"])).stdout).toBe('"1"\n');
    }
  },
);

test.concurrent("a deployed service goes on when its module forgets a failure", async () => {
  await using machine = new Machine();
  await machine.cell(["up"]);
  const file = machine.write("web.ts", service(Object.values(FORGOTTEN).join("\n")));
  const { exit, stderr } = await machine.cell(["deploy", file]);
  expect(stderr).toContain("1 instance up");
  expect(exit).toBe(0);
  const logged = async (): Promise<number> =>
    (await machine.cell(["logs", "web"])).stdout.split("it failed").length - 1;
  await until(async () => await logged() === Object.keys(FORGOTTEN).length, "all failures in the log");
  const [instance] = JSON.parse((await machine.cell(["ps", "--json"])).stdout);
  expect(instance).toMatchObject({ state: "up", restarts: 0 });
});

test.concurrent("cell run --watch says that the port is taken, and tries again after the next change", async () => {
  await using machine = new Machine();
  const file = machine.write("web.ts", service(SERVERS["node:http"]!));
  const running = machine.start(["run", file, "--watch"]);
  await running.until(() => running.stderr.includes("waiting for a change"), "the failure");
  expect(running.stderr).toContain(`) has port ${port}`);
  const from = running.stderr.length;
  machine.write("web.ts", service(""));
  await running.until(() => running.stderr.slice(from).includes("is ready"), "the service to be ready");
  expect((await machine.cell(["call", "web", "version"])).stdout).toBe('"1"\n');
});
