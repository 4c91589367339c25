import { expect, test } from "bun:test";
import { holdsWithin, MINUTE } from "../../base/mod.ts";
import { serveHandlers, TestHome } from "../testing/mod.ts";
import { absentUsedService } from "./used_services.ts";

test("a used service is absent unless it answers", async () => {
  await using home = new TestHome();
  await serveHandlers(home, "db", {});
  expect(await absentUsedService("web", [])).toBeUndefined();
  expect(await holdsWithin(MINUTE, async () => !await absentUsedService("web", ["db"]))).toBe(true);
  expect(await absentUsedService("web", ["db", "cache"])).toEqual({ name: "cache", fault: "unreachable" });
});
