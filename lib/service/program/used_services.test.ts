import { expect, test } from "bun:test";
import { holdsWithin, MINUTE } from "../../base/mod.ts";
import { serveHandlers, TestHome } from "../testing/mod.ts";
import { lacksUsedService } from "./used_services.ts";

test("a program lacks a used service unless all of them answer", async () => {
  await using home = new TestHome();
  await serveHandlers(home, "db", {});
  expect(await lacksUsedService("web", [])).toBe(false);
  expect(await holdsWithin(MINUTE, async () => !await lacksUsedService("web", ["db"]))).toBe(true);
  expect(await lacksUsedService("web", ["db", "cache"])).toBe(true);
});
