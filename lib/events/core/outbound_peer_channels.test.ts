import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import { SILENCE_MS_MAX } from "./event_limits.ts";
import { OutboundPeerChannels } from "./outbound_peer_channels.ts";

test("a far node gets time to connect and report, while a near node's silence ends its channel as ever", () => {
  let nowMs = 0;
  const ended: string[] = [];
  const rttOf = (node: string): number => node === "far" ? 20 * SECOND : 1;
  const host = { selfId: () => "ann", steadyMs: () => nowMs, dial() {}, hangUp() {}, rttOf };
  const channels = new OutboundPeerChannels(host, (node) => ended.push(node));
  channels.need(["near", "far"]);
  const endedAt = (atMs: number): string[] => {
    nowMs = atMs;
    channels.keep("far");
    channels.tick();
    return ended;
  };
  expect(endedAt(SILENCE_MS_MAX + 1)).toEqual(["near"]);
  expect(endedAt(200 * SECOND)).toEqual(["near"]);
  expect(endedAt(300 * SECOND)).toEqual(["near", "far"]);
});
