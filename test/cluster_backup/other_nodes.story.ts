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
import { deployNotes, filesIn, KEY, restore, untilBackedUp } from "./fixtures.ts";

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
    const { left, services } = await restore(vps, place);
    expect(services).toContainEqual(expect.objectContaining({ name: "lamp", state: "waits" }));
    const steps = left.find((step) => step.startsWith("Only if board will never return: "))!.split(": ")[1]!;
    await vps.ok(["members", "remove", "board"]);
    await using next = new ClusterNode("board");
    await next.ok(["join", await vps.token()]);
    for (const step of steps.split("; ")) {
      const args = step.split(" ").slice(1);
      await vps.ok(args[0] === "data" ? [...args, "--yes"] : args);
    }
    expect((await vps.ok(["kv", "get", "colour"])).stdout).toContain("blue");
    for (const service of ["notes", "box"]) await vps.ok(["wait", "up", service]);
    expect(await vps.call<number[]>("notes", "list")).toEqual([1]);
    expect(await vps.call<string>("notes", "environment")).toContain("marlin");
  },
  8 * MINUTE,
);
