import { expect, test } from "bun:test";
import { until } from "../../../test/harness/until.ts";
import { RTT_MS_MAX } from "../../base/mod.ts";
import { dialTimeoutError, type Link } from "../../net/mod.ts";
import type { StreamTarget } from "../gossip/mod.ts";
import { PATIENT_DIALS_MAX, SlowPathDialer } from "./slow_path_dialer.ts";

const { signal } = new AbortController();

function targetAt(host: string): StreamTarget {
  return { node: undefined, hosts: [host], nodePort: 9043, tlsPort: 9043 };
}

/** A dialer whose dials time out unless they allow for a slow path. Those wait for `connect`. */
function world() {
  const events: string[] = [];
  const waiting: ((rttMs: number) => void)[] = [];
  const dialer = new SlowPathDialer({
    async dial({ hosts }, path) {
      if (path.rttMs!() !== RTT_MS_MAX) {
        path.onSilence!();
        throw dialTimeoutError("nothing answered there");
      }
      const pathRttMs = await new Promise<number>((resolve) => waiting.push(resolve));
      path.onConnected!(hosts[0]!, pathRttMs);
      const link = { transport: "tls", pathRttMs, peer: { node: "bob" }, destroy: () => events.push("closed") };
      return link as unknown as Link;
    },
    rttOfNode: () => undefined,
    onSlowPath: (node, rttMs) => events.push(`${node} at ${rttMs}`),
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
