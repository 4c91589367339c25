import { expect, test } from "bun:test";
import { isNumbered, numbered } from "./numbered_node_name.ts";

test("a name gets a number, however long it is, and is known again", () => {
  for (
    const [name, known] of [["pi", "pi-2"], ["rack-2", "rack-2-2"], ["a".repeat(63), `${"a".repeat(61)}-2`]] as const
  ) {
    expect(numbered(name, 2)).toBe(known);
    expect(isNumbered(known, name)).toBe(true);
  }
  for (const known of ["pi", "pi-1", "pi-02", "pi-x", "api-2"]) expect(isNumbered(known, "pi"), known).toBe(false);
});
