import { expect, test } from "bun:test";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { MockRegistry } from "../../../lib/image/testing/mod.ts";
import { NodeMachine } from "../../agent/harness/mod.ts";
import { BINARY } from "../../harness/mod.ts";
import { busyboxImage } from "../../images/kit/mod.ts";
import { BUILD_MS_MAX, releasedBinary, whyNoReleasedBinary } from "../fixtures/released_binary.ts";

const isSkipped = process.platform !== "linux" || lacksTools("bwrap", "busybox") ||
  whyNoReleasedBinary("42dcd9bb9") !== undefined;

test.skipIf(isSkipped)("an image that runs under 0.4.0 keeps the files of its root from the upgrade on", async () => {
  await using node = new NodeMachine();
  const installed = join(node.folder, "cell");
  await Bun.$`cp ${await releasedBinary("42dcd9bb9")} ${installed}`;
  const inside = async (script: string): Promise<string> =>
    (await node.ok(["exec", "web", "--inside", "--", "sh", "-ec", script], { command: [installed] })).stdout;
  const source = (settings: string): string =>
    join(node.write("web/cell.toml", `[cell]\nimage = "oci:../image"\n${settings}\n[cell.http]`), "..");
  busyboxImage(join(node.folder, "image"));
  await node.ok(["up"], { command: [installed] });
  await node.ok(["deploy", source("")], { command: [installed] });
  await inside("echo before >/www/before.txt");

  await Bun.$`cp ${BINARY} ${installed}.new && mv ${installed}.new ${installed}`;
  for (let restart = 0; restart < 2; restart++) await node.ok(["restart", "nucleus"]);
  await inside("echo after >/www/after.txt; echo changed >>/www/index.html");
  expect((await node.cell(["deploy", source('workdir = "/tmp"')])).stderr).toContain("add --yes");
  await node.ok(["restart", "web"]);
  expect(await inside("cd /www; cat before.txt after.txt index.html")).toBe("before\nafter\nhellochanged\n");
}, BUILD_MS_MAX);

test.skipIf(isSkipped)("a deploy to an agent of 0.4.0 does not replace the image of volumes unasked", async () => {
  await using node = new NodeMachine();
  using registry = new MockRegistry(busyboxImage(join(node.folder, "image")));
  node.write("db/cell.toml", `[cell]\nimage = "${registry.reference}"\nvolumes = ["/data"]\n[cell.tcp]`);
  const deploy = ["deploy", join(node.folder, "db"), "--observe", "0s"];
  await node.ok(["up"], { command: [await releasedBinary("42dcd9bb9")] });
  await node.ok(deploy);
  await node.ok([...deploy, "--env", "A=1"]);
  busyboxImage(join(node.folder, "image"), { layers: [[{ path: "version", content: "two" }]] });
  expect(await node.cell(deploy)).toMatchObject({ exit: 1, stderr: expect.stringContaining("--pull") });
  await node.ok([...deploy, "--pull"]);
}, BUILD_MS_MAX);
