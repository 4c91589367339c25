import { expect, test } from "bun:test";
import { orElse, succeeds, tolerating } from "./tolerate_errors.ts";

const missing = (): never => {
  throw Object.assign(new RangeError("no file"), { code: "ENOENT" });
};

test("only an expected code or class of errors is tolerated", () => {
  expect(tolerating(["ENOENT"], () => 0)).toBe(0);
  expect(tolerating(["EROFS", "ENOENT"], missing)).toBeUndefined();
  expect(tolerating(RangeError, missing)).toBeUndefined();
  expect(() => tolerating(["EROFS"], missing)).toThrow("no file");
  expect(() => tolerating(TypeError, missing)).toThrow("no file");
});

test("orElse answers every failure with the other value", () => {
  expect([orElse(() => "read", "other"), orElse(missing, "other")]).toEqual(["read", "other"]);
});

test("work succeeds whatever it returns, unless it throws", () => {
  expect([succeeds(() => false), succeeds(missing)]).toEqual([true, false]);
});
