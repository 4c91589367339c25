/** The owner of data burns, and its restore ends before the boards have taken over. */
import { expect, test } from "bun:test";
import { $ } from "bun";
import { chownSync, mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { HomeStage, until, untilAnswered, whyNoHomeStage } from "../harness/mod.ts";
import { deployNotes, KEY, restore, untilBackedUp, untilThreeCopies } from "./fixtures.ts";

test.skipIf(whyNoHomeStage() !== undefined)("the boards take over although the restored VPS is back", async () => {
  await using stage = await HomeStage.start();
  const vps = stage.node("vps");
  await untilNodeSpecsKnown(stage.cluster.nodes);
  const place = join(vps.folder, "place");
  const { uid, gid } = statSync(vps.home);
  mkdirSync(place);
  chownSync(place, uid, gid);
  await vps.ok(["backup", "--to", place], { env: KEY });
  await deployNotes(vps, "notes", "copies = 3");
  const { node } = await until(async () => (await vps.discover("notes"))[0], "its instance");
  if (node !== "vps") await vps.ok(["move", "notes", node, "vps"]);
  await untilThreeCopies(vps);
  await vps.call("notes", "add", "1");
  await untilBackedUp(vps, ["notes"]);
  await vps.call("notes", "add", "2");

  await stage.cutPower("vps");
  await $`find ${vps.home} -mindepth 1 -not -name node.toml -delete`;
  stage.network.switchOn("vps");
  await restore(vps, place);
  expect(await untilAnswered(() => vps.call<number[]>("notes", "list"), "the failover")).toEqual([1, 2]);
}, 5 * MINUTE);
