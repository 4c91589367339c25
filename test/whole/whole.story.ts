/**
 * One cluster with default settings goes from the newest release through an upgrade, a teammate's deploys and power cuts to
 * a fire. curl, dig, psql and a payment provider outside of the cluster judge it. Each test goes on from the one before.
 *
 * Beside other stories, its machines get too little processor time to finish.
 *
 * @exclusive
 * @not in CI
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import type { RestoreReport } from "../../cmd/restore/run_restore.ts";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { lacksDnsStage } from "../delegation/fixtures/dns_stage.ts";
import { lacksSsh } from "../harness/mod.ts";
import { lacksPublicStage } from "../https/fixtures/public_stage.ts";
import { lacksImages } from "../import/add/images.ts";
import { NEWEST_RELEASE, whyNoReleasedBinary } from "../release/fixtures/released_binary.ts";
import { Client } from "../year/client.ts";
import { deployPreview, deployShop } from "./deploys.ts";
import { expectOrders, type Fire, removeTeammateAndBurn, restoreWithoutTeammate } from "./fire.ts";
import { type Home, installHome } from "./home.ts";
import { answeredOrders, cutDuringBackup, cutDuringBuild, cutDuringRotation, cutDuringStep } from "./power_cuts.ts";
import { ShopSite } from "./shop_site.ts";
import { upgradeAndGrow } from "./upgrade.ts";
import { WholeStage } from "./whole_stage.ts";

setDefaultTimeout(15 * MINUTE);

const isSkipped = lacksPublicStage() || lacksDnsStage() || lacksSsh() || lacksImages() ||
  lacksTools("mkfs.ext4", "busybox", "slirp4netns", "buildah", "crun", "newuidmap", "curl") ||
  whyNoReleasedBinary(NEWEST_RELEASE) !== undefined;

describe.skipIf(isSkipped)("a home of the newest release", () => {
  const cleanup = new AsyncDisposableStack();
  let stage: WholeStage, home: Home, customers: Client, fire: Fire, restored: RestoreReport;
  let unfinished: string | undefined;

  /** After a failure, the later steps fail at once instead of waiting for what cannot come. */
  function step(title: string, run: () => Promise<void>): void {
    test(title, async () => {
      if (unfinished !== undefined) throw new Error(`an earlier step has failed: ${unfinished}`);
      unfinished = title;
      await run();
      unfinished = undefined;
    });
  }

  beforeAll(async () => {
    stage = cleanup.use(await WholeStage.start());
    home = await installHome(stage);
  });
  afterAll(() => cleanup.disposeAsync());

  step(
    "is upgraded, and gains a second public node, a delegated name and a teammate",
    () => upgradeAndGrow(stage, home),
  );

  step("runs the teammate's project, and a preview that goes on with nothing of production", async () => {
    await deployShop(stage);
    customers = cleanup.use(new Client(new ShopSite(stage)));
    await deployPreview(stage);
  });

  step("loses no order in power cuts during a build, a rotation, a backup and a step", async () => {
    for (const cut of [cutDuringBuild, cutDuringRotation, cutDuringBackup, cutDuringStep]) await cut(stage, customers);
    const answered = answeredOrders(customers);
    const stored = new Set(await new ShopSite(stage).storedKeys());
    expect(answered.filter((id) => !stored.has(id))).toEqual([]);
    expect(customers.history.filter(({ missing }) => missing !== undefined)).toEqual([]);
  });

  step("burns, and its restore to an earlier time leaves the removed teammate out", async () => {
    fire = await removeTeammateAndBurn(stage);
    await customers[Symbol.asyncDispose]();
    restored = await restoreWithoutTeammate(stage, home, fire);
  });

  step(
    "has every order that was answered up to the named time, and has charged none twice",
    () => expectOrders(stage, customers, home, fire, restored),
  );
});
