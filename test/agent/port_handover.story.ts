/** @exclusive in a soak, which checks how long a connection waits. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { createServer } from "node:net";
import { dirname } from "node:path";
import { IS_SOAK, soakSize } from "../../lib/base/testing/mod.ts";
import { healthOf } from "../../lib/service/findings/mod.ts";
import type { DeployRequest } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { until } from "../harness/mod.ts";
import { Load, NodeMachine } from "./harness/mod.ts";

/** The longest time for which a service with one instance may be away. Only a soak checks it. */
const GAP_MS_MAX = IS_SOAK ? 300 : Infinity;

let machine: NodeMachine;
let port: number;

beforeAll(async () => {
  machine = await NodeMachine.up({ heartbeat: "250ms" });
  port = await freePort();
});
afterAll(async () => {
  await machine[Symbol.asyncDispose]();
});

async function freePort(): Promise<number> {
  const { promise, resolve } = Promise.withResolvers<number>();
  const server = createServer().listen(0, "127.0.0.1", () => {
    const address = server.address() as { port: number };
    server.close(() => resolve(address.port));
  });
  return await promise;
}

/** A service with an HTTP server of its own, as most have that were written for Node. */
const web = (version: string, before = ""): string => `
import { createServer } from "node:http";
${before}
createServer((_request, response) => void response.end("${version}")).listen(${port}, "127.0.0.1");
export function version(): string { return "${version}"; }
`;

const file = (name: string, source: string): string => machine.write(`${name}/web.ts`, source);
const answer = async (): Promise<string> => await (await fetch(`http://127.0.0.1:${port}/`)).text();

/** Waits until the last change of a service is done: its new release has taken over for good. */
async function settled(service: string): Promise<void> {
  await using nucleus = await connectToAgent();
  for await (const _ of nucleus.follow(service));
}

/** Makes a new release of the code that is deployed, and waits until it has taken over. */
async function renew(service: string, round: number): Promise<number | null> {
  await using nucleus = await connectToAgent();
  const found = (await nucleus.status()).services.find(({ name }) => name === service);
  const request: DeployRequest = { service, package: found!.releases[0]!.package, mode: "swap" };
  await nucleus.deploy({ ...request, env: { ROUND: String(round) }, observeMs: 0 });
  await settled(service);
  return await nucleus.gap(service);
}

test("a release that needs the port of the old one takes over after its end, and the gap is stated", async () => {
  await machine.deploy("web", web("one"));
  const swapped = await machine.ok(["swap", "web", file("two", web("two")), "--observe", "0"]);
  expect(swapped.stderr).toMatch(
    /Nothing answered for \d+ ms: .*reusePort: true.*, then .*swap = "beside" in cell\.toml/,
  );
  expect(await answer()).toBe("two");
  // A busy machine makes some gaps longer.
  let round = 0;
  await until(async () => (await renew("web", round++) ?? Infinity) < GAP_MS_MAX, `a gap below ${GAP_MS_MAX} ms`);
  expect(await answer()).toBe("two");
});

test("a deploy that replaces nothing states no gap", async () => {
  const again = file("two", web("two"));
  for (const options of [[], ["--max", "4"]]) {
    const { stdout, stderr } = await machine.ok(["deploy", again, "--json", ...options]);
    expect(stderr).not.toContain("Nothing answered");
    expect(JSON.parse(stdout)).toMatchObject({ gapMs: null });
  }
});

test("a service without a port is not told how to share one", async () => {
  machine.write("ledger/cell.toml", `[cell]\nswap = "after"\n`);
  const ledger = (version: string): string =>
    machine.write("ledger/ledger.ts", `export function version(): string { return "${version}"; }`);
  await machine.ok(["deploy", ledger("one")]);
  for (const args of [["deploy", ledger("two"), "--observe", "0"], ["restart", "ledger"]]) {
    const { stderr } = await machine.ok(args);
    expect(stderr).toMatch(/Nothing answered for \d+ ms: the old instance had to end first\n/);
    expect(stderr).not.toContain("reusePort");
  }
  await machine.ok(["rm", "ledger"]);
});

test("calls that come during the gap are answered after it", async () => {
  await using load = await Load.start("web", { method: "version" });
  const restarted = await machine.ok(["restart", "web"]);
  expect(restarted.stderr).toMatch(/Nothing answered for \d+ ms/);
  await load.more(50);
  await load.stop();
  expect(load.failures).toEqual([]);
  expect(await answer()).toBe("two");
});

