import { expect, test } from "bun:test";
import { join } from "node:path";
import { writeFileSync } from "node:fs";
import { rejection } from "../../base/testing/mod.ts";
import { CellError, reasonOf, withReason } from "../../base/mod.ts";
import { execute } from "../mod.ts";
import { FakeCluster, SHOP } from "../testing/fake_cluster.ts";
import { type Plan, plan } from "./plan.ts";
import { releasesIn } from "./steps.ts";

function outline({ steps }: Plan): string[] {
  return steps.map((step) => [step.kind, ...releasesIn([step]).map(({ built }) => built.service)].join(" "));
}

test.each(["node", "cluster"] as const)("one service is a plan of one step, without a lock: %s", async (kind) => {
  await using cluster = new FakeCluster();
  await using planned = await plan(cluster.context, cluster.service("web", "", { kind }), {});
  expect(outline(planned)).toEqual(["release web"]);
  expect(planned.services).toMatchObject([{ action: "create", target: { kind } }]);
  expect(cluster).toMatchObject({ changes: [], isLocked: false });
});

test("an application founds the store, releases callees first, and is locked while its plan lives", async () => {
  await using cluster = new FakeCluster();
  await using planned = await plan(cluster.context, cluster.app({ ...SHOP, jobs: "[cell.data]" }), {});
  expect(outline(planned)).toEqual(["found-store", "release db jobs", "release api", "release web", "commit"]);
  expect(cluster).toMatchObject({ changes: [], isLocked: true });
  await planned[Symbol.asyncDispose]();
  expect(cluster.isLocked).toBe(false);
});

test("an exactly-one service counts on the store that its application founds", async () => {
  await using cluster = new FakeCluster();
  cluster.context.agent.previewKeep = async ({ service, keep }) => {
    if (keep === "exactly-one") {
      throw withReason(new CellError("FAILED_PRECONDITION", "no store"), { kind: "no-store" });
    }
    return { service, isNew: true, changes: [{ key: "cluster.keep", before: null, after: String(keep) }] };
  };
  const job = '[cell.cluster]\nkeep = "exactly-one"';
  await expect(plan(cluster.context, cluster.app({ job }), {})).rejects.toThrow("no store");
  await using planned = await plan(cluster.context, cluster.app({ db: "[cell.data]", job }), {});
  expect(outline(planned)).toEqual(["found-store", "release db job", "commit"]);
  expect(planned.services[1]!.request.keep).toBe("exactly-one");
  expect(planned.services[1]!.preview.changes[0]!.after).toBe("exactly-one");
});

test("a dry run takes no lock, and cannot be executed", async () => {
  await using cluster = new FakeCluster();
  await using planned = await plan(cluster.context, cluster.app({ web: "" }), { dryRun: true });
  expect(cluster.isLocked).toBe(false);
  expect(() => execute(cluster.context, planned)).toThrow("dry run");
});

test("an unchanged service gets no step, unless its last deploy was interrupted", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app(SHOP));
  cluster.members.get("api")!.isPending = true;
  await using planned = await plan(cluster.context, cluster.app(SHOP), {});
  expect(outline(planned)).toEqual(["release api", "commit"]);
  expect(planned.findings.map(({ code }) => code)).toContain("deploy-unfinished");
});

test("a service alone and in an application gets the same findings and refusals", async () => {
  await using cluster = new FakeCluster();
  const web = 'secrets = ["KEY"]\n[cell.env]\nPORT = "1"';
  for (const subject of [cluster.app({ web }), cluster.service("web", web)]) {
    cluster.secrets.clear();
    await expect(plan(cluster.context, subject, {})).rejects.toThrow("cell secret set web KEY --new");
    cluster.secrets.add("web KEY");
    await using planned = await plan(cluster.context, subject, {});
    expect(planned.findings).toContainEqual(expect.objectContaining({ code: "variable-replaced", service: "web" }));
  }
});

test("an application with a missing secret is refused before its build", async () => {
  await using cluster = new FakeCluster();
  await expect(plan(cluster.context, cluster.app({ web: 'secrets = ["KEY"]' }), {})).rejects.toThrow("missing");
  expect(cluster.events).toEqual([]);
});

const SITE = '[cell.http]\nhosts = ["shop.example.com"]';
test.each([
  ["both a and b claim shop.example.com/", { a: SITE, b: SITE }],
  ["a uses b, which has no [cell.tcp]", { a: 'uses = ["b"]', b: "" }],
])("an application is refused if %s", async (refusal, services) => {
  await using cluster = new FakeCluster();
  await expect(plan(cluster.context, cluster.app(services), {})).rejects.toThrow(refusal);
});

