import { expect } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { StoredThing } from "./check_interface.ts";

const AUDIT = `
import { macro } from "cell";
export const stamped = macro(() => ({ properties: { changedBy: "string" } }));
`;
const ORDERS = `
/** An order. @expand audit.stamped @expand codegen.pydantic */
export interface Order { item: string; cents?: number }
export function place(order: Order): Order { return order; }
`;
const WRITTEN = [".cell/expand.lock", ".cell/types/index.expand.d.ts", "order.py"];

/** A project's `.cell/expand.lock`, and the files that it pins. */
export const macroPins: StoredThing = {
  title: "a project's pins in expand.lock fit, so it deploys without its macro's service",
  async make(node) {
    const cwd = join(node.folder, "orders");
    node.write("orders/package.json", "{}");
    node.write("orders/index.ts", ORDERS);
    await node.deploy("audit", AUDIT);
    await node.ok(["expand", "index.ts"], { cwd });
    // From here on a pin that does not fit is an error: nobody can answer in its place.
    await node.ok(["rm", "audit"]);
    const files = () => WRITTEN.map((path) => readFileSync(join(cwd, path), "utf8"));
    const before = files();

    return async () => {
      const { stdout } = await node.ok(["expand", "index.ts", "--json"], { cwd });
      expect(JSON.parse(stdout)).toMatchObject({ written: [], removed: [] });
      expect(files()).toEqual(before);
      await node.ok(["deploy", "./orders"]);
      const order = { item: "tea", changedBy: "Ada" };
      expect(await node.call<object>("orders", "place", JSON.stringify(order))).toEqual(order);
    };
  },
};