test("the old release comes back when the one that it ended for fails", async () => {
  const broken = file("broken", web("three", `await Bun.sleep(20); throw new Error("no cable");`));
  const swapped = await machine.cell(["swap", "web", broken]);
  expect(swapped.exit).toBe(1);
  expect(swapped.stderr).toContain("no cable");
  expect(swapped.stderr).toContain("goes on");
  expect(await answer()).toBe("two");
  expect(await machine.call<string>("web", "version")).toBe("two");
});

/** What is said when more instances are asked for than can have the port. */
const tooMany = (): RegExp => new RegExp(`web@\\d+ has port ${port}.*reusePort.*Instances wanted from now on: 1\n`);

/** One instance of the service is wanted, and answers. */
async function expectOne(version: string): Promise<void> {
  await using nucleus = await connectToAgent();
  const { services } = await nucleus.status();
  expect(services.find(({ name }) => name === "web")).toMatchObject({ state: "up", replicas: 1 });
  expect(healthOf(await nucleus.findings())).toEqual({ healthy: true, problems: [] });
  expect(await answer()).toBe(version);
}

test("a second instance that needs the port of the first is refused, and not wanted any more", async () => {
  const scaled = await machine.cell(["scale", "web", "2"]);
  expect(scaled.exit).toBe(1);
  expect(scaled.stderr).toMatch(tooMany());
  await expectOne("two");
});

test("a release that is deployed with more instances than can have the port takes over with one", async () => {
  const deployed = await machine.cell(["deploy", file("more", web("more")), "--instances", "3"]);
  expect(deployed.exit).toBe(1);
  expect(deployed.stderr).toMatch(tooMany());
  expect(deployed.stderr).toMatch(/web: release \d+ is up/);
  await expectOne("more");
});

test("a minimum in cell.toml that cannot be reached is undone, too", async () => {
  machine.write("minimum/cell.toml", `[cell]\nname = "web"\n[cell.biology]\nmin_replicas = 2\n`);
  const index = machine.write("minimum/index.ts", web("minimum"));
  const deployed = await machine.cell(["deploy", dirname(index)]);
  expect(deployed.exit).toBe(1);
  expect(deployed.stderr).toMatch(tooMany());
  await machine.ok(["deploy", file("two", web("two")), "--observe", "0"]);
  await expectOne("two");
});

test("the agent goes on with it after it was killed in the middle", async () => {
  await using nucleus = await connectToAgent();
  const { pid, services } = await nucleus.status();
  const found = services.find(({ name }) => name === "web")!.releases[0]!;
  await nucleus.deploy({ service: "web", package: found.package, mode: "swap", env: { ROUND: "killed" } });
  await machine.untilInstances(
    "web",
    "the new release to begin",
    (all) => all.some(({ release }) => release !== found.number),
  );
  process.kill(pid, "SIGKILL");
  await machine.ok(["up"]);
  await machine.untilInstances(
    "web",
    "the new release alone",
    (all) => all.length === 1 && all[0]!.state === "up" && all[0]!.release !== found.number,
  );
  await settled("web");
  expect(await answer()).toBe("two");
});

test("cell.toml decides how a release takes over", async () => {
  const folder = (swap: string, version: string): string => {
    machine.write(`${swap}-${version}/cell.toml`, `[cell]\nname = "web"\nswap = "${swap}"\n`);
    return machine.write(`${swap}-${version}/index.ts`, web(version)).replace(/index\.ts$/, "");
  };
  const beside = await machine.cell(["swap", "web", folder("beside", "four")]);
  expect(beside.exit).toBe(1);
  expect(beside.stderr).toContain(`has port ${port}`);
  expect(await answer()).toBe("two");
  await machine.ok(["swap", "web", folder("after", "five"), "--observe", "0"]);
  expect(await answer()).toBe("five");
  const wrong = await machine.cell(["swap", "web", folder("instead", "six")]);
  expect(wrong.stderr).toContain('[cell] swap: expected "beside" or "after", found "instead"');
  await machine.ok(["rm", "web"]);
});

test("a service that does what is said about its gap has none any more", async () => {
  const release = async (folder: string, options: string): Promise<string> => {
    const source = `
      const server = Bun.serve({ port: ${port}, hostname: "127.0.0.1", ${options} fetch: () => new Response("ok") });
      process.on("SIGTERM", () => server.stop());
      export function version(): string { return "${folder}"; }`;
    return (await machine.ok(["deploy", machine.write(`${folder}/learner.ts`, source), "--observe", "0"])).stderr;
  };
  await release("alone", "");
  expect(await release("alone-again", "")).toContain("Nothing answered for");
  expect(await release("sharing", "reusePort: true,")).toContain("Nothing answered for");
  machine.write("beside/cell.toml", `[cell]\nswap = "beside"\n`);
  expect(await release("beside", "reusePort: true,")).not.toContain("Nothing answered");
  expect((await machine.ok(["restart", "learner"])).stderr).not.toContain("Nothing answered");
  await machine.ok(["rm", "learner"]);
});

