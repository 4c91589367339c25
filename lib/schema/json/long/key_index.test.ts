import { expect, test } from "bun:test";
import { KeyIndex } from "./key_index.ts";

test("similar keys keep their own numbers, and a number is no text", () => {
  const index = new KeyIndex();
  const keys = Array.from({ length: 50_000 }, (_, at) => [`${at}`, `k${at}\0`]).flat().concat(
    "",
    "\0",
    "\ud800",
    "\ud801",
  );
  expect(keys.filter((key, at) => !index.set(key, at))).toEqual([]);
  expect(keys.filter((key, at) => index.get(key) !== at)).toEqual([]);
  expect([index.get("absent"), index.set(0, 0), index.set(-0, 0), index.set("0", 0)]).toEqual([-1, true, false, false]);
});
