import { expect, spyOn, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { RTT_MS_MAX } from "../../base/mod.ts";
import { dialTimeoutError, type Link, type RemotePeer } from "../../net/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import type { StreamTarget } from "../gossip/mod.ts";
import { PATIENT_DIALS_MAX, SlowPathDialer } from "./slow_path_dialer.ts";

const { signal } = new AbortController();

function targetAt(host: string): StreamTarget {
  return { node: undefined, hosts: [host], nodePort: 9043, tlsPort: 9043 };
}

function linkToBob(pathRttMs: number | undefined, destroy = (): void => {}): Link {
  const names = { cluster: "c", node: "bob", nodeName: "bob", service: "nucleus", instance: "1" };
  const peer: RemotePeer = { kind: "instance", address: "192.0.2.1", ...names };
  return Object.assign(memoryLinks()[0], { peer, pathRttMs, destroy });
}

/** A dialer whose dials time out unless they allow for a slow path. Those wait for `connect`. */
function world(isRelayed = false) {
  const events: string[] = [];
  const waiting: ((rttMs: number) => void)[] = [];
  const dialer = new SlowPathDialer({
    async dial({ hosts }, path) {
      if (path.rttMs!() !== RTT_MS_MAX) {
        path.onSilence!();
        throw dialTimeoutError("nothing answered there");
      }
      const rttMs = await new Promise<number>((resolve) => waiting.push(resolve));
      if (!isRelayed) path.onConnected!(hosts[0]!, rttMs);
      const pathRttMs = isRelayed ? undefined : rttMs;
      return linkToBob(pathRttMs, () => events.push("closed"));
    },
    rttOfNode: () => undefined,
    onMeasured: (node, rttMs) => events.push(`${node} at ${rttMs}`),
    onLateLink: () => events.push("offered"),
  });
  const fail = (host: string) => expect(dialer.dial(targetAt(host), signal)).rejects.toThrow("nothing answered");
  return { dialer, events, waiting, fail };
}

test.each([
  [20_000, ["bob at 20000", "offered"]],
  [1, ["closed"]],
])("a silent address fails at once, and one patient dial measures its %d ms", async (rttMs, expected) => {
  const { dialer, events, waiting, fail } = world();
  await fail("192.0.2.1");
  await fail("192.0.2.1");
  expect(waiting).toHaveLength(1);
  waiting[0]!(rttMs);
  await until(() => events.length > 0, "the patient dial to end");
  expect(events).toEqual(expected);
  expect(dialer.rttOf(targetAt("192.0.2.1"))).toBe(rttMs);
});

test("patient dials are bounded", async () => {
  const { waiting, fail } = world();
  for (let host = 0; host <= PATIENT_DIALS_MAX; host++) await fail(`192.0.2.${host}`);
  expect(waiting).toHaveLength(PATIENT_DIALS_MAX);
});

test("a patient dial through a relay is measured by its duration", async () => {
  using now = spyOn(performance, "now").mockReturnValue(0);
  const { events, waiting, fail } = world(true);
  await fail("192.0.2.1");
  now.mockReturnValue(12_000);
  waiting[0]!(6000);
  await until(() => events.length > 0, "the patient dial to end");
  expect(events).toEqual(["bob at 6000", "offered"]);
});

test.each([
  ["its connect", 0.3, 900, [0.3]],
  ["its duration, if that is short", undefined, 30, [30]],
  ["nothing, if it took long for an unknown reason", undefined, 900, []],
])("a dial is measured by %s", async (_, pathRttMs, tookMs, expected) => {
  using now = spyOn(performance, "now").mockReturnValue(0);
  const samplesMs: number[] = [];
  const dialer = new SlowPathDialer({
    dial() {
      now.mockReturnValue(tookMs);
      return Promise.resolve(linkToBob(pathRttMs));
    },
    rttOfNode: () => undefined,
    onMeasured: (_, rttMs) => samplesMs.push(rttMs),
    onLateLink: () => {},
  });
  await dialer.dial(targetAt("192.0.2.1"), signal);
  expect(samplesMs).toEqual(expected);
});
