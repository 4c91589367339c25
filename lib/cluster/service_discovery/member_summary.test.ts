import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { eachAtTime } from "../../base/testing/mod.ts";
import { GossipStateHarness } from "../gossip/testing/gossip_state_harness.ts";
import { TestCluster } from "../gossip/testing/test_cluster.ts";
import { memberSummary } from "./member_summary.ts";

const timeOfDay = eachAtTime(Date.now());

test.each([-24, 24])("a clock that is set by %d hours leaves the age of a member's state as it is", async (hours) => {
  const cluster = await TestCluster.create();
  const stage = new GossipStateHarness(await cluster.identity("ada"), cluster.authority.key.publicKey, 7001);
  stage.nowMs += 3 * SECOND;
  timeOfDay.nowMs += hours * 60 * MINUTE;
  expect(memberSummary(stage.state.member(stage.state.self)!, 0).sinceMs).toBe(3 * SECOND);
});
