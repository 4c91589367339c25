import { expect, test } from "bun:test";
import { conditionsOfPackage, packageManifest } from "../../package/mod.ts";
import { FORMAT_8_CONDITION } from "../../base/mod.ts";
import type { DeployOptions } from "../model/mod.ts";
import { FakeCluster, SHOP } from "../testing/fake_cluster.ts";
import { plan, type Subject } from "./mod.ts";
import { sharedEventWarnings } from "./shared_events.ts";

const PREFIXED = 'name = "shop"\nprefix = true';

async function said(cluster: FakeCluster, subject: Subject, options: DeployOptions = {}): Promise<string> {
  await using planned = await plan(cluster.context, subject, options);
  return planned.findings.map(({ text }) => text).join("\n");
}

test.each(["whole", "alone"])("no other application replaces a service that was deployed %s", async (manner) => {
  await using cluster = new FakeCluster();
  const outside = cluster.service("web");
  const shop = cluster.app({ web: "" });
  await cluster.deploy(manner === "whole" ? shop : cluster.service("web"));
  cluster.appTable = 'name = "blog"';
  for (const subject of [cluster.app({ web: "" }), cluster.service("web")]) {
    await expect(said(cluster, subject, { force: true })).rejects.toThrow(/application shop.*\[app\] prefix = true/);
  }
  expect(await said(cluster, outside)).toContain("web belongs to the application shop");
});

const at = (host: string): string => `[cell.http]\nhosts = ["${host}.example.com"]`;

test("an application replaces a service from outside only if it keeps one of its hosts, or by force", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.service("web", at("blog")));
  for (const web of [at("shop"), ""]) {
    await expect(said(cluster, cluster.app({ web }))).rejects.toThrow(
      /serves blog.example.com.*prefix = true.*--force/s,
    );
  }
  await said(cluster, cluster.app({ web: at("shop") }), { force: true });
  await cluster.deploy(cluster.app({ web: at("blog") }));
  await cluster.deploy(cluster.app({ web: at("shop") }));
  expect(cluster.changes).toContain("keep web");
});

test("an application does not take [cell.data] from a service from outside", async () => {
  await using cluster = new FakeCluster();
  await using outside = await plan(cluster.context, cluster.service("db", "[cell.data]"), {});
  cluster.running.set("db", outside.services[0]!.built.sha256);
  await expect(said(cluster, cluster.app({ db: "" }))).rejects.toThrow("has [cell.data], and yours does not");
});

test.each<Record<string, string>[]>([
  [{ web: at("shop"), api: "" }, { web: at("blog"), api: "" }],
  [{ web: "", api: "" }, { web: "" }],
])(
  "another checkout of an unnamed application deploys a service, and another application does not",
  async (own, other) => {
    await using cluster = new FakeCluster();
    cluster.appTable = "";
    await cluster.deploy(cluster.app(own));
    cluster.checkout = "build-17";
    cluster.app(own, 2);
    await cluster.deploy(cluster.service("web", own["web"]));
    expect(packageManifest(cluster.running.get("web")!).app?.name).toBe("shop");
    cluster.app(other);
    await expect(said(cluster, cluster.service("web", other["web"]))).rejects.toThrow(
      "belongs to the application shop",
    );
  },
);

test("a clone of an unnamed application's repository deploys its service", async () => {
  await using cluster = new FakeCluster();
  cluster.appTable = "";
  await cluster.deploy(cluster.app({ web: "" }));
  cluster.checkout = "workspace";
  cluster.app({ web: "" }, 2);
  await Bun.$`git init -q && git remote add origin git@example.com:Shop.git`.cwd(cluster.appFolder);
  await cluster.deploy(cluster.service("web"));
  expect(cluster.changes).toContain("keep web");
  expect(await said(cluster, cluster.service("web"))).toContain("taken for a checkout");
});

