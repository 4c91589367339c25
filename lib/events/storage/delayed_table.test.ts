import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { type ArrivingRow, DELAYED_EVENTS_MAX, DELAYED_TABLES, DelayedTable, ENDED_MAX } from "./delayed_table.ts";

function open(): { database: Database; table: DelayedTable } {
  const database = new Database(":memory:");
  database.run(`CREATE TABLE events (id); ${DELAYED_TABLES}`);
  return { database, table: new DelayedTable(database) };
}

function row(id: string, more: Partial<ArrivingRow> = {}): ArrivingRow {
  return {
    id,
    event: "e",
    key: null,
    dueAtMs: 9,
    publishedAtMs: 1,
    publisher: "shop",
    handlers: "h",
    payload: Uint8Array.of(1),
    hasCopies: true,
    isNew: true,
    ...more,
  };
}

test("events are due in the order of their times, without the replaced, dropped and released ones", () => {
  const { database, table } = open();
  table.put([row("replaced", { key: "k" }), row("z", { key: "k" }), row("y"), row("x", { dueAtMs: 5 })]);
  table.put([row("dropped"), row("released"), row("not due", { dueAtMs: 10 })]);
  expect(table.drop("dropped")).toEqual(["h"]);
  table.put([row("dropped"), row("y")]);
  database.run("INSERT INTO events VALUES ('released')");
  expect(table.due(9, []).map(({ id }) => id)).toEqual(["x", "z", "y"]);
});

test("of the events of two nodes, exactly one stays", () => {
  const { table } = open();
  table.put([row("same"), row("middle", { key: "k", publishedAtMs: 2 })]);
  expect(table.compare({ heads: [row("same"), row("old", { key: "k" })], keeper: "answerer" })).toEqual([
    { id: "same", replacedAtMs: null },
    { id: "old", replacedAtMs: 2 },
  ]);
  expect(table.list(null)).toHaveLength(2);
  expect(table.compare({ heads: [row("same"), row("new", { key: "k", publishedAtMs: 3 })], keeper: "asker" })).toEqual(
    [],
  );
  expect(table.nextDueMs([])).toBe(Infinity);
});

test("a publisher that has used its share leaves capacity to others", () => {
  const { database, table } = open();
  database.run("INSERT INTO delayed_totals VALUES ('shop', ?, 0)", [0.9 * DELAYED_EVENTS_MAX - 1]);
  expect(table.put([row("last"), row("refused"), row("other", { publisher: "mail" })])).toEqual(["refused"]);
});

test("an event that was due before the next of its key is kept, whichever arrives first", () => {
  const rows = [
    row("due", { key: "k", isNew: false }),
    row("next", { key: "k", publishedAtMs: 10, dueAtMs: 20, isNew: false }),
  ];
  for (const page of [rows, rows.toReversed()]) {
    const { table } = open();
    table.put(page);
    expect(table.list(null)).toMatchObject([{ id: "due", key: null }, { id: "next", key: "k" }]);
  }
});

test("a node remembers a bounded number of released events", () => {
  const { database, table } = open();
  table.put([row("first"), row("second")]);
  database.run("INSERT INTO events VALUES ('first'), ('second')");
  database.run("INSERT INTO ended (rowid, id) VALUES (?, 'last')", [ENDED_MAX + 1]);
  table.put([row("first"), row("second")]);
  expect(table.among(["first", "second"])).toEqual(["first"]);
});
