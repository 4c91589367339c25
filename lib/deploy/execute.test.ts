import { expect, test } from "bun:test";
import { executeRollback, planRollback } from "./app/mod.ts";
import { beginRollback, type ConfirmRollback } from "./rollout/mod.ts";
import { execute } from "./execute.ts";
import type { DeployOptions } from "./model/mod.ts";
import { plan } from "./planner/mod.ts";
import { FakeCluster, SHOP } from "./testing/fake_cluster.ts";

const agree: ConfirmRollback = () => Promise.resolve();
const refuse: ConfirmRollback = (consequences) => Promise.reject(new Error(consequences));

test("one service is released without a record, and its failure is thrown as it is", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.service("web"));
  expect(cluster.changes).toEqual(["keep web"]);
  const kinds = cluster.events.map(({ kind }) => kind).filter((kind) => kind !== "progress-ended");
  expect(kinds.slice(-5)).toEqual(["step-began", "accepted", "outcome", "up", "step-ended"]);
  cluster.failing.add("keep web");
  await expect(cluster.deploy(cluster.service("web"))).rejects.toMatchObject({ code: "ABORTED" });
  expect(cluster.changes).toEqual([]);
});

test("a deploy to the node succeeds if the cluster adopts the service meanwhile", async () => {
  await using cluster = new FakeCluster();
  cluster.isAdopting = true;
  await cluster.deploy(cluster.service("web", "", { kind: "node" }));
  expect(cluster.events.find(({ kind }) => kind === "outcome")).toMatchObject({
    outcome: { package: cluster.running.get("web") },
  });
});

test("only a trial that has ended without a request is a finding", async () => {
  await using cluster = new FakeCluster();
  const noteCount = async (path: string, options: DeployOptions = {}): Promise<number> => {
    await cluster.deploy(cluster.service("web", `[cell.http]\npath = "${path}"`, { kind: "node" }), options);
    return cluster.events.filter((event) => event.kind === "finding" && event.code === "trial-unvisited").length;
  };
  expect(await noteCount("/a")).toBe(0);
  expect(await noteCount("/b")).toBe(1);
  expect(await noteCount("/b")).toBe(0);
  expect(await noteCount("/c", { observe: 0 })).toBe(0);
  expect(await noteCount("/d", { detach: true })).toBe(0);
});

test("each wave is recorded before it rolls out, and removals follow the commit", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app(SHOP));
  await cluster.deploy(cluster.app({ api: SHOP.api, db: SHOP.db }, 2), { prune: true });
  expect(cluster.changes).toEqual([
    "begin db",
    "keep db",
    "begin api",
    "keep api",
    "begin web",
    "finish",
    "remove web",
  ]);
});

test("a failed wave is undone in reverse, and nothing later is released or pruned", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app({ ...SHOP, old: "" }));
  const before = new Map(cluster.running);
  // An earlier, interrupted deploy has changed `web`. This one does not reach it, and so must not restore it.
  cluster.members.get("web")!.isPending = true;
  cluster.failing.add("keep api");
  await expect(cluster.deploy(cluster.app({ ...SHOP, jobs: 'before_release = ["true"]' }, 2), { prune: true }))
    .rejects.toThrow("deploying shop: api failed, so the deploy was rolled back");
  expect(cluster.changes.filter((one) => one.startsWith("restore"))).toEqual([
    "restore api",
    "restore db",
    "restore jobs",
  ]);
  expect(cluster.running).toEqual(before);
  expect(cluster.events).toContainEqual(expect.objectContaining({ code: "data-not-rewound", service: "jobs" }));
  expect(cluster.events).toContainEqual({ kind: "failed", service: "api", message: "cannot keep api" });
  expect(cluster.events).toContainEqual(expect.objectContaining({ kind: "new-service-removed", service: "jobs" }));
});

test("a service that cannot be restored stays pending, and does not stop the others", async () => {
  await using cluster = new FakeCluster();
  cluster.failing.add("keep web").add("restore api");
  await expect(cluster.deploy(cluster.app(SHOP))).rejects.toThrow("web failed, and api did not come back");
  expect(cluster.changes.slice(-3)).toEqual(["restore web", "restore db", "cancel db web"]);
});

test.each([
  ["db", []],
  ["api", ["begin db", "keep db", "restore db", "cancel db"]],
])("if the wave of %s cannot be recorded, only earlier waves are undone", async (service, changes) => {
  await using cluster = new FakeCluster();
  cluster.failing.add(`begin ${service}`);
  await expect(cluster.deploy(cluster.app(SHOP))).rejects.toThrow(service);
  expect(cluster.changes).toEqual(changes);
});

test("a deploy that has lost its lock neither goes on nor undoes", async () => {
  await using cluster = new FakeCluster();
  await using planned = await plan(cluster.context, cluster.app(SHOP), {});
  const events = Array.fromAsync(execute(cluster.context, planned), ({ kind }) => {
    if (kind === "step-ended") cluster.isLocked = false;
  });
  await expect(events).rejects.toThrow("the lock of shop is lost");
  expect(cluster.changes).toEqual(["begin db", "keep db"]);
});

test("a backup key that the consumer has not handled is not stored", async () => {
  await using cluster = new FakeCluster();
  await using planned = await plan(cluster.context, cluster.service("db", '[cell.data]\nbackup = "/backups/db"'), {});
  for await (const event of execute(cluster.context, planned)) {
    cluster.events.push(event);
    if (event.kind === "backup-key") break;
  }
  expect(cluster.events.at(-1)).toMatchObject({ kind: "backup-key", service: "db" });
  expect(cluster.changes).toEqual([]);
});

test("a rollback restores callers first, and is refused after a first deploy", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app(SHOP));
  await expect(planRollback(cluster.context, "shop", false, refuse)).rejects.toThrow("no earlier deploy");
  await cluster.deploy(cluster.app(SHOP, 2));
  await using planned = await planRollback(cluster.context, "shop", false, refuse);
  expect(await executeRollback(cluster.context, planned)).toEqual(new Map());
  expect(cluster.changes.slice(-3)).toEqual(["restore web", "restore api", "restore db"]);
});

test.each(["password", "allow_from"])("a rollback asks if the agent cannot keep %s", async (guard) => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app(SHOP));
  await cluster.deploy(cluster.app(SHOP, 2));
  cluster.changes.length = 0;
  cluster.rollbackChanges.set("web", [{ key: `http.${guard}`, before: '["10.0.0.1"]', after: null }]);
  const history = (await cluster.context.agent.kept("web"))!;
  const options = { to: undefined, on: undefined, roles: [], confirm: refuse };
  await expect(beginRollback(cluster.context, "web", history, options)).rejects.toThrow(guard);
  await expect(planRollback(cluster.context, "shop", false, refuse)).rejects.toThrow(guard);
  expect([cluster.changes, cluster.isLocked]).toEqual([[], false]);

  await beginRollback(cluster.context, "web", history, { ...options, confirm: agree });
  await using planned = await planRollback(cluster.context, "shop", false, agree);
  await executeRollback(cluster.context, planned);
  expect(cluster.changes).toEqual(expect.arrayContaining(["roll back web", "restore web"]));
});
