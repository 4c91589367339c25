import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { DELAYED_EVENTS_MAX, DELAYED_TABLES, type DelayedRow, DelayedTable } from "./delayed_table.ts";

function open(): { database: Database; table: DelayedTable } {
  const database = new Database(":memory:");
  database.run(`CREATE TABLE events (id); ${DELAYED_TABLES}`);
  return { database, table: new DelayedTable(database) };
}

function row(id: string, more: Partial<DelayedRow> = {}): DelayedRow {
  return {
    id,
    event: "e",
    key: null,
    dueAtMs: 9,
    publishedAtMs: 1,
    publisher: "shop",
    handlers: "h",
    payload: Uint8Array.of(1),
    ...more,
  };
}

test("events are due in the order of their times, without the replaced, dropped and released ones", () => {
  const { database, table } = open();
  table.put([row("replaced", { key: "k" }), row("z", { key: "k" }), row("y"), row("x", { dueAtMs: 5 })], false);
  table.put([row("dropped"), row("released"), row("not due", { dueAtMs: 10 })], false);
  expect(table.drop("dropped")).toEqual(["h"]);
  table.put([row("dropped"), row("y")], false);
  database.run("INSERT INTO events VALUES ('released')");
  expect(table.due(9).map(({ id }) => id)).toEqual(["x", "z", "y"]);
});

test("of the events of two nodes, exactly one stays", () => {
  const { table } = open();
  table.put([row("same"), row("middle", { key: "k", publishedAtMs: 2 })], false);
  expect(table.compare({ heads: [row("same"), row("old", { key: "k" })], keeper: "answerer" })).toEqual([
    "same",
    "old",
  ]);
  expect(table.list(null)).toHaveLength(2);
  expect(table.compare({ heads: [row("same"), row("new", { key: "k", publishedAtMs: 3 })], keeper: "asker" })).toEqual(
    [],
  );
  expect(table.nextDueMs()).toBe(Infinity);
});

test("a publisher that has used its share leaves capacity to others", () => {
  const { database, table } = open();
  database.run("INSERT INTO delayed_totals VALUES ('shop', ?, 0)", [0.9 * DELAYED_EVENTS_MAX - 1]);
  expect(table.put([row("last"), row("refused"), row("other", { publisher: "mail" })], false)).toEqual(["refused"]);
});