test("a port that is shared is swapped again and again without a failed call", async () => {
  const source = `
    const server = Bun.serve({ port: ${port}, hostname: "127.0.0.1", reusePort: true, fetch: () => new Response("ok") });
    process.on("SIGTERM", () => server.stop());
    export function version(): string { return "shared"; }`;
  await machine.deploy("shared", source);
  await using load = await Load.start("shared", { method: "version" });
  for (let round = 0; round < soakSize(3, 10); round++) {
    expect(await renew("shared", round)).toBeNull();
    expect(await answer()).toBe("ok");
  }
  await load.stop();
  expect(load.failures).toEqual([]);
  await machine.ok(["rm", "shared"]);
});

/** A service that can do without its port, but not without its database. */
const modest = (): string => `
  import { existsSync } from "node:fs";
  import { createServer } from "node:http";
  const server = createServer((_request, response) => void response.end("ok"));
  await new Promise((resolve) => {
    server.on("error", (error) => { console.error(error); resolve(); }).listen(${port}, "127.0.0.1", resolve);
  });
  if (existsSync("away")) throw new Error("the database is away");
  export function pid(): number { return process.pid; }`;

test("a port that a service can do without is not the reason of its end", async () => {
  await machine.deploy("modest", modest(), ["--instances", "2"]);
  const before = await machine.untilUp("modest", 2);
  // One of them has the port, and only the other one has complained.
  for (const { pid, instance } of before) {
    process.kill(pid!, "SIGKILL");
    const fresh = await machine.untilInstances(
      "modest",
      `another process of ${instance}`,
      (all) => all.length === 2 && all.every((one) => one.state === "up" && one.pid !== pid),
    );
    expect(fresh.find((one) => one.instance === instance)).toMatchObject({ restarts: 1 });
  }
  await machine.ok(["rm", "modest"]);
});

test("a restart that fails for another reason than its port ends no healthy instance", async () => {
  await machine.deploy("modest", modest());
  const pid = await machine.call<number>("modest", "pid");
  const away = machine.write("home/data/modest/away", "");
  const restarted = await machine.cell(["restart", "modest"]);
  expect(restarted.exit).toBe(1);
  expect(restarted.stderr).toContain("the database is away");
  expect(restarted.stderr).not.toContain("has port");
  expect(await machine.call<number>("modest", "pid")).toBe(pid);
  rmSync(away);
  await machine.ok(["rm", "modest"]);
});

test("code that ends its process itself over a port takes over after the old instance, too", async () => {
  const quitter = (version: string): string => `
    import { createServer } from "node:http";
    const server = createServer((_request, response) => void response.end("${version}"));
    server.on("error", () => {
      console.error("Port ${port} is already in use");
      process.exit(1);
    });
    server.listen(${port}, "127.0.0.1");
    export function version(): string { return "${version}"; }`;
  await machine.deploy("quitter", quitter("one"));
  await machine.ok(["swap", "quitter", machine.write("plain/quitter.ts", quitter("two")), "--observe", "0"]);
  expect(await answer()).toBe("two");
  await machine.ok(["rm", "quitter"]);
});

test("ps and health begin with the error of a service whose port another program has", async () => {
  using _other = Bun.listen({ hostname: "127.0.0.1", port, socket: { data() {} } });
  const quitter = `console.error("Error: port ${port} is already in use");\nprocess.exit(1);`;
  const sources = { refused: web("refused"), quitter: `export function version(): string { return ""; }\n${quitter}` };
  for (const [name, source] of Object.entries(sources)) {
    expect((await machine.cell(["deploy", machine.write(`${name}.ts`, source)])).exit).toBe(1);
    const complaint = name === "refused" ? `.*already in use 127.0.0.1:${port}` : `.*port ${port}.* in use`;
    const error = new RegExp(`^(?:${name}@1 did not start: )?Error: ${complaint}`);
    const [, headline = ""] = (await machine.ok(["ps", name])).stdout.split(/^.* is crash-looping: .*\n {2}/m);
    expect(headline).toMatch(error);
    expect((await machine.cell(["health"])).stdout).toMatch(
      new RegExp(`${name}@1 is crash-looping: .*exited with code 1: Error: ${complaint}`),
    );
    await machine.ok(["rm", name]);
  }
});
