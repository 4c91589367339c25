import { expect, test } from "bun:test";
import { rollbackCommand } from "./advised_commands.ts";

test("the advice to roll back names the folder and the stage", () => {
  expect(rollbackCommand(".", undefined)).toBe("cell rollback .");
  expect(rollbackCommand("shop", "pr-17")).toBe("cell rollback ./shop --stage pr-17");
});
