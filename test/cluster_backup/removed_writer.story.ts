import { expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { ClusterNode, until } from "../harness/mod.ts";
import { KEY, untilBackedUp } from "./fixtures.ts";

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
