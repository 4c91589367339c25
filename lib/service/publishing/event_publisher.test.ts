import { expect, test } from "bun:test";
import type { OutgoingEvent } from "../agent_api/mod.ts";
import { CellError } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { handlingOf, type ServiceEvents, unknownCodec } from "../../schema/mod.ts";
import { number, object, string } from "../../schema/testing/type_builders.ts";
import { EventPublisher } from "./event_publisher.ts";

const FOUND = { type: object({ protocol: string, amount: number }), types: {} };
const HANDLER: ServiceEvents = {
  handles: { aave: { ...handlingOf({ on: "found", shardBy: "protocol", only: ["aave"] }), takes: FOUND } },
  publishes: {},
};

function publisherWith(declared: ServiceEvents["publishes"]) {
  const asked: string[] = [];
  const stored: { id: string; value: unknown }[] = [];
  const call = (method: string, args: readonly unknown[]): Promise<unknown> => {
    asked.push(method);
    if (method === "eventParties") {
      return Promise.resolve([{ service: "a", node: "n", events: JSON.stringify(HANDLER) }]);
    }
    return Promise.resolve((args[0] as OutgoingEvent[]).map(({ id, payload }) => {
      stored.push({ id, value: unknownCodec("").decode(payload, 0, payload.length) });
      return { handlers: ["a.aave"], error: null };
    }));
  };
  return { publisher: new EventPublisher({ call }, declared), asked, stored };
}

test("a declared event is checked by its own type, without asking the agent", async () => {
  const { publisher, asked } = publisherWith({ found: FOUND });
  await publisher.publish("found", { protocol: "aave", amount: 1 });
  expect(await rejection(publisher.publish("found", { protocol: "aave", amount: "1" }))).toMatchObject({
    code: "INVALID_ARGUMENT",
    message: 'amount: expected number, found string "1"',
  });
  expect(asked).toEqual(["publishEvents"]);
});

test("an untyped event is checked by the handlers' types, also when its key is nobody's", async () => {
  const { publisher, stored } = publisherWith({});
  for (const value of [{ protocol: 3, amount: 1 }, { protocol: "aave" }, "text"]) {
    expect((await rejection(publisher.publish("found", value))).code).toBe("INVALID_ARGUMENT");
  }
  await publisher.publish("found", { protocol: "curve", amount: 1, more: true });
  expect(stored.map(({ value }) => value)).toEqual([{ protocol: "curve", amount: 1, more: true }]);
});

test("events that nobody awaits leave in order, as they were at the call, each with an id of its own", async () => {
  const { publisher, stored } = publisherWith({});
  const value = { protocol: "aave", amount: 0 };
  await Promise.all([1, 2, 3].map((amount) => publisher.publish("found", Object.assign(value, { amount }))));
  expect(stored.map(({ value }) => value)).toMatchObject([{ amount: 1 }, { amount: 2 }, { amount: 3 }]);
  expect(new Set(stored.map(({ id }) => id)).size).toBe(3);
  expect(stored[0]!.id).toMatch(/^[0-9a-z]{21,22}$/);
});

test("without an agent the error says what to do, and may be retried", async () => {
  const call = () => Promise.reject(new CellError("NOT_FOUND", "there is no service nucleus"));
  expect(await rejection(new EventPublisher({ call }).publish("found", {}))).toMatchObject({
    code: "UNAVAILABLE",
    retryable: true,
    message: expect.stringContaining("cell up"),
  });
});

test("a sender replaces the agent for an untyped event too", async () => {
  const call = () => Promise.reject(new CellError("NOT_FOUND", "there is no service nucleus"));
  const store = () => Promise.resolve([{ handlers: ["a.aave"], error: null }]);
  const publisher = new EventPublisher({ call }, {}, {
    publishEvents: store,
    delayEvents: store,
    eventParties: () => Promise.resolve([{ service: "a", node: "n", events: JSON.stringify(HANDLER) }]),
  });
  expect((await publisher.publish("found", { protocol: "aave", amount: 1 })).handlers).toEqual(["a.aave"]);
  expect((await rejection(publisher.publish("found", "text"))).code).toBe("INVALID_ARGUMENT");
});
