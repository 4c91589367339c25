import { expect, test } from "bun:test";
import { SECOND } from "../../../base/mod.ts";
import { INDIRECT_PROBES_MAX } from "./protocol_limits.ts";
import type { NodeId } from "./member.ts";
import { LAN } from "./membership_options.ts";
import { idOf } from "./testing/fake_record.ts";
import { addressOf, changesIn, messagesIn, sentIn, SingleNodeHarness } from "./testing/single_node_harness.ts";

/** The next ping, and the number of whom it is for. */
function nextPing(harness: SingleNodeHarness) {
  const sent = harness.passUntil("ping");
  const message = sent.flatMap(({ messages }) => messages).find((one) => one.kind === "ping")!;
  return { sent, sequence: message.sequence, target: numberOf(message.target) };
}

const numberOf = (id: NodeId) => Number.parseInt(id.slice(0, 8), 16);

test("everybody is probed once before anybody is probed again", () => {
  const harness = new SingleNodeHarness().know(20);
  for (let round = 0; round < 3; round++) {
    const targets = Array.from({ length: 20 }, () => {
      const { sequence, target } = nextPing(harness);
      harness.hear({ kind: "ack", sequence });
      return target;
    });
    expect(targets.toSorted((one, other) => one - other)).toEqual(Array.from({ length: 20 }, (_, index) => index + 1));
  }
  expect(harness.core.stats.probesFailed).toBe(0);
});

test("one probe starts per interval", () => {
  const harness = new SingleNodeHarness().know(20);
  const times = Array.from({ length: 10 }, () => {
    harness.hear({ kind: "ack", sequence: nextPing(harness).sequence });
    return harness.nowMs;
  });
  for (let index = 1; index < times.length; index++) expect(times[index]! - times[index - 1]!).toBeCloseTo(1_000, 3);
});

test("who does not answer is probed by others and over a stream, then suspected", () => {
  const harness = new SingleNodeHarness().know(9);
  const { target } = nextPing(harness);
  const effects = harness.pass(LAN.probeTimeoutMs);
  const requests = sentIn(effects).filter(({ messages }) => messages.some(({ kind }) => kind === "probe_request"));
  expect(requests.length).toBe(3);
  expect(requests.map(({ to }) => to)).not.toContain(addressOf(target));
  const asked = messagesIn(effects, "probe_request");
  expect(asked.every((request) => request.target === idOf(target) && request.wantsNack)).toBe(true);
  expect(effects).toContainEqual({
    kind: "probe_stream",
    id: idOf(target),
    address: addressOf(target),
    timeoutMs: 500,
  });
  expect(changesIn(effects)).toEqual([]);
  expect(changesIn(harness.pass(500))).toEqual([["suspected", target]]);
});

test.each([[3, true], [20, false]])(
  "after a late answer among %d members, a stream is tried: %p",
  (members, isTried) => {
    const harness = new SingleNodeHarness().know(members);
    const triesStream = (): boolean => {
      const { sequence } = nextPing(harness);
      const effects = harness.pass(LAN.probeTimeoutMs + 100);
      harness.hear({ kind: "ack", sequence });
      return effects.some(({ kind }) => kind === "probe_stream");
    };
    expect([triesStream(), triesStream()]).toEqual([true, isTried]);
    for (let second = 0; second < 61; second++) harness.hear({ kind: "ack", sequence: nextPing(harness).sequence });
    expect(triesStream()).toBe(true);
  },
);

test("an answer through another member is not timed, but a late direct answer after it is", () => {
  const harness = new SingleNodeHarness().know(20);
  const { sequence, target } = nextPing(harness);
  const [request] = messagesIn(harness.pass(LAN.probeTimeoutMs + 100), "probe_request");
  expect(harness.hear({ kind: "ack", sequence: request!.sequence })).toEqual([]);
  harness.pass(500);
  expect(harness.state(target)).toBe("alive");
  expect(harness.hear({ kind: "ack", sequence })).toMatchObject([{ kind: "round_trip", id: idOf(target) }]);
});

