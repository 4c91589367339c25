import { expect, test } from "bun:test";
import { assertNoMissingPassword, secretsIn, withoutErasures, withoutPlaceholders } from "./read_secret_value.ts";

test("a file gives several secrets, also empty ones", () => {
  expect(secretsIn('# login\r\nUSER=ann\r\nKEY="a\nb"\r\n', "db.env")).toEqual([
    { name: "USER", value: "ann" },
    { name: "KEY", value: "a\nb" },
  ]);
  expect(() => secretsIn("# nothing\n", "db.env")).toThrow("db.env has no line NAME=VALUE");
  expect(secretsIn('A=1\nB=\nC=""\n', "db.env").map(({ value }) => value)).toEqual(["1", "", ""]);
});

test("an empty value erases no secret", () => {
  expect(withoutErasures(secretsIn("A=1\nB=\nC=\n", ".env"), ["A", "B"])).toEqual({
    secrets: [{ name: "A", value: "1" }, { name: "C", value: "" }],
    warnings: ["set to an empty value: C", expect.stringContaining("replaces no secret: B")],
  });
  expect(() => withoutErasures([{ name: "B", value: "" }], ["B"])).toThrow("replaces no secret: B");
});

test("an imported file is refused while it has a placeholder for its password", () => {
  const setting = (password: string) => () => assertNoMissingPassword([{ name: "CONF", value: `pass ${password}\n` }]);
  expect(setting("CELL_NEEDS_DB_HERE")).toThrow("CONF: replace CELL_NEEDS_DB_HERE with the real value");
  expect(setting("hunter2")).not.toThrow();
});

test("an env file sets no placeholder", () => {
  const { secrets, warnings } = withoutPlaceholders(secretsIn("A=changethis\nB=exchange_methods\nC=your-key", ".env"));
  expect(secrets).toEqual([{ name: "B", value: "exchange_methods" }]);
  expect(warnings.join()).toContain("A and C");
});
