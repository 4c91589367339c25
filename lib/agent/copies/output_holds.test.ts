import { expect, test } from "bun:test";
import { HOUR, MS } from "../../base/mod.ts";
import { PATIENCE_MS } from "../../data/gate/mod.ts";
import { HOLD_MS_MAX, OutputHolds } from "./output_holds.ts";

test("a hold delays only its own service's confirmations, until its release", async () => {
  const holds = new OutputHolds(HOUR);
  const confirmed: string[] = [];
  const confirm = (service: string) => holds.after(service, () => Promise.resolve(confirmed.push(service)));
  const hold = holds.begin("orders")!;
  const waiting = confirm("orders");
  await confirm("notes");
  expect([confirmed, holds.begin("orders")]).toEqual([["notes"], undefined]);
  expect(hold.release()).toBe(true);
  await waiting;
  expect(confirmed).toEqual(["notes", "orders"]);
});

test("a hold that nobody releases ends by itself, and says so", async () => {
  const holds = new OutputHolds(1 * MS);
  const hold = holds.begin("orders")!;
  await holds.after("orders", () => Promise.resolve());
  expect(hold.release()).toBe(false);
});

test("a hold ends before a sole copy goes on without its agent", () => {
  expect(HOLD_MS_MAX).toBeLessThan(PATIENCE_MS);
});