test.each([["two members", true], ["one member", false], ["new members", false], ["slow members", false]])(
  "lost pings to %s bring streams back: %p",
  (whom, isLossy) => {
    for (const way of ["indirect", "stream"]) {
      const harness = new SingleNodeHarness().know(10);
      for (let left = whom === "new members" ? 0 : 10; left > 0; left--) {
        harness.hear({ kind: "ack", sequence: nextPing(harness).sequence });
      }
      const pings = Array.from({ length: whom === "one member" ? 1 : 2 }, () => {
        const { target, sequence } = nextPing(harness);
        const [request] = messagesIn(harness.pass(600), "probe_request");
        if (way === "stream") harness.core.onProbeStream(idOf(target), true, harness.nowMs);
        else harness.hear({ kind: "ack", sequence: request!.sequence });
        return sequence;
      });
      const late = nextPing(harness);
      if (whom === "slow members") harness.hear({ kind: "ack", sequence: pings[0]! });
      harness.pass(400);
      harness.hear({ kind: "ack", sequence: late.sequence });
      nextPing(harness);
      expect(harness.pass(600).some(({ kind }) => kind === "probe_stream")).toBe(isLossy);
    }
  },
);

test("members that are always far away do not stop the probes over streams", () => {
  const harness = new SingleNodeHarness().know(10);
  for (let second = 0; second < 90; second++) {
    const { sequence } = nextPing(harness);
    harness.pass(300);
    harness.hear({ kind: "ack", sequence });
  }
  nextPing(harness);
  expect(harness.pass(LAN.probeTimeoutMs + 100).map(({ kind }) => kind)).toContain("probe_stream");
});

test("an answer by any way keeps a member alive", () => {
  for (const way of ["direct", "indirect", "stream"]) {
    const harness = new SingleNodeHarness().know(9);
    const { sequence, target } = nextPing(harness);
    harness.pass(way === "direct" ? 499 : 600);
    if (way === "stream") harness.core.onProbeStream(idOf(target), true, harness.nowMs);
    else harness.hearFrom(addressOf(way === "direct" ? target : 9), { kind: "ack", sequence });
    harness.pass(401);
    expect(harness.state(target)).toBe("alive");
  }
});

test("an answer to another probe, or a stream that failed, is none", () => {
  const harness = new SingleNodeHarness().know(9);
  const { sequence, target } = nextPing(harness);
  harness.hear({ kind: "ack", sequence: sequence + 1 });
  harness.pass(600);
  harness.core.onProbeStream(idOf(target), false, harness.nowMs);
  harness.pass(401);
  expect(harness.state(target)).toBe("suspect");
});

test("a node that hears not even nacks doubts itself and slows down; answers restore it", () => {
  const harness = new SingleNodeHarness().know(20);
  nextPing(harness);
  const startMs = harness.nowMs;
  nextPing(harness);
  expect(harness.nowMs - startMs).toBeCloseTo(1_000, 3);
  expect(harness.core.healthScore).toBe(3);
  const slowMs = harness.nowMs;
  nextPing(harness);
  expect(harness.nowMs - slowMs).toBeCloseTo(4_000, 3);
  for (let answers = 0; answers < 8; answers++) harness.hear({ kind: "ack", sequence: nextPing(harness).sequence });
  expect(harness.core.healthScore).toBe(0);
});

test("nacks from those who were asked leave the doubt with the target; one sender counts once", () => {
  const score = (nackers: number[]) => {
    const harness = new SingleNodeHarness().know(20);
    const { sequence } = nextPing(harness);
    harness.pass(600);
    for (const from of nackers) harness.hearFrom(addressOf(from), { kind: "nack", sequence });
    harness.pass(400);
    return harness.core.healthScore;
  };
  expect(score([1, 2, 3])).toBe(0);
  expect(score([1, 1, 1])).toBe(2);
  expect(score([])).toBe(3);
});

