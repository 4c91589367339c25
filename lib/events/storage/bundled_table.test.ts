import { describe, expect, test } from "bun:test";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRandom } from "../../base/mod.ts";
import type { Acknowledgement, BundledTable, NumberedEvent } from "./bundled_table.ts";
import { EventDatabase } from "./event_database.ts";

const HANDLERS = ["go rover.drive", "go rover.log"];

/** One end of the streams, with the database in a folder of its own. */
class Side implements Disposable {
  readonly delivered: string[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), "cell-test-"));
  readonly #path = join(this.#folder, "events.db");
  #database = new EventDatabase(this.#path);
  #sequence = 0;

  constructor() {
    this.ask("create");
  }

  ask<Method extends keyof BundledTable>(method: Method, ...args: Parameters<BundledTable[Method]>) {
    return this.#database.bundled(method, args) as ReturnType<BundledTable[Method]>;
  }

  publish(id: string, handler = HANDLERS[0]!): void {
    const sequence = ++this.#sequence;
    const jobs = [{ handler, key: "k", keyRule: "", attempts: 0, failures: 0, dueAtMs: 0 }];
    const event = { sequence, id, publishedAtMs: 1, bytes: 1, jobs };
    this.#database.commit([
      { kind: "add", event, payload: Uint8Array.of(1), isRevived: false },
      { kind: "bundled", sequence, handler, peer: "peer" },
    ]);
  }

  /** Returns the first `count` events for the bundle `number`, those that are not under way first. */
  send(number: number, count = Infinity): NumberedEvent[] {
    const heads = this.ask("outgoing", "peer").sort((a, b) => a.sentIn - b.sentIn).slice(0, count);
    return this.ask("send", "peer", heads.map(({ row }) => row), number);
  }

  receive(events: readonly NumberedEvent[]): void {
    this.ask("receive", "peer", events);
    for (const { row, handler, id } of this.ask("due", "peer", false, 1000, Infinity)) {
      this.delivered.push(`${handler} ${id}`);
      this.ask("remove", row);
    }
  }

  /** Saves the database, and returns a function that brings that state back. */
  backUp(): () => void {
    const copy = (from: string, to: string): void => {
      this.#database.close();
      copyFileSync(from, to);
      this.#database = new EventDatabase(this.#path);
    };
    copy(this.#path, `${this.#path}.saved`);
    return () => copy(`${this.#path}.saved`, this.#path);
  }

  [Symbol.dispose](): void {
    this.#database.close();
    rmSync(this.#folder, { recursive: true });
  }
}

function acknowledge(sender: Side, receiver: Side, seen: number): void {
  sender.ask("acknowledge", "peer", receiver.ask("acknowledgements", "peer"), seen);
}

test.each([1, 2, 3])("each event arrives once and in order, whatever happens to small bundles (seed %d)", (seed) => {
  using sender = new Side();
  using receiver = new Side();
  const random = seededRandom(seed);
  const published: string[] = [];
  const underWay: (() => void)[] = [];
  let seen = 0;
  for (let number = 1; number <= 40; number++) {
    const handler = HANDLERS[Math.floor(random() * HANDLERS.length)]!;
    sender.publish(`e${number}`, handler);
    published.push(`${handler} e${number}`);
    const events = sender.send(number, 2);
    const acknowledgements: Acknowledgement[] = receiver.ask("acknowledgements", "peer");
    const seenThen = seen;
    underWay.push(() => {
      seen = Math.max(seen, number);
      receiver.receive(events);
    }, () => sender.ask("acknowledge", "peer", acknowledgements, seenThen));
    while (underWay.length > 4) {
      const index = Math.floor(random() * underWay.length);
      const fate = random();
      if (fate > 1 / 3) underWay[index]!();
      if (fate < 5 / 6) underWay.splice(index, 1);
    }
  }
  receiver.receive(sender.send(41));
  acknowledge(sender, receiver, 41);
  const byHandler = (lines: string[]) => HANDLERS.map((handler) => lines.filter((line) => line.startsWith(handler)));
  expect(byHandler(receiver.delivered)).toEqual(byHandler(published));
  expect([sender.ask("size"), receiver.ask("size")]).toEqual([0, 0]);
});

test("an event whose bundle is known to be lost goes before those that are under way", () => {
  using sender = new Side();
  using receiver = new Side();
  for (const id of ["a", "b", "c"]) sender.publish(id);
  sender.send(1, 1);
  receiver.receive(sender.send(2, 1));
  sender.send(3, 1);
  expect(receiver.delivered).toEqual([]);
  acknowledge(sender, receiver, 2);
  expect(sender.send(4, 1).map(({ id }) => id)).toEqual(["a"]);
});

describe("after a restore from a backup", () => {
  test("the sender's events are not taken for repetitions", () => {
    using sender = new Side();
    using receiver = new Side();
    sender.publish("a");
    const restore = sender.backUp();
    sender.publish("b");
    receiver.receive(sender.send(1));
    restore();
    acknowledge(sender, receiver, 1);
    sender.publish("c");
    receiver.receive(sender.send(2));
    expect(receiver.delivered.at(-1)).toEndWith(" c");
  });

  test("the receiver does not wait for events that it has acknowledged before", () => {
    using sender = new Side();
    using receiver = new Side();
    const restore = receiver.backUp();
    sender.publish("a");
    receiver.receive(sender.send(1));
    sender.publish("b");
    acknowledge(sender, receiver, 1);
    restore();
    receiver.receive(sender.send(2));
    expect(receiver.delivered.at(-1)).toEndWith(" b");
  });
});

function eventFor(handler: string): NumberedEvent {
  return {
    handler,
    number: 1,
    previous: 0,
    id: "a",
    key: null,
    keyRule: "",
    publishedAtMs: 1,
    payload: Uint8Array.of(1),
  };
}

test("a peer cannot open streams without end", () => {
  using receiver = new Side();
  receiver.ask("receive", "peer", Array.from({ length: 1100 }, (_, index) => eventFor(`go rover.m${index}`)));
  expect(receiver.ask("counts")).toHaveLength(1000);
});

test("a stream is forgotten when it is empty and has long been unused", () => {
  using side = new Side();
  side.publish("a");
  side.receive([eventFor(HANDLERS[0]!)]);
  side.ask("prune", [], Date.now() - 60_000);
  expect(side.ask("counts")).toHaveLength(2);
  side.ask("prune", [], Date.now() + 1);
  expect(side.ask("counts")).toMatchObject([{ direction: "out", events: 1 }]);
});
