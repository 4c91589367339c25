import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";
import { plan } from "./plan.ts";

type Pages = (sha256: string) => AsyncGenerator<Record<string, string>, void, void>;

/** Deploys a program with a database, and returns the warnings of a plan that has another one. */
async function warningsWith(packageFilePages: Pages): Promise<string[]> {
  await using cluster = new FakeCluster();
  const subject = cluster.service("web", 'writable = ["app.db"]');
  writeFileSync(join(cluster.appFolder, "web/app.db"), "old");
  await cluster.deploy(subject);
  writeFileSync(join(cluster.appFolder, "web/app.db"), "new");
  const packageFiles = (): Promise<never> => Promise.reject(new CellError("RESOURCE_EXHAUSTED", "too long"));
  Object.assign(cluster.context.agent, { packageFilePages, packageFiles });
  await using planned = await plan(cluster.context, subject, {});
  return planned.findings.filter(({ code }) => code === "database-kept").map(({ text }) => text);
}

test("a changed database is named, also after a large package, and no advice deletes the node's rows", async () => {
  const warnings = await warningsWith(async function* (sha256) {
    yield packageManifest(sha256).files;
  });
  expect(warnings).toEqual([expect.stringMatching(/^app.db has changed here.* give it a new name$/)]);
});

test("a damaged package on the node does not block the deploy that replaces it", async () => {
  const warnings = await warningsWith(async function* () {
    yield await Promise.reject(new CellError("DATA_LOSS", "it was changed"));
  });
  expect(warnings).toEqual([]);
});