test("without local health nothing slows a node down", () => {
  const harness = new SingleNodeHarness({ isPlainSwim: true }).know(20);
  for (let probes = 0; probes < 5; probes++) nextPing(harness);
  expect(harness.core.healthScore).toBe(0);
});

test("a ping to a suspect begins with the accusation, so that the answer can refute it", () => {
  const pingTo = (buddySystem: boolean) => {
    const harness = new SingleNodeHarness({ isPlainSwim: !buddySystem }).know(1);
    harness.hear({ kind: "suspect", id: idOf(1), incarnation: 0, from: idOf(7) });
    const { sent } = nextPing(harness);
    return sent.find(({ messages }) => messages.some(({ kind }) => kind === "ping"))!.messages;
  };
  const accusation = { kind: "suspect", id: idOf(1), incarnation: 0, from: idOf(0) } as const;
  expect(pingTo(true)[0]).toEqual(accusation);
  expect(pingTo(false)).not.toContainEqual(accusation);

  const accused = new SingleNodeHarness().know(1);
  const answer = accused.hear({ ...accusation, id: idOf(0), from: idOf(1) }, {
    kind: "ping",
    sequence: 4,
    target: idOf(0),
  });
  expect(messagesIn(answer, "ack")).toEqual([{ kind: "ack", sequence: 4 }]);
  expect(messagesIn(answer, "alive")).toMatchObject([{ id: idOf(0), incarnation: 1 }]);
});

test("a ping is answered by its target and by nobody else", () => {
  const harness = new SingleNodeHarness().know(1);
  expect(harness.hear({ kind: "ping", sequence: 1, target: idOf(1) })).toEqual([]);
  const answer = harness.hearFrom("1.2.3.4:5", { kind: "ping", sequence: 2, target: idOf(0) });
  expect(sentIn(answer)).toEqual([{ to: "1.2.3.4:5", messages: [{ kind: "ack", sequence: 2 }] }]);
});

test("a probe for another hands the answer on, under the number that the other gave it", () => {
  const harness = new SingleNodeHarness().know(3);
  const asked = harness.hearFrom(addressOf(1), {
    kind: "probe_request",
    sequence: 77,
    target: idOf(2),
    wantsNack: true,
  });
  const [ping] = sentIn(asked);
  expect(ping).toMatchObject({ to: addressOf(2), messages: [{ kind: "ping", target: idOf(2) }] });
  const { sequence } = messagesIn(asked, "ping")[0]!;
  const answer = harness.hearFrom(addressOf(2), { kind: "ack", sequence });
  expect(sentIn(answer)).toEqual([{ to: addressOf(1), messages: [{ kind: "ack", sequence: 77 }] }]);
  expect(messagesIn(harness.pass(10 * SECOND), "nack")).toEqual([]);
});

test("a probe for another that is not answered ends with a nack in time, where one is wanted", () => {
  for (const wantsNack of [true, false]) {
    const harness = new SingleNodeHarness().know(3);
    harness.hearFrom(addressOf(1), { kind: "probe_request", sequence: 77, target: idOf(2), wantsNack });
    expect(messagesIn(harness.pass(399), "nack")).toEqual([]);
    expect(messagesIn(harness.pass(2), "nack")).toEqual(wantsNack ? [{ kind: "nack", sequence: 77 }] : []);
  }
});

test("probes for others are bounded, and only for members that are known", () => {
  const harness = new SingleNodeHarness().know(3);
  const request = (target: number) =>
    harness.hear({ kind: "probe_request", sequence: 1, target: idOf(target), wantsNack: true });
  expect(request(50)).toEqual([]);
  for (let count = 0; count < INDIRECT_PROBES_MAX; count++) expect(request(2).length).toBe(1);
  expect(request(2)).toEqual([]);
  expect(harness.core.stats.refused.relay).toBe(2);
  harness.pass(1 * SECOND);
  expect(request(2).length).toBe(1);
});