test("pruning comes last and names lost secrets, and its refusal releases the lock", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app({ web: "", old: "" }));
  await expect(plan(cluster.context, cluster.app({ blog: "" }), { prune: true })).rejects.toThrow("every service");
  expect(cluster.isLocked).toBe(false);
  cluster.secrets.add("old KEY");
  await using planned = await plan(cluster.context, cluster.app({ web: "" }, 2), { prune: true });
  expect(outline(planned)).toEqual(["release web", "commit", "remove"]);
  expect(planned.findings).toContainEqual(expect.objectContaining({ code: "secrets-deleted", service: "old" }));
});

test.each([false, true])("a site with consistent-hash is warned unless it is sticky: %p", async (sticky) => {
  await using cluster = new FakeCluster();
  const web = `[cell.http]
sticky = ${sticky}
[cell.routing]
strategy = "consistent-hash"`;
  await using planned = await plan(cluster.context, cluster.app({ web }), {});
  expect(planned.findings.some(({ code }) => code === "not-sticky")).toBe(!sticky);
});

test("pruning does not delete the last copy of a generated secret", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app({ web: "", old: "" }));
  cluster.secrets.add("old KEY");
  cluster.context.agent.secretsLostWith = async () => ["KEY"];
  await expect(plan(cluster.context, cluster.app({ web: "" }), { prune: true })).rejects.toThrow("cell rm old keeps");
});

test("a site's first password does not stay beside a release without one", async () => {
  await using cluster = new FakeCluster();
  const changes = [{ key: "http.password", before: null, after: "WORD" }];
  cluster.context.agent.previewKeep = async ({ service }) => ({ service, isNew: false, changes });
  const site = cluster.service("web", "", { kind: "cluster" });
  await expect(plan(cluster.context, site, { canary: 0.1 })).rejects.toThrow("without --canary");
  await expect(plan(cluster.context, site, { parallel: true })).rejects.toThrow("without --parallel");
  await using planned = await plan(cluster.context, site, {});
  expect(planned.findings.map(({ code }) => code)).toContain("password-pending");
});

test("a release that drops the password does not stay beside one that has it", async () => {
  await using cluster = new FakeCluster();
  const changes = [{ key: "http.password", before: "WORD", after: null }];
  cluster.context.agent.previewKeep = async ({ service }) => ({ service, isNew: false, changes });
  const site = cluster.service("web", "", { kind: "cluster" });
  await expect(plan(cluster.context, site, { canary: 0.1 })).rejects.toThrow("without --canary");
  await expect(plan(cluster.context, site, { parallel: true })).rejects.toThrow("without --parallel");
  await using planned = await plan(cluster.context, site, {});
  expect(planned.findings.map(({ code }) => code)).not.toContain("password-pending");
});

test("allow_from does not come, go or change beside another release", async () => {
  await using cluster = new FakeCluster();
  const site = cluster.service("web", "", { kind: "cluster" });
  for (const [before, after] of [[null, "[]"], ["[]", null], ["[]", '["::1"]']] as const) {
    const changes = [{ key: "http.allow_from", before, after }];
    cluster.context.agent.previewKeep = async ({ service }) => ({ service, isNew: false, changes });
    await expect(plan(cluster.context, site, { canary: 0.1 })).rejects.toThrow(/allow_from.*without --canary/);
  }
});

test("the code of an application's service is not deployed without that service's settings", async () => {
  await using cluster = new FakeCluster();
  cluster.app({ shop: "" });
  writeFileSync(join(cluster.appFolder, "shop/cell.toml"), '[cell]\nname = "api"\nsource = ".."\n[cell.data]');
  const source = join(cluster.appFolder, "api.ts");
  writeFileSync(source, "export function ping(): void {}");
  const subject = { release: { mode: "deploy", source }, target: { kind: "cluster" } } as const;
  await expect(plan(cluster.context, subject, {})).rejects.toThrow("the settings of api are in");
});

test("missing secrets have a reason", async () => {
  await using cluster = new FakeCluster();
  const error = await rejection(plan(cluster.context, cluster.service("web", 'secrets = ["KEY"]'), {}));
  expect(reasonOf(error)?.kind).toBe("missing-secrets");
});

test("a breaking change has a reason, alone and in an application", async () => {
  await using cluster = new FakeCluster();
  const data = { changes: [{ path: "find", compatible: false, message: "removed" }] };
  cluster.context.agent.previewKeep = () => Promise.reject(new CellError("FAILED_PRECONDITION", "no", { data }));
  for (const subject of [cluster.app({ web: "" }), cluster.service("web")]) {
    expect(reasonOf(await rejection(plan(cluster.context, subject, {})))?.kind).toBe("breaking-changes");
  }
});
