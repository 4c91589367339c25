import { expect, test } from "bun:test";
import { finishSchema, handlingOf } from "../lib/schema/mod.ts";
import { handlersOf } from "../lib/service/mod.ts";
import { EventHandler, method, ResourceRequirements, ShardBy } from "./mod.ts";

/** The options with which the member `take` is served, if the source showed `on`. */
function served(Service: new () => object, on: string | undefined) {
  const schema = finishSchema({
    name: "a",
    methods: { take: { params: [], result: { kind: "undefined" } } },
    types: {},
  });
  const events = { handles: on === undefined ? {} : { take: handlingOf({ on }) }, publishes: {} };
  const source = { schema, events, defaultClass: true, origins: { take: { export: "default", member: "take" } } };
  return handlersOf("a.ts", { default: Service }, source)["take"]!.options;
}

class OfMethod {
  @EventHandler("found")
  @ShardBy("protocol", "aave", { order: "none" })
  @ResourceRequirements({ timeout: 5 })
  take(): void {}
}

class OfField {
  @EventHandler("found")
  @ShardBy("protocol", "aave", { order: "none" })
  take = method({ timeoutMs: 5 }, () => {});
}

test("decorators on a method, and around method(), write the same options", () => {
  const options = { on: "found", shardBy: "protocol", only: ["aave"], order: "none", timeoutMs: 5 };
  for (const Service of [OfMethod, OfField]) expect(served(Service, "found")).toMatchObject(options);
});

test("a handler that the source did not show is refused, since it would get no events", () => {
  expect(() => served(OfMethod, undefined)).toThrow("it handles found, which the source does not show");
});

test("wrong arguments and wrong places are refused", () => {
  expect(() => EventHandler("two words")).toThrow("@EventHandler: on: expected a name");
  expect(() => ResourceRequirements({ memory: "much" })).toThrow("needs.memory: expected a size");
  expect(() => EventHandler("a")(class {}, { kind: "class" })).toThrow("belongs on a method");
});

test("a direct call of a method with @ShardBy takes its key", async () => {
  class Rooms {
    @ShardBy("room")
    async visit(room: string, next?: string): Promise<string> {
      return next === undefined ? room : await this.visit(next);
    }
  }
  expect(await new Rooms().visit("a", "b")).toBe("b");
  await expect(new Rooms().visit("a", "a")).rejects.toThrow('visit("a") -> visit("a")');
  expect(() => new Rooms().visit(undefined as never)).toThrow("as its key, found undefined");
});