test("a prefix applies to names, the order and access lists, and keeps the services off older nodes", async () => {
  await using cluster = new FakeCluster();
  cluster.appTable = PREFIXED;
  await cluster.deploy(cluster.app({ ...SHOP, db: '[cell.tcp]\n[cell.access]\nallow = ["api", "w*", "other"]' }));
  expect([...cluster.running.keys()]).toEqual(["shop-db", "shop-api", "shop-web"]);
  const manifest = packageManifest(cluster.running.get("shop-db")!);
  expect(manifest.allow?.toSorted()).toEqual(["other", "shop-api", "shop-web", "w*"]);
  expect(conditionsOfPackage(manifest)).toContain(FORMAT_8_CONDITION);
  await expect(said(cluster, cluster.app({ api: SHOP.api }))).rejects.toThrow("shop-api would call a db outside");
});

test.each([
  ['name = "shop"', PREFIXED, "web", "shop-web"],
  [PREFIXED, 'name = "shop"', "shop-web", "web"],
])("going from %j to %j is refused until data and secrets have moved", async (before, after, from, to) => {
  await using cluster = new FakeCluster();
  cluster.appTable = before;
  await cluster.deploy(cluster.app({ web: "" }));
  cluster.appTable = after;
  cluster.files.add(from);
  cluster.secrets.add(`${from} KEY`);
  await expect(said(cluster, cluster.app({ web: "" }), { force: true })).rejects.toThrow(`mv data/${from} data/${to}`);
  cluster.files.add(to).delete(from);
  await expect(said(cluster, cluster.service("web"))).rejects.toThrow(`cell secret set ${to} KEY --new`);
  cluster.secrets.add(`${to} KEY`);
  await cluster.deploy(cluster.app({ web: "" }), { prune: true });
  expect([...cluster.running.keys()]).toEqual([to]);
});

test("a plan states its consequences for data and for stopped services", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app({ web: "", job: "" }));
  cluster.files.add("web");
  cluster.stopped.add("job");
  const renaming = await said(cluster, cluster.app({ site: "", job: "" }), { prune: true, dryRun: true });
  expect(renaming).toContain("site starts empty");
  expect(renaming).toMatch(/web leaves its data behind.*name = "web".*mv data\/web data\/site/s);
  expect(renaming).toContain("job is stopped, and this deploy starts it");
  cluster.running.clear();
  cluster.appTable = 'name = "blog"';
  expect(await said(cluster, cluster.app({ web: "" }))).toContain("web finds the files of the application shop");
  cluster.appTable += "\nprefix = true";
  expect(await said(cluster, cluster.app({ web: "" }))).toContain("blog-web starts empty");
});

test("a service whose package fills a writable path does not start empty", async () => {
  await using cluster = new FakeCluster();
  const text = await said(
    cluster,
    cluster.app({ web: 'writable = ["version.txt"]', job: 'writable = ["new/", "a.db"]' }),
  );
  expect(text).toMatch(/^job starts empty/m);
  expect(text).toMatch(/^web starts with only the data in its package/m);
});

test("secrets that wait for a first deploy go only to their own application, and are not stranded", async () => {
  await using cluster = new FakeCluster();
  cluster.secrets.add("web KEY");
  cluster.waitingApps.set("web", "shop");
  expect(await said(cluster, cluster.app({ web: "" }))).toContain("web starts empty");
  cluster.appTable = PREFIXED;
  await expect(said(cluster, cluster.app({ web: "" }))).rejects.toThrow("cell secret set shop-web KEY --new");
  cluster.appTable = 'name = "blog"';
  for (const subject of [cluster.app({ web: "" }), cluster.service("web")]) {
    await expect(said(cluster, subject, { force: true })).rejects.toThrow("shop has set secrets for its own web");
  }
});

test("a prefixed application is warned of events that another application has too", async () => {
  await using cluster = new FakeCluster();
  await cluster.deploy(cluster.app({ web: "" }));
  const parties = [{ service: "web", events: ["sold", "paid"] }, { service: "blog-api", events: ["sold"] }];
  const own = { service: "blog-web", events: ["sold", "posted"] };
  expect(await sharedEventWarnings(cluster.context.agent, "blog", own, parties))
    .toEqual([expect.stringContaining("blog-web shares sold with web of the application shop")]);
  expect(await sharedEventWarnings(cluster.context.agent, "shop", own, parties)).toEqual([]);
});