test("time in which the process did not run is nobody's fault", () => {
  const suspectedAfterStop = (forgivesLostTime: boolean) => {
    const harness = new SingleNodeHarness({ isPlainSwim: !forgivesLostTime }).know(9);
    const { sequence, target } = nextPing(harness);
    harness.nowMs += 30 * SECOND;
    const before = changesIn(harness.core.tick(harness.nowMs));
    harness.hearFrom(addressOf(target), { kind: "ack", sequence });
    expect(harness.core.stats.lapses).toBe(forgivesLostTime ? 1 : 0);
    return before;
  };
  expect(suspectedAfterStop(false)).toMatchObject([["suspected", expect.anything()]]);
  expect(suspectedAfterStop(true)).toEqual([]);
});

test("an answer that came while the process did not run is handed on to who asked for it", () => {
  const answersAfterStop = (forgivesLostTime: boolean) => {
    const harness = new SingleNodeHarness({ isPlainSwim: !forgivesLostTime }).know(3);
    const request = { kind: "probe_request", sequence: 77, target: idOf(2), wantsNack: true } as const;
    const { sequence } = messagesIn(harness.hearFrom(addressOf(1), request), "ping")[0]!;
    harness.nowMs += 30 * SECOND;
    const effects = [...harness.core.tick(harness.nowMs), ...harness.hearFrom(addressOf(2), { kind: "ack", sequence })];
    return [messagesIn(effects, "nack").length, messagesIn(effects, "ack").length];
  };
  expect(answersAfterStop(true)).toEqual([0, 1]);
  expect(answersAfterStop(false)).toEqual([1, 0]);
});

test("a probe whose interval was about to end is still given time to read its answer", () => {
  const harness = new SingleNodeHarness().know(9);
  const { sequence, target } = nextPing(harness);
  harness.pass(990);
  harness.nowMs += 30 * SECOND;
  expect(changesIn(harness.core.tick(harness.nowMs))).toEqual([]);
  harness.hearFrom(addressOf(target), { kind: "ack", sequence });
  harness.pass(1 * SECOND);
  expect(harness.state(target)).toBe("alive");
});

test("lost time counts once, however much is read before the next tick", () => {
  const harness = new SingleNodeHarness().know(9);
  harness.hear({ kind: "suspect", id: idOf(3), incarnation: 0, from: idOf(1) });
  for (const stops of [1, 2]) {
    harness.pass(5 * SECOND);
    harness.nowMs += 90 * SECOND;
    for (let packets = 0; packets < 50; packets++) harness.hear({ kind: "ack", sequence: packets });
    harness.pass(0);
    expect(harness.core.stats.lapses).toBe(stops);
  }
});

test("suspects get the lost time too", () => {
  const stateAfterStop = (forgivesLostTime: boolean) => {
    const harness = new SingleNodeHarness({ isPlainSwim: !forgivesLostTime }).know(9);
    harness.hear({ kind: "suspect", id: idOf(3), incarnation: 0, from: idOf(1) });
    harness.nowMs += 60 * SECOND;
    harness.core.tick(harness.nowMs);
    return harness.state(3);
  };
  expect(stateAfterStop(false)).toBe("failed");
  expect(stateAfterStop(true)).toBe("suspect");
});

test("an ack gives the round trip of its ping, once", () => {
  const harness = new SingleNodeHarness().know(3);
  const { sequence, target } = nextPing(harness);
  harness.pass(42);
  expect(harness.hear({ kind: "ack", sequence })).toEqual([{
    kind: "round_trip",
    id: idOf(target),
    rttMs: expect.closeTo(42),
  }]);
  expect(harness.hear({ kind: "ack", sequence })).toEqual([]);
});

test("a ping whose process has stalled gives no round trip", () => {
  const harness = new SingleNodeHarness().know(3);
  const { sequence } = nextPing(harness);
  harness.nowMs += 5 * SECOND;
  expect(harness.hear({ kind: "ack", sequence })).toEqual([]);
});
