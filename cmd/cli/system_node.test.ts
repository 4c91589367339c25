import { expect, test } from "bun:test";
import { refusalForRoot } from "./system_node.ts";

test("root is told to start the agent in its unit, and to restore as the agent's user", () => {
  for (const name of ["nucleus", "worker"]) expect(refusalForRoot(name, 999)).toEndWith("systemctl start cell-nucleus");
  expect(refusalForRoot("restore", 999)).toContain("cell restore ...");
});
