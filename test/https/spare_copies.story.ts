/** A node has the sites' private keys only while it has to keep spare copies. */
import { Glob } from "bun";
import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { ADDRESSES, until } from "../harness/mod.ts";
import { lacksPublicStage, PublicStage } from "./fixtures/public_stage.ts";

test.skipIf(lacksPublicStage())(
  "a keeper deletes its copies when it leaves, and when another takes its place",
  async () => {
    await using stage = await PublicStage.start({ nodes: { vps: {}, ann: {}, bob: {} } });
    const [vps, ann, bob] = [stage.home.node("vps"), stage.home.node("ann"), stage.home.node("bob")];
    const recordsOn = ({ home }: { home: string }): number =>
      [...new Glob("keys/domain-*.sealed").scanSync(home)].length;
    await stage.pebble.setAddresses("shop.example.com", ADDRESSES.vps);
    await stage.makePublic("vps");
    await vps.ok(["members", "recovery", "key.txt"]);
    await stage.deploySite("shop", "shop.example.com");
    await until(() => recordsOn(ann) === 2 && recordsOn(bob) === 2, "both boards to have the copies");
    await vps.ok(["members", "promote", bob.name]);
    await until(() => recordsOn(ann) === 0, "ann to delete its copies");
    expect(recordsOn(bob)).toBe(2);
    await bob.ok(["leave"]);
    expect(recordsOn(bob)).toBe(0);
    await stage.untilServed("shop.example.com");
  },
  5 * MINUTE,
);
