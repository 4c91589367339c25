import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { setImmediate as settle } from "node:timers/promises";
import { CellError, KIB, MS, Notifier, SECOND } from "../../../base/mod.ts";
import type { OpenTunnel } from "../../../net/mod.ts";
import { TUNNEL_WINDOW_BYTES } from "../../peer_api/mod.ts";
import { encodeMark } from "./mark.ts";
import { MARK_MS, SILENT_INTERVALS_MAX, Tunnel } from "./tunnel.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** One direction of a call. It takes any number of items, and delivers none while it is held. */
class Wire {
  readonly items: Uint8Array[] = [];
  delivered = 0;
  #state = { isHeld: false, isEnded: false };
  readonly #changed = new Notifier();

  set(state: { isHeld?: boolean; isEnded?: boolean }, ...items: Uint8Array[]): Promise<void> {
    Object.assign(this.#state, state);
    this.items.push(...items);
    this.#changed.notify();
    return settle();
  }

  async fill(items: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const item of items) void this.set({}, item);
    await this.set({ isEnded: true });
  }

  async *read(): AsyncGenerator<Uint8Array, void, void> {
    for (;;) {
      const { isHeld, isEnded } = this.#state;
      if (!isHeld && this.delivered < this.items.length) yield this.items[this.delivered++]!;
      else if (!isHeld && isEnded) return;
      else await this.#changed.after(this.#changed.count);
    }
  }

  get text(): string {
    return Buffer.concat(this.items).toString();
  }
}

function over(outgoing: Wire, incoming: Wire): OpenTunnel {
  return (items) => (void outgoing.fill(items), incoming.read());
}

/** A board that sends `source` to a relay. `own` is that direction of the tunnel's call. */
function world(isRead = true) {
  const board = new Tunnel();
  const relay = new Tunnel();
  const source = new Wire();
  const own = new Wire();
  const back = new Wire();
  const received = new Wire();
  void Array.fromAsync(board.run(over(own, back), source.read()));
  const incoming = relay.run(over(back, own), new Wire().read());
  const ended = (isRead ? received.fill(incoming) : incoming.next()).catch((error: unknown) => error);
  const send = (text: string): Promise<void> => source.set({}, Buffer.from(text));
  async function bypass(): Promise<{ there: Wire; back: Wire }> {
    const there = new Wire();
    const back = new Wire();
    void board.bypass(over(there, back));
    void relay.bypass(over(back, there));
    await settle();
    return { there, back };
  }
  return { board, source, own, received, ended, send, bypass };
}

async function passIntervals(count: number): Promise<void> {
  for (let passed = 0; passed < count; passed++) {
    jest.advanceTimersByTime(MARK_MS);
    await settle();
  }
}

test("a relay that refuses a bypass gets the plain bytes, as earlier releases expect", async () => {
  const { board, own, send } = world();
  const answer = Promise.withResolvers<Uint8Array>();
  const ended = board.bypass(async function* (items) {
    void new Wire().fill(items);
    yield await answer.promise;
  });
  await send("one");
  answer.reject(new CellError("NOT_FOUND", "no such method"));
  expect(await ended).toMatchObject({ code: "NOT_FOUND" });
  await send("two");
  expect(own.items.map(String)).toEqual(["one", "two"]);
});

test("the bytes of a bypass wait for those that they have overtaken", async () => {
  const { own, received, send, bypass } = world();
  await own.set({ isHeld: true });
  await send("one");
  await bypass();
  await send("two");
  await passIntervals(2 * SECOND / MARK_MS);
  await own.set({ isHeld: false });
  expect([own.text, received.text]).toEqual(["one", "onetwo"]);
});

test("a bypass that falls silent loses and repeats no byte, even if it delivers later", async () => {
  const { own, received, send, bypass } = world();
  for (const round of [1, 2]) {
    const { there: wire } = await bypass();
    await passIntervals(SECOND / MARK_MS);
    await send("acknowledged,");
    await passIntervals(1);
    await send("arrived,");
    await wire.set({ isHeld: true });
    await send("lost,");
    await passIntervals(SILENT_INTERVALS_MAX + 1);
    expect(received.text).toEndWith("lost,");
    await wire.set({ isHeld: false });
    expect(received.text).toBe("acknowledged,arrived,lost,".repeat(round));
  }
  expect(own.text).not.toContain("acknowledged");
});

test.each([
  { held: ["there", "back"] as const, delayMs: 250 * MS },
  { held: ["there"] as const, delayMs: 500 * MS },
])("a stalled bypass delays bytes briefly, and is used again when it recovers: %j", async ({ held, delayMs }) => {
  const { own, received, send, bypass } = world();
  const wires = await bypass();
  for (const name of held) await wires[name].set({ isHeld: true });
  await send("heartbeat,");
  await passIntervals(delayMs / MARK_MS);
  expect(received.text).toBe("heartbeat,");
  for (const name of held) await wires[name].set({ isHeld: false });
  await passIntervals(SECOND / MARK_MS);
  await send("download");
  expect(received.text).toBe("heartbeat,download");
  expect(own.text).not.toContain("download");
});

test("a closed tunnel calls no bypass, which the relay would attach to the next tunnel", async () => {
  const { board, source } = world();
  await source.set({ isEnded: true });
  expect(await board.bypass(() => expect.unreachable())).toBeUndefined();
});

test("a tunnel that closes delivers the bytes of its bypass first, each once", async () => {
  const { source, received, ended, send, bypass } = world();
  const { there: wire } = await bypass();
  await send("one");
  await wire.set({ isHeld: true });
  await send("two");
  await source.set({ isEnded: true });
  expect([await ended, received.text]).toEqual([undefined, "onetwo"]);
});

test.each([true, false])("a sender gets beyond its window only if the other end reads: %p", async (isRead) => {
  const { source, bypass } = world(isRead);
  await bypass();
  const chunk = new Uint8Array(64 * KIB);
  await source.set({}, ...Array<Uint8Array>(100).fill(chunk));
  expect(source.delivered).toBe(isRead ? 100 : TUNNEL_WINDOW_BYTES / chunk.length);
});

test("a malformed mark, or one that leaves a gap, ends the tunnel", async () => {
  for (const items of [[new Uint8Array(), new Uint8Array(3)], encodeMark({ offset: 1, receivedBytes: 0 })]) {
    const { own, ended } = world();
    await own.set({}, ...items);
    expect(await ended).toMatchObject({ code: "INVALID_ARGUMENT" });
  }
});
