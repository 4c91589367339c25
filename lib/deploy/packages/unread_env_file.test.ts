import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { plan } from "../mod.ts";
import { FakeCluster } from "../testing/fake_cluster.ts";

test.each([["", false], ["OTHER=1", true], ["no assignment", true]])(
  "a .env gets a warning only if the settings lack one of its variables: %p",
  async (line, isWarned) => {
    await using cluster = new FakeCluster();
    cluster.secrets.add("web KEY");
    const subject = cluster.service("web", 'secrets = ["KEY"]');
    writeFileSync(join(cluster.appFolder, "web/.env"), `KEY=1\nPORT=3000\nEMPTY=\n${line}`);
    await using planned = await plan(cluster.context, subject, {});
    expect(planned.findings.some(({ code }) => code === "env-file-unread")).toBe(isWarned);
  },
);

test("the address of a used service counts as provided", async () => {
  await using cluster = new FakeCluster();
  const subject = cluster.app({ web: 'uses = ["db"]', db: "[cell.tcp]" });
  writeFileSync(join(cluster.appFolder, ".env"), "DB_HOST=localhost\r\nDB_PORT=5432\r\n");
  await using planned = await plan(cluster.context, subject, {});
  expect(planned.findings.map(({ code }) => code)).not.toContain("env-file-unread");
});
