import { afterEach, expect, mock, spyOn, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { rejection, settled } from "../../base/testing/mod.ts";
import { type DialCandidate, staggeredDial, tlsFirst } from "../mod.ts";
import {
  ANSWERED_STAGGER_MS,
  CANDIDATES_MAX,
  STAGGER_MS,
  type StaggeredDialOptions,
  TLS_HEAD_START_MS,
} from "./staggered_dial.ts";

afterEach(() => mock.restore());

/** A host names the candidate; each is answered by the test. */
function candidatesOf(...hosts: string[]): DialCandidate[] {
  return hosts.map((host) => ({ transport: "quic", host, port: 9043 }));
}

interface FakeLink {
  host: string;
  destroy(): void;
}

/** Attempts that the test decides, a clock that it moves, and what became of losers. */
function setUp(
  candidates: DialCandidate[],
  options: StaggeredDialOptions = {},
) {
  const attempts = new Map<string, PromiseWithResolvers<FakeLink> & { signal: AbortSignal; onAnswer: () => void }>();
  const destroyed: string[] = [];
  const timers: { callback: () => void; delayMs: number }[] = [];
  const dial = ({ host }: DialCandidate, signal: AbortSignal, onAnswer: () => void) => {
    const attempt = { ...Promise.withResolvers<FakeLink>(), signal, onAnswer };
    attempts.set(host, attempt);
    return attempt.promise;
  };
  const setTimer = (callback: () => void, delayMs: number) => timers[timers.push({ callback, delayMs }) - 1];
  const clearTimer = (timer: (typeof timers)[number]) => {
    if (timers.includes(timer)) timers.splice(timers.indexOf(timer), 1);
  };
  spyOn(globalThis, "setTimeout").mockImplementation(setTimer as never);
  spyOn(globalThis, "clearTimeout").mockImplementation(clearTimer as never);
  const winner = staggeredDial(candidates, dial, { target: "hello", ...options });
  winner.catch(() => {});
  return {
    winner,
    destroyed,
    timers,
    attempt: (host: string) => attempts.get(host)!,
    succeed: (host: string) => attempts.get(host)!.resolve({ host, destroy: () => void destroyed.push(host) }),
    begun: () => [...attempts.keys()],
    elapse: () => timers.shift()!.callback(),
  };
}

const unreachable = (why = "nobody listens there") => new CellError("UNAVAILABLE", why);

test("behind a candidate whose way is open the next one waits longer, and begins when that one fails", async () => {
  const overTls = candidatesOf("a", "b", "c", "d").map((one): DialCandidate => ({ ...one, transport: "tls" }));
  const { begun, timers, attempt, elapse } = setUp(overTls);
  elapse();
  attempt("b").onAnswer();
  expect(timers.map(({ delayMs }) => delayMs)).toEqual([ANSWERED_STAGGER_MS]);
  elapse();
  expect(begun()).toEqual(["a", "b", "c"]);
  attempt("c").onAnswer();
  attempt("c").reject(unreachable());
  await settled();
  expect(begun()).toEqual(["a", "b", "c", "d"]);
  attempt("a").onAnswer();
  expect(timers).toEqual([]);
});

test.each(["returns", "stays away"])("a relay that %s is repeated only while another candidate hangs", async (how) => {
  const { winner, attempt, elapse, succeed, timers } = setUp(candidatesOf("relay", "board"), {
    isRepeated: ({ host }) => host === "relay",
  });
  for (let round = 0; round < 3; round++) {
    attempt("relay").reject(unreachable());
    await settled();
    elapse();
  }
  if (how === "returns") succeed("relay");
  else attempt("board").reject(unreachable());
  expect(await winner.then(() => "returns", () => "stays away")).toBe(how);
  expect(timers).toEqual([]);
});

test("the best candidate is tried alone, and wins when it answers in time", async () => {
  const { winner, begun, timers, succeed } = setUp(candidatesOf("a", "b"));
  expect(begun()).toEqual(["a"]);
  expect(timers.map(({ delayMs }) => delayMs)).toEqual([STAGGER_MS]);
  succeed("a");
  expect(await winner).toMatchObject({ host: "a" });
  expect(begun()).toEqual(["a"]);
  expect(timers).toEqual([]);
});

test("a candidate that says nothing gets company after its head start, and may still win", async () => {
  const { winner, begun, elapse, timers, succeed } = setUp(candidatesOf("a", "b", "c"));
  elapse();
  expect(begun()).toEqual(["a", "b"]);
  elapse();
  expect(begun()).toEqual(["a", "b", "c"]);
  expect(timers).toEqual([]);
  succeed("a");
  expect((await winner).host).toBe("a");
});

test("a failure lets the next candidate begin at once, with a head start of its own", async () => {
  const { winner, begun, attempt, timers, succeed } = setUp(candidatesOf("a", "b", "c"));
  attempt("a").reject(unreachable());
  await settled();
  expect(begun()).toEqual(["a", "b"]);
  expect(timers.length).toBe(1);
  succeed("b");
  expect((await winner).host).toBe("b");
});

test("the losers are told to give up, the winner is not, and what comes through too late is closed", async () => {
  const { winner, attempt, destroyed, elapse, succeed } = setUp(candidatesOf("a", "b", "c"));
  elapse();
  elapse();
  succeed("b");
  await winner;
  expect(["a", "b", "c"].map((host) => attempt(host).signal.aborted)).toEqual([true, false, true]);
  succeed("a");
  attempt("c").reject(unreachable());
  await settled();
  expect(destroyed).toEqual(["a"]);
});

test("when all have failed, one error says of each why, in their order", async () => {
  const { winner, attempt, elapse } = setUp(candidatesOf("a", "::1"));
  elapse();
  attempt("::1").reject(unreachable("every address failed"));
  await settled();
  attempt("a").reject(new Error("something else"));
  const error = await rejection(winner);
  expect(error).toMatchObject({ code: "UNAVAILABLE", retryable: true, data: { started: false } });
  expect(error.message).toMatch(
    /^connecting to hello: .*By quic: something else\. By quic: every address failed\.$/,
  );
});

test("a refusal tells more than an address at which nobody answers", async () => {
  const { winner, attempt } = setUp(candidatesOf("a", "b", "c"));
  attempt("a").reject(unreachable());
  await settled();
  attempt("b").reject(new CellError("UNAUTHENTICATED", "the certificate expired"));
  await settled();
  attempt("c").reject(unreachable());
  expect((await rejection(winner)).code).toBe("UNAUTHENTICATED");
});

test("what is not there any more can be tried again, and is said to be unavailable", async () => {
  const { winner, attempt } = setUp(candidatesOf("a", "b"));
  attempt("a").reject(new CellError("NOT_FOUND", "it does not listen on this node"));
  await settled();
  attempt("b").reject(unreachable());
  expect(await rejection(winner)).toMatchObject({ code: "UNAVAILABLE", retryable: true, data: { started: false } });
});

test("who knows that no way leads there ends the attempts that are under way, and spares the others", async () => {
  const isFinal: StaggeredDialOptions["isFinal"] = ({ host }, { code }) => host === "b" && code === "NOT_FOUND";
  const { winner, attempt, begun, elapse, timers } = setUp(candidatesOf("a", "b", "c"), { isFinal });
  elapse();
  attempt("b").reject(new CellError("NOT_FOUND", "it has ended."));
  const error = await rejection(winner);
  expect(error.message).toBe("connecting to hello: every address failed. By quic: it has ended.");
  expect(error.code).toBe("UNAVAILABLE");
  expect([attempt("a").signal.aborted, begun(), timers]).toEqual([true, ["a", "b"], []]);
});

test("a dial that throws instead of rejecting has failed like any other", async () => {
  const throwing = staggeredDial(candidatesOf("a"), () => {
    throw unreachable("thrown");
  });
  expect((await rejection(throwing)).message).toContain("thrown");
});

test("whoever gives up ends all attempts, and begins no further one", async () => {
  const controller = new AbortController();
  const { winner, attempt, begun, destroyed, timers, succeed } = setUp(candidatesOf("a", "b"), {
    signal: controller.signal,
  });
  controller.abort();
  expect(await rejection(winner)).toMatchObject({ code: "CANCELLED", data: { started: false } });
  expect(attempt("a").signal.aborted).toBe(true);
  expect(timers).toEqual([]);
  succeed("a");
  await settled();
  expect(destroyed).toEqual(["a"]);
  expect(begun()).toEqual(["a"]);
  expect(await rejection(setUp(candidatesOf("a"), { signal: controller.signal }).winner)).toMatchObject({
    code: "CANCELLED",
  });
});

test("without candidates nothing can be reached, and of too many the rest is not tried", async () => {
  expect(await rejection(setUp([]).winner)).toMatchObject({ code: "UNAVAILABLE", data: { started: false } });
  const hosts = Array.from({ length: CANDIDATES_MAX + 5 }, (_, index) => `host${index}`);
  const { winner, attempt, begun } = setUp(candidatesOf(...hosts));
  for (const host of hosts.slice(0, CANDIDATES_MAX)) {
    attempt(host).reject(unreachable());
    await settled();
  }
  expect((await rejection(winner)).code).toBe("UNAVAILABLE");
  expect(begun().length).toBe(CANDIDATES_MAX);
});

test("with TLS first, each host gets TLS shortly before QUIC, and other candidates keep their places", () => {
  const at = (way: string) => ({ transport: way.split(":")[0], host: way.split(":")[1], port: 1 }) as DialCandidate;
  const order = (ways: string) =>
    tlsFirst(ways.split(" ").map(at))
      .map(({ transport, host, headStartMs }) => `${transport}:${host}${headStartMs === undefined ? "" : "!"}`).join(
        " ",
      );
  expect(order("quic:a quic:b tls:a tls:b relay:a")).toBe("tls:a! quic:a tls:b! quic:b relay:a");
  expect(order("relay:c quic:a tls:a")).toBe("relay:c tls:a! quic:a");
  expect(order("quic:a quic:b")).toBe("quic:a quic:b");
  expect(order("tls:a relay:a")).toBe("tls:a relay:a");
});

const TLS_FIRST: DialCandidate[] = [
  { transport: "tls", host: "tls", port: 1, headStartMs: TLS_HEAD_START_MS },
  { transport: "quic", host: "quic", port: 1 },
  { transport: "relay", host: "relay", port: 1 },
];

test("QUIC follows after the head start where TCP is dropped", () => {
  const { timers, elapse, begun } = setUp(TLS_FIRST);
  expect(timers).toMatchObject([{ delayMs: TLS_HEAD_START_MS }]);
  elapse();
  expect([begun(), timers]).toMatchObject([["tls", "quic"], [{ delayMs: STAGGER_MS }]]);
});

test("an open port holds back QUIC for a stagger, and the relay for longer", () => {
  const { timers, elapse, attempt } = setUp(TLS_FIRST);
  attempt("tls").onAnswer();
  expect(timers).toMatchObject([{ delayMs: STAGGER_MS }]);
  elapse();
  expect(timers).toMatchObject([{ delayMs: ANSWERED_STAGGER_MS }]);
});

test("a caller may hold back QUIC for longer behind an open port", () => {
  const { timers, attempt } = setUp(TLS_FIRST, { answeredMs: 3000 });
  attempt("tls").onAnswer();
  expect(timers).toMatchObject([{ delayMs: 3000 }]);
});
