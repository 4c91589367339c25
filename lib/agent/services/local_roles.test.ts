import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../../test/harness/until.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { MIB } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { packRole } from "../../package/mod.ts";
import { type Role, type RoleEntry, type RoleHost, roleSchema } from "../../service/role/mod.ts";
import { finishSchema, type Param, type Schema } from "../../schema/mod.ts";
import { connectService } from "../../service/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { hostAgent } from "../daemon/host_agent.ts";
import { LocalRoles } from "./local_roles.ts";
import { healthOf } from "../../service/findings/mod.ts";

/** Says what it was given. */
class Mirror implements Role {
  #host: RoleHost | undefined;

  start(host: RoleHost): Promise<readonly object[]> {
    if (host.env["BROKEN"] !== undefined) return Promise.reject(new Error("the mirror is broken"));
    this.#host = host;
    return Promise.resolve([{ look: () => `${host.claim.instance} ${host.env["WORD"]}` }]);
  }

  stop(): Promise<void> {
    this.#host!.log("the mirror is covered");
    return Promise.resolve();
  }
}

function schemaOf(params: Param[]): Schema {
  return finishSchema({ name: "mirror", methods: { look: { params, result: { kind: "string" } } }, types: {} });
}

function mirror(extra: Partial<RoleEntry> = {}): RoleEntry {
  return {
    name: "mirror",
    summary: "say what it was given",
    schema: () => Promise.resolve(schemaOf([])),
    load: () => Promise.resolve(new Mirror()),
    ...extra,
  };
}

/** An agent in this process on a board with little memory; `workerCommand` fails if anything is to have its own process. */
async function smallAgent(roles: readonly RoleEntry[], lines: string[]) {
  const log = (line: string) => void lines.push(line);
  const { service } = await hostAgent({
    version: "1.2.3",
    log,
    workerCommand: ["/nonexistent"],
    bridgeCommand: ["/nonexistent"],
    command: ["/nonexistent"],
    versionCommand: ["/nonexistent"],
    roles,
    memoryBytes: 512 * MIB,
  });
  return { [Symbol.asyncDispose]: () => service.drain() };
}

async function packageOf(entry: RoleEntry): Promise<string> {
  return packRole({ role: entry.name, schema: await roleSchema(entry, entry.name) }).sha256;
}

test("with little memory roles live in the agent's process, each with its log and its load", async () => {
  await using _home = new TestHome();
  const lines: string[] = [];
  await using _agent = await smallAgent([mirror()], lines);
  await using agent = await connectToAgent();
  const request = { service: "mirror", package: await packageOf(mirror()), mode: "deploy" } as const;
  await agent.deploy({ ...request, replicas: 2, env: { WORD: "hello" } });
  const instances = await until(async () => {
    const all = await agent.instances();
    return all.length === 2 && all.every(({ load }) => load !== null) ? all : undefined;
  }, "both to report");
  expect(instances.map(({ instance, state, pid }) => ({ instance, state, pid }))).toEqual([
    { instance: "mirror@1", state: "up", pid: process.pid },
    { instance: "mirror@2", state: "up", pid: process.pid },
  ]);
  const client = await connectService("mirror");
  expect(await client.call("look", [])).toMatch(/^mirror@[12] hello$/);

  // Another environment is another release, which takes over.
  await agent.deploy({ ...request, replicas: 1, env: { WORD: "bye" }, observeMs: 0 });
  for await (const _ of agent.follow("mirror"));
  expect(await client.call("look", [])).toMatch(/^mirror@\d bye$/);
  expect(readFileSync(join(home(), "logs/mirror@1.log"), "utf8")).toContain("the mirror is covered");

  // One that does not begin is rolled back, and says why.
  await agent.deploy({ ...request, env: { BROKEN: "1" } });
  await expect(Array.fromAsync(agent.follow("mirror"))).rejects.toThrow("the mirror is broken");
  expect(await client.call("look", [])).toMatch(/ bye$/);
  await client.close();
  await agent.remove("mirror");
  expect(await agent.instances()).toEqual([]);
});

test("a role whose types have changed with the program is renewed when the agent starts", async () => {
  await using _home = new TestHome();
  const lines: string[] = [];
  const request = { service: "mirror", package: await packageOf(mirror()), mode: "deploy" } as const;
  {
    await using _agent = await smallAgent([mirror()], lines);
    await using agent = await connectToAgent();
    await agent.deploy(request);
    for await (const _ of agent.follow("mirror"));
  }
  const schema = schemaOf([{ name: "from", type: { kind: "string" } }]);
  await using _agent = await smallAgent([mirror({ schema: () => Promise.resolve(schema) })], lines);
  await using agent = await connectToAgent();
  await until(async () => {
    const [service] = (await agent.status()).services;
    const [release, ...others] = service!.releases;
    return others.length === 0 && release?.species === schema.species && release.role === "active";
  }, () => `the new release to be active:\n${lines.join("\n")}`);
  expect(healthOf(await agent.findings()).problems).toEqual([]);
});

test("the renewal of a role whose old process ends first has no trial, which failing calls could roll back", async () => {
  await using _home = new TestHome();
  const stored = { name: "mirror", releases: [{ package: await packageOf(mirror()), marks: {} }] };
  const roles = new LocalRoles({ roles: [mirror({ swap: "after" })], memoryBytes: 512 * MIB });
  const seen: unknown[] = [];
  const note = (what: unknown): Promise<number> => Promise.resolve(seen.push(what));
  await roles.renew({ deployed: { all: () => [stored] } } as never, note, note);
  expect(seen).toMatchObject([{ service: "mirror", observeMs: 0 }]);
});

test("with little memory, a role that needs a process of its own gets one", async () => {
  await using _home = new TestHome();
  const lines: string[] = [];
  await using _agent = await smallAgent([mirror({ name: "other" }), mirror({ isApart: true })], lines);
  await using agent = await connectToAgent();
  await agent.deploy({ service: "mirror", package: await packageOf(mirror()), mode: "deploy" });
  await until(() => lines.some((line) => line.includes("/nonexistent")), () => `a worker:\n${lines.join("\n")}`);
});
