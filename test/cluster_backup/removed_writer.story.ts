import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { KEY, NOTES, untilBackedUp } from "./fixtures.ts";

const ENDED = "the node that wrote it is no longer a member";

test.each(["goes on", "turns it off"])(
  "after the removal of the backup's writer, the cluster is unhealthy until the user %s",
  async (choice) => {
    await using attic = new ClusterNode("attic");
    await using vps = new ClusterNode("vps");
    await attic.up();
    await vps.ok(["join", await attic.token()]);
    await untilNodeSpecsKnown([attic, vps]);
    await attic.ok(["members", "promote", "vps"]);
    const place = join(attic.folder, "place");
    mkdirSync(place);
    await vps.ok(["backup", "--to", place], { env: KEY });
    await until(
      async () => (await attic.ok(["status"])).stdout.includes("vps writes it"),
      "attic to hear of the backup",
    );

    await vps.kill();
    expect((await attic.ok(["members", "remove", "vps"])).stderr).toContain("vps wrote the cluster's backup");
    await until(async () => (await attic.ok(["status"])).stdout.includes(ENDED), "the end of the backup");
    await attic.ok(["restart", "nucleus"]);
    const health = await attic.cell(["health", "--all"]);
    expect(health.stdout).toContain(ENDED);
    expect(health.exit).toBe(1);

    await attic.ok(["backup", "--to", choice === "goes on" ? place : "off"], { env: KEY });
    if (choice === "goes on") await untilBackedUp(attic, []);
    expect((await attic.ok(["health", "--all"])).stdout).not.toContain(ENDED);
  },
  4 * MINUTE,
);

test("a file without keys brings no writer to a new machine, which says so until the user decides", async () => {
  await using machines = TestCluster.ofHomes({ old: {}, next: {} });
  const [old, next] = machines.nodes as [ClusterNode, ClusterNode];
  const [place, file] = [join(old.folder, "place"), join(old.folder, "file")];
  mkdirSync(place);
  await old.up();
  await old.deploy("notes", NOTES, ["--observe", "0"]);
  await old.ok(["backup", "--to", place], { env: KEY });
  await old.ok(["backup", file]);
  await old.kill();
  await next.ok(["restore", file, "--yes"], { env: KEY });
  await next.up();
  const health = async (): Promise<string> => (await next.cell(["health", "--all"])).stdout;
  await until(async () => (await health()).includes(ENDED), "the finding");
  await next.ok(["backup", "--to", "off"]);
  expect(await health()).not.toContain("backup");
});
