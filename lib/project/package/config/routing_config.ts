import { didYouMean, parseDurationMs, parsePercentage } from "../../../base/mod.ts";
import { isServiceName, isTable, type TomlTable } from "../../../host/home/mod.ts";
import { type RoutingOptions, routingProblem, strategyNamed } from "../../../rpc/routing/mod.ts";
import type { ServiceRouting } from "../../../service/mod.ts";
import type { ConfigReader } from "./config_reader.ts";

/** Turns a value as people write it into the option's; leaves what it does not understand for the check to refuse. */
type Read = (value: unknown) => unknown;

const text = (read: (text: string) => unknown): Read => (value) =>
  typeof value === "string" ? read(value) ?? value : value;
const count = text((written) => /^\d+$/.test(written) ? Number(written) : undefined);
const share = text(parsePercentage);
const yesOrNo = text((written) => ({ true: true, false: false })[written.toLowerCase()]);
/** A number has no unit, so only 0 may be one. */
const duration: Read = (value) =>
  value === 0 ? 0 : /^0\s*[a-z]*$/.test(`${value}`) ? 0 : parseDurationMs(`${value}`) ?? `${value}`;

/** The keys of a table, with their options. */
const KEYS: { readonly [key: string]: readonly [keyof RoutingOptions, Read] } = {
  strategy: ["strategy", text(strategyNamed)],
  key: ["key", (value) => value],
  attempts: ["attempts", count],
  hedge: ["hedge", yesOrNo],
  priority: ["priority", text((written) => written.toLowerCase())],
  subset: ["subset", count],
  inject_delay: ["injectDelayMs", duration],
  inject_delay_share: ["injectDelayShare", share],
  inject_error: ["injectError", text((written) => written.toUpperCase().replaceAll(/[- ]/g, "_"))],
  inject_error_share: ["injectErrorShare", share],
};

/** The keys of `[cell.routing]`. */
export const ROUTING_KEYS: readonly string[] = [...Object.keys(KEYS), "shed"];

/** Reads `[cell.routing]` with its tables `[cell.routing.NAME]`. Throws what `reader.refused` makes. */
export function readRouting(reader: ConfigReader, value: unknown): ServiceRouting {
  const entries = Object.entries(reader.table("cell.routing", value));
  const { shed: written = true, ...own } = Object.fromEntries(entries.filter(([, value]) => !isTable(value)));
  const shed = yesOrNo(written);
  if (typeof shed !== "boolean") throw reader.refused("shed", "[cell.routing] shed: expected true or false");
  const of = entries.flatMap(([service, table]) => {
    if (!isTable(table)) return [];
    if (!isServiceName(service)) {
      throw reader.refused(`cell.routing.${service}`, `[cell.routing.${service}]: expected the name of a service`);
    }
    return [[service, readOptions(reader, `cell.routing.${service}`, table)] as const];
  });
  return { own: readOptions(reader, "cell.routing", own), of: Object.fromEntries(of), shed };
}

function readOptions(reader: ConfigReader, name: string, table: TomlTable): RoutingOptions {
  reader.refuseUnknown(name, table, Object.keys(KEYS), (key) => {
    if (key === "weight") return " A weight belongs to a machine: write it below [node] in its node.toml.";
    return key === "shed" ? " It belongs to the service that is called." : didYouMean(key, ROUTING_KEYS);
  });
  return Object.fromEntries(
    Object.entries(KEYS).filter(([key]) => table[key] !== undefined).map(([key, [option, read]]) => {
      const value = read(table[key]);
      const isText = option === "injectDelayMs" && typeof value === "string";
      const problem = isText ? `expected a duration such as "200ms", found "${value}"` : routingProblem(option, value);
      if (problem !== undefined) throw reader.refused(key, `[${name}] ${key}: ${problem}`);
      return [option, value];
    }),
  );
}
