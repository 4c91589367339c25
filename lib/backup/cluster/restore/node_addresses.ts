import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../../base/mod.ts";
import { nodeFile, parseNodeFile, withSetting } from "../../../host/home/mod.ts";
import { parseToml, type TomlTable, valueAt } from "../../../host/toml/mod.ts";

/** The keys of `[network]` that belong to a machine, and not to its node. */
const MACHINE_KEYS = ["host", "addresses"] as const;

/** Gives the `node.toml` in `stage` the addresses of this machine, since the node may have moved. */
export function keepMachineAddresses(stage: string): void {
  const path = join(stage, "node.toml");
  if (!existsSync(path)) return;
  const machine = orElse(() => readFileSync(nodeFile(), "utf8"), "");
  writeFileSync(path, withAddressesOf(machine, readFileSync(path, "utf8")));
}

/**
 * Returns the text `restored` with the machine's keys of the text `machine`. A key that `machine` lacks stays as it was,
 * and so does one that the text spells in an unusual way.
 */
export function withAddressesOf(machine: string, restored: string): string {
  return MACHINE_KEYS.reduce((text, key) => {
    const value = networkValue(machine, key);
    if (value === undefined || Bun.deepEquals(value, networkValue(text, key))) return text;
    const setting = new RegExp(String.raw`^[ \t]*${key}\s*=\s*(?:\[\s*(?:"[^"]*"\s*,?\s*)*\]|".*?")`, "m");
    const changed = withSetting(text.replace(setting, ""), "network", key, value);
    const isValid = orElse(() => parseNodeFile("node.toml", changed) !== undefined, false);
    return isValid && Bun.deepEquals(networkValue(changed, key), value) ? changed : text;
  }, restored);
}

function networkValue(text: string, key: string): string | string[] | undefined {
  const read = () => valueAt(parseToml(text) as TomlTable, ["network", key]) as string | string[] | undefined;
  return orElse(read, undefined);
}
