import { expect, test } from "bun:test";
import { $ } from "bun";
import { chownSync, mkdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { deployNotes, KEY, restore, untilBackedUp, untilThreeCopies } from "./fixtures.ts";

test.skipIf(whyNoHomeStage() !== undefined)(
  "the VPS burns and is restored: its boards find it again, and keep their newer data",
  async () => {
    await using stage = await HomeStage.start();
    const vps = stage.node("vps");
    const ann = stage.node("ann");
    await untilNodeSpecsKnown(stage.cluster.nodes);
    const place = join(vps.folder, "place");
    const { uid, gid } = statSync(vps.home);
    mkdirSync(place);
    chownSync(place, uid, gid);
    expect((await ann.cell(["backup", "--to", place], { env: KEY })).stderr).toContain("ann is no authority");
    await vps.ok(["backup", "--to", place], { env: KEY });
    await deployNotes(ann, "notes", "copies = 3");
    const { node } = await until(async () => (await ann.discover("notes"))[0], "its instance");
    if (node !== "ann") await ann.ok(["move", "notes", node, "ann"]);
    await untilThreeCopies(ann);
    await ann.call("notes", "add", "1");
    await untilBackedUp(vps, ["notes"], ann);
    const { secret } = JSON.parse(readFileSync(join(vps.home, "keys/backup.json"), "utf8")).keys;
    expect(await $`grep -rlsF ${secret} ${ann.home}`.nothrow().text()).toBe("");

    await stage.cutPower("vps");
    rmSync(vps.home, { recursive: true });
    await until(async () => (await ann.cell(["call", "notes", "add", "2"])).exit === 0, "a write without the VPS");
    mkdirSync(vps.home, 0o700);
    chownSync(vps.home, uid, gid);
    stage.network.switchOn("vps");
    const report = await restore(vps, place);
    expect(report).toMatchObject({ members: ["ann", "bob"], services: [{ name: "notes", state: "up" }] });
    expect(await vps.call<number[]>("notes", "list")).toEqual(expect.arrayContaining([1, 2]));
    await untilThreeCopies(ann);
    await untilBackedUp(vps, ["notes"], ann);
    await vps.token();

    // Now all three burn. Silence proves nothing, so the data waits for a takeover.
    for (const machine of ["vps", "ann", "bob"] as const) await stage.cutPower(machine);
    await $`find ${vps.home} -mindepth 1 -delete`;
    stage.network.switchOn("vps");
    const alone = await restore(vps, place);
    expect(alone.services).toMatchObject([{ name: "notes", state: "waits" }]);
    expect(alone.left.join("\n")).toContain("cell data takeover notes");
    await vps.ok(["data", "takeover", "notes", "--yes"]);
    expect(await vps.call<number[]>("notes", "list")).toEqual(expect.arrayContaining([1, 2]));
  },
  8 * MINUTE,
);
