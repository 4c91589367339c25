/** The owner of data with `stay_up` burns, and `cell data takeover` has to choose between a board's copy and the backup. */
import { expect, test } from "bun:test";
import { $ } from "bun";
import { chownSync, mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { BEHIND_MS_MAX } from "../../lib/data/backup/mod.ts";
import type { NodeDataStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { deployNotes, KEY, restore, untilBackedUp } from "./fixtures.ts";

test.skipIf(whyNoHomeStage() !== undefined)("a takeover keeps the writes that only the backup has", async () => {
  await using stage = await HomeStage.start({ nodes: { vps: {}, ann: {} } });
  const vps = stage.node("vps");
  const ann = stage.node("ann");
  await untilNodeSpecsKnown(stage.cluster.nodes);
  const place = join(vps.folder, "place");
  const { uid, gid } = statSync(vps.home);
  mkdirSync(place);
  chownSync(place, uid, gid);
  await vps.ok(["backup", "--to", place], { env: KEY });
  await ann.ok(["drain", "ann"]);
  await deployNotes(vps, "notes", "copies = 2\nstay_up = true");
  await ann.ok(["drain", "ann", "--undo"]);
  await until(async () => {
    const { owned } = await vps.ask<NodeDataStatus>("dataStatus", "notes");
    return owned?.copies.some(({ state }) => state === "in sync");
  }, "the board's copy");
  await vps.call("notes", "add", "1");
  // The board has never run the service.
  expect((await ann.ask<NodeDataStatus>("dataStatus", "notes")).hasBackup).toBe(true);

  await stage.cutPower("ann");
  const lostAtMs = Date.now();
  await until(() => Date.now() > lostAtMs + BEHIND_MS_MAX, "the board's copy to be clearly outdated");
  await vps.call("notes", "add", "2");
  await untilBackedUp(vps, ["notes"]);
  await stage.cutPower("vps");
  await $`find ${vps.home} -mindepth 1 -not -name node.toml -delete`;
  await stage.boot("ann");
  stage.network.switchOn("vps");
  const { left } = await restore(vps, place);
  await stage.cluster.untilAgreed();

  const step = left.find((text) => text.startsWith("If notes still waits"))!.split(": cell ")[1]!;
  const { stderr } = await vps.ok([...step.split(" "), "--yes"]);
  expect(await vps.call<number[]>("notes", "list"), stderr).toEqual([1, 2]);
  expect(stderr).not.toContain("cell data restore");
}, 5 * MINUTE);
