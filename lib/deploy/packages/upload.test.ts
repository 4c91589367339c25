import { expect, test } from "bun:test";
import { buildPackage, packageManifest } from "../../package/mod.ts";
import type { NodeStatus } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { sendPackage } from "./upload.ts";

test("after a failed first deploy, only the changed files are sent", async () => {
  await using place = new TestHome();
  place.write("site/photo.jpg", "an unchanged photo");
  place.write("site/index.html", "the first page");
  const failed = await buildPackage(`${place.folder}/site`);
  place.write("site/index.html", "the second page");
  let sent = "";
  const status: Partial<NodeStatus> = { services: [] };
  const agent: Partial<AgentClient> = {
    kept: async () => null,
    status: async () => status as NodeStatus,
    latestPackage: async () => failed.sha256,
    packageFiles: async (sha256) => packageManifest(sha256).files,
    async storePackageChanges(_sha256, _base, archive) {
      sent = Buffer.concat(await Array.fromAsync(archive)).toString();
    },
  };
  await sendPackage(agent as AgentClient, await buildPackage(`${place.folder}/site`));
  expect(sent).toContain("the second page");
  expect(sent).not.toContain("an unchanged photo");
});

test("many packages are sent to one agent three at a time", async () => {
  await using place = new TestHome();
  place.write("site/index.html", "a page");
  const { folder: _, ...built } = await buildPackage(`${place.folder}/site`);
  const receiving: number[] = [];
  let count = 0;
  const agent: Partial<AgentClient> = {
    async storePackage() {
      receiving.push(++count);
      await new Promise(setImmediate);
      count--;
    },
  };
  const send = () => sendPackage(agent as AgentClient, built);
  await Promise.all(Array.from({ length: 10 }, send));
  expect(receiving).toHaveLength(10);
  expect(Math.max(...receiving)).toBe(3);
});
