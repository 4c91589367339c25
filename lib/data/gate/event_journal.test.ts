import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EventJournal } from "./event_journal.ts";

const folder = mkdtempSync(join(tmpdir(), "cell-journal-"));
afterAll(() => rmSync(folder, { recursive: true }));

/** A worker on a node whose agent has no events. */
class Owner {
  waiting: string[] = [];
  capacity = Infinity;
  hasCopies = true;
  readonly journal: EventJournal;

  constructor(file: string) {
    const full = { handlers: [], error: { code: "RESOURCE_EXHAUSTED", message: "full", retryable: true } };
    this.journal = new EventJournal(join(folder, file), {
      durable: () => this.hasCopies ? Promise.resolve() : Promise.reject(new Error("no copies")),
      publishEvents: (events) =>
        Promise.resolve(events.map(({ id }) => {
          if (this.waiting.length >= this.capacity) return full;
          this.waiting.push(id);
          return { handlers: ["shop.on"], error: null };
        })),
      waitingEvents: () => Promise.resolve(this.waiting),
      log: () => {},
    });
    this.journal.resume();
  }

  publish(...ids: string[]): Promise<unknown> {
    return this.journal.publish(ids.map((id) => ({ event: "placed", id, payload: Uint8Array.of(1) })));
  }
}

test("the next owner publishes the waiting events first, without the handled, refused and failed ones", async () => {
  const first = new Owner("a");
  first.capacity = 3;
  await first.publish("handled", "z", "y", "refused");
  first.waiting.shift();
  await first.journal.sweep();
  first.hasCopies = false;
  await expect(first.publish("failed")).rejects.toThrow("no copies");
  expect(first.waiting).toEqual(["z", "y"]);

  const next = new Owner("a");
  next.capacity = 1;
  await expect(next.publish("early")).rejects.toThrow("full");
  next.capacity = Infinity;
  await next.publish("new");
  expect(next.waiting).toEqual(["z", "y", "new"]);
});

test("nothing is written while events wait", async () => {
  const owner = new Owner("b");
  await owner.publish("one");
  const before = readFileSync(join(folder, "b-wal"));
  await owner.journal.sweep();
  expect(readFileSync(join(folder, "b-wal"))).toEqual(before);
});
