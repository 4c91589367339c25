import { expect } from "bun:test";
import type { StoredThing } from "./check_interface.ts";

const STAGE = ["--stage", "trial"];
const TILL = 'import { dish } from "cell:kitchen";\nexport const order = (): Promise<string> => dish();';
const kitchen = (dish: string): string =>
  `export const dish = (): string => ["${dish}", process.env["SIZE"], process.env["SPICE"]].join(" ");`;

/** The records of an application and of its stage, with the journal of the last deploy. */
export const application: StoredThing = {
  title: "an application and its stage stay apart, its last deploy rolls back, and the stage can be removed",
  async make(node) {
    const placement = `[cell.cluster]\nwhere = ["node=${node.name}"]\n`;
    node.write("cafe/cell.toml", '[app]\nname = "cafe"\n[stage.trial.kitchen.env]\nSIZE = "small"\n');
    node.write("cafe/till/cell.toml", placement);
    node.write("cafe/till/index.ts", TILL);
    node.write("cafe/kitchen/cell.toml", `${placement}[cell.env]\nSIZE = "large"\n`);
    await node.ok(["secret", "set", "kitchen", "SPICE", "--new"], { stdin: "salt" });
    await node.ok(["secret", "set", "kitchen", "SPICE", "--new", ...STAGE], { stdin: "chili" });
    for (const [dish, ...args] of [["soup"], ["stew"], ["curry", ...STAGE]]) {
      node.write("cafe/kitchen/index.ts", kitchen(dish!));
      await node.ok(["deploy", "./cafe", "--observe", "0", ...args]);
    }
    await node.ok(["kv", "put", "menu", "of the stage", ...STAGE]);
    const orders = () => Promise.all([[], STAGE].map((args) => node.call<string>("till", "order", ...args)));
    expect(await orders()).toEqual(["stew large salt", "curry small chili"]);

    return async () => {
      expect(await orders()).toEqual(["stew large salt", "curry small chili"]);
      expect((await node.ok(["kv", "get", "menu", ...STAGE])).stdout).toBe("of the stage\n");
      await node.ok(["rollback", "./cafe"]);
      expect(await orders()).toEqual(["soup large salt", "curry small chili"]);
      await node.ok(["rm", ...STAGE, "--app", "cafe"]);
      expect(await node.ask("kept", "kitchen--trial")).toBeNull();
      expect(await node.call<string>("till", "order")).toBe("soup large salt");
    };
  },
};
