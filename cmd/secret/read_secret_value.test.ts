import { expect, test } from "bun:test";
import { secretsIn } from "./read_secret_value.ts";

test("a file gives several secrets, and none of them is empty", () => {
  expect(secretsIn('# login\r\nUSER=ann\r\nKEY="a\nb"\r\n', "db.env")).toEqual([
    { name: "USER", value: "ann" },
    { name: "KEY", value: "a\nb" },
  ]);
  expect(() => secretsIn("# nothing\n", "db.env")).toThrow("db.env has no line NAME=VALUE");
  expect(() => secretsIn("A=1\nB=\n", "db.env")).toThrow("the value of B is empty");
});
