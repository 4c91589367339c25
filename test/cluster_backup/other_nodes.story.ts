import { expect, test } from "bun:test";
import { $ } from "bun";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { openSettingsIn, SealKey } from "../../lib/fleet/artifacts/mod.ts";
import type { ClusterBackupStatus } from "../../lib/service/agent_api/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { ClusterNode, until } from "../harness/mod.ts";
import { busyboxImage } from "../images/kit/mod.ts";
import { deployNotes, filesIn, KEY, restore, runStepsIfLost, untilBackedUp } from "./fixtures.ts";

const ON_BOARD = ["--keep", "1", "--where", "node=board"];

test.skipIf(lacksTools("bwrap", "busybox"))(
  "the store's keys, secrets and local images that were only on a board come back after both machines have burnt",
  async () => {
    await using vps = new ClusterNode("vps");
    await using board = new ClusterNode("board");
    await vps.up();
    await board.ok(["join", await vps.token()]);
    await untilNodeSpecsKnown([vps, board]);
    const place = join(vps.folder, "place");
    mkdirSync(place);
    await vps.ok(["backup", "--to", place], { env: KEY });

    await board.ok(["secret", "set", "notes", "WORD", "--new"], { stdin: "swordfish" });
    await deployNotes(board, "notes", "copies = 1", "--where", "node=board");
    await board.call("notes", "add", "1");
    await board.ok(["kv", "put", "colour", "red"]);
    const hasMember = async (): Promise<boolean> =>
      (await vps.status()).services.some(({ name }) => name === "consensus");
    await until(async () => !await hasMember(), "the store to follow the data");
    const image = busyboxImage(join(board.folder, "image"));
    board.write("box/cell.toml", `[cell]\nimage = "oci:${image}"\ncommand = ["sleep", "1000000"]\n`);
    await board.ok(["deploy", "box", "--observe", "0", ...ON_BOARD]);
    await board.ok(["kv", "put", "colour", "blue"]);
    await board.ok(["secret", "set", "notes", "WORD"], { stdin: "marlin" });
    const uncovered = async (): Promise<string[]> =>
      (await vps.ask<ClusterBackupStatus>("clusterBackup")).written!.uncovered;
    await until(async () => (await uncovered()).length === 0, "all to arrive");
    await untilBackedUp(vps, ["notes"], board);

    // The writer has the files, and cannot open them.
    const sealed = join(vps.home, "sealed");
    const key = SealKey.load(join(vps.home, "keys"));
    const names = [...filesIn(sealed).keys()];
    expect(names.length).toBeGreaterThan(1);
    for (const name of names) {
      expect(() => openSettingsIn(sealed, key, "notes", name)).toThrow("not sealed for this node");
    }

    await board.deploy("lamp", "export function ping(): void {}");
    await until(async () => await vps.ask("kept", "lamp") !== null, "its record");
    await untilBackedUp(vps, []);
    expect(await uncovered()).toEqual([]);

    await Promise.all([vps.kill(), board.kill()]);
    await $`find ${vps.home} -mindepth 1 -not -name node.toml -delete`;
    const report = await restore(vps, place);
    expect(report.services).toContainEqual(expect.objectContaining({ name: "lamp", state: "waits" }));
    await runStepsIfLost(vps, report);
    expect((await vps.ok(["kv", "get", "colour"])).stdout).toContain("blue");
    for (const service of ["notes", "box", "lamp"]) await vps.ok(["wait", "up", service]);
    expect(await vps.call<number[]>("notes", "list")).toEqual([1]);
    expect(await vps.call<string>("notes", "environment")).toContain("marlin");
    await untilBackedUp(vps, ["notes"]);
    await vps.ok(["health", "--all"]);
  },
  8 * MINUTE,
);
