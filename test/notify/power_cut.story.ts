/**
 * Power cuts on the home stage, under a product that runs services in every way. Each takes five minutes.
 *
 * @soak 15 minutes
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import type { NotifyStatus } from "../../lib/service/agent_api/mod.ts";
import { INTERNET_ADDRESS } from "../harness/home_network.ts";
import { HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { startNamespaceRelay } from "../harness/namespace_relay.ts";
import { deployProduct } from "../home_stage/small_product.ts";
import { Receiver } from "./receiver.ts";

const PORT = 8080;
const WAIT_MS = 5 * MINUTE;
/** Longer than the patience and the grouping of a second message. */
const QUIET_MS = 1.2 * MINUTE;

for (const sender of ["vps", "bob"] as const) {
  const title = `a power cut of bob gives one message, and its return one more, when ${sender} was the sender`;
  test.concurrent.skipIf(!IS_SOAK || whyNoHomeStage() !== undefined)(title, async () => {
    await using stage = await HomeStage.start({ rttMs: 30 });
    const vps = stage.node("vps");
    const path = join(vps.home, "receiver.sock");
    using receiver = new Receiver(path);
    const route = { from: { host: INTERNET_ADDRESS, port: PORT }, to: { path } };
    await using _relay = await startNamespaceRelay(stage.network.namespacePath("datacenter"), [route]);
    await deployProduct(stage);
    vps.write("orders/orders.ts", 'export const ping = (): string => "pong";');
    vps.write("orders/cell.toml", "[cell.data]\ncopies = 3\n");
    await vps.ok(["deploy", "orders"]);
    const url = `http://${INTERNET_ADDRESS}:${PORT}/`;
    await stage.node(sender).ok(["notify", "add", url, "--heartbeat", url]);
    await until(() => receiver.heartbeats > 0, () => `all to be well: ${receiver.messages}`, WAIT_MS);
    expect(await vps.json<NotifyStatus>(["notify", "ls", "--json"])).toMatchObject({ sender });

    await stage.cutPower("bob");
    await until(() => receiver.messages.length > 0, "the first message", WAIT_MS);
    const { heartbeats } = receiver;
    // No condition shows that a message does not come.
    await Bun.sleep(QUIET_MS);
    console.log(receiver.messages.join("\n\n"));
    expect(receiver.messages.splice(0)).toEqual([expect.stringMatching(/^Problem: node bob has failed\n/)]);
    expect(receiver.heartbeats).toBe(heartbeats);

    await stage.boot("bob");
    await until(
      () => receiver.messages.length > 0 && receiver.heartbeats >= heartbeats + 2,
      () => `a minute in which all is well: ${receiver.messages}`,
      WAIT_MS,
    );
    console.log(receiver.messages.join("\n\n"));
    expect(receiver.messages).toEqual([expect.stringContaining("Resolved: node bob has failed")]);
  }, 20 * MINUTE);
}
