import { expect } from "bun:test";
import type { ClusterNode } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

const SETTINGS = `
[cell.biology]
min_replicas = 1
max_replicas = 4
cpu_target = "70%"
rps_target = 200
cooldown = "90s"
time_zone = "Europe/Berlin"
min_replicas_at = { "Mon-Fri 08:00-18:00" = 1 }
`;

async function scalingOf(node: ClusterNode): Promise<object> {
  const { mode, min, max, wanted, cooldownMs, rules } = await node.json<Record<string, unknown>>(
    ["scale", "scaled", "--why", "--json"],
  );
  return { mode, min, max, wanted, cooldownMs, rules };
}

/** fdf4ef19 keeps them in `scaling.json`. */
export const scalingRules: StoredThing = {
  title: "a service has its scaling rules, and its fixed number stays fixed",
  async make(node) {
    node.write("scaled/cell.toml", SETTINGS);
    node.write("scaled/index.ts", "export const one = (): number => 1;");
    await node.ok(["deploy", "./scaled"]);
    await node.ok(["scale", "scaled", "2"]);
    const before = await scalingOf(node);
    expect(before).toMatchObject({ mode: "fixed", wanted: 2, max: 4, cooldownMs: 90_000 });

    return async () => {
      expect(await scalingOf(node)).toEqual(before);
      await node.ok(["scale", "scaled", "--auto"]);
      expect(await scalingOf(node)).toMatchObject({ mode: "auto", max: 4, cooldownMs: 90_000 });
    };
  },
};
