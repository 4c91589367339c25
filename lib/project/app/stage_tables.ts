import { assertStagePattern, CellError, didYouMean, matchesStage, orThrow, toCellError } from "../../base/mod.ts";
import { isTable, type KeyReader, rowsOf } from "../../host/toml/mod.ts";
import { CELL_KEYS, mergeOverrides } from "../../package/mod.ts";
import { parseHosts } from "../../service/http_settings/mod.ts";

/** The table `[stage.STAGE.SERVICE]` as it is written. It has the keys of a service's `[cell]`. */
export type ServiceOverrides = { readonly [key: string]: unknown };

/** The tables below `[stage]`, by stage and by service. In a stage's name, one `*` stands for any text. */
export type StageTables = { readonly [stage: string]: { readonly [service: string]: ServiceOverrides } };

/** The keys of `[cell.http]` in which `{stage}` stands for the stage's name. */
const HOST_KEYS = ["hosts", "redirect_from"];

/** Reads `[stage]`. Throws INVALID_ARGUMENT with the line of an unknown service, an unknown key or a wrong value. */
export function readStageTables(
  reader: KeyReader,
  services: readonly string[],
  productionHosts: readonly string[],
  productionPorts: readonly number[],
): StageTables {
  // Copy the tables, because the checks remove them from the reader's document.
  const stages = JSON.parse(JSON.stringify(reader.table("stage") ?? {})) as StageTables;
  for (const stage of Object.keys(stages)) {
    orThrow(() => assertStagePattern(stage), (error) => reader.refused(["stage", stage], toCellError(error).message));
    for (const service of Object.keys(reader.table("stage", stage)!)) {
      const keys = ["stage", stage, service];
      if (!services.includes(service)) {
        const advice = didYouMean(service, services) || ` Its services are ${services.join(", ")}.`;
        throw reader.refused(keys, `the application has no such service.${advice}`);
      }
      fillInStage(reader.table(...keys)!, stage.replace("*", "any-name"));
      checkOverrides(reader, keys);
      if (stage.includes("*") && reader.table(...keys, "data")?.["backup"] !== undefined) {
        throw reader.refused([...keys, "data", "backup"], "several stages cannot share a backup. Set it for one stage");
      }
      // Refuse a host name that production uses. Even under another path prefix, the stage would get some of
      // production's requests.
      for (const key of HOST_KEYS) {
        const place = [...keys, "http", key];
        const { hosts } = reader.read({ hosts: { ...CELL_KEYS.http.hosts, path: place.join(".") } });
        const taken = hosts.find((host) => productionHosts.includes(host));
        if (taken !== undefined) throw reader.refused(place, `${taken} belongs to production. Give the stage its own`);
      }
      const port = Object.keys(reader.table(...keys, "ports") ?? {}).find((one) =>
        productionPorts.includes(Number(one))
      );
      if (port !== undefined) {
        throw reader.refused([...keys, "ports", port], "it belongs to production. Give the stage its own");
      }
    }
  }
  return stages;
}

/**
 * Merges the tables that apply to a service in a stage. The stage's own table wins over all patterns, and a longer
 * pattern over a shorter one.
 */
export function overridesOf(stages: StageTables, stage: string, service: string): ServiceOverrides {
  const patterns = Object.keys(stages).filter((key) => key.includes("*") && matchesStage(key, stage));
  const merged = {};
  for (const key of [...patterns.sort((a, b) => a.length - b.length), stage]) {
    if (Object.hasOwn(stages, key)) mergeOverrides(merged, stages[key]![service] ?? {});
  }
  fillInStage(merged, stage);
  return merged;
}

/** Throws INVALID_ARGUMENT if `{stage}` has given a stage, such as one named `www`, a host of production. */
export function assertOwnHosts(stage: string, { http }: ServiceOverrides, productionHosts: readonly string[]): void {
  const written = HOST_KEYS.flatMap((key) => isTable(http) ? http[key] ?? [] : []) as string[];
  const taken = written.flatMap((host) => parseHosts([host], `[stage.${stage}]`))
    .find((host) => productionHosts.includes(host));
  if (taken === undefined) return;
  throw new CellError("INVALID_ARGUMENT", `the stage ${stage} would get ${taken} of production. Choose another name`);
}

/** Replaces `{stage}` in the host names and headers of a stage's table. */
function fillInStage({ http }: ServiceOverrides, stage: string): void {
  if (!isTable(http)) return;
  const filled = (text: unknown): unknown => typeof text === "string" ? text.replace(/\{stage\}/gi, stage) : text;
  for (const key of HOST_KEYS.filter((key) => key in http)) http[key] = [http[key]].flat().map(filled);
  const { headers } = http;
  if (isTable(headers)) { for (const [name, value] of Object.entries(headers)) headers[name] = filled(value); }
}

function checkOverrides(reader: KeyReader, keys: string[]): void {
  if ("name" in reader.table(...keys)!) throw reader.refused([...keys, "name"], "a stage cannot rename a service");
  if ("dependencies" in reader.table(...keys)!) {
    throw reader.refused([...keys, "dependencies"], "a stage uses the same services from the registry as production");
  }
  const ofNetwork = ["aliases", "networks"].find((key) => key in reader.table(...keys)!);
  if (ofNetwork !== undefined) throw reader.refused([...keys, ofNetwork], "a stage has the same network as production");
  for (const [name, value] of Object.entries(reader.table(...keys, "routing") ?? {})) {
    if (isTable(value)) reader.take(CELL_KEYS.routing, ...keys, "routing", name);
  }
  const rows = rowsOf(CELL_KEYS).map(({ path, type, doc }) => ({ below: path.split(".").slice(1), type, doc }));
  reader.refuseUnknown(keys, rows.map(({ below }) => below));
  for (const { below, ...row } of rows) reader.read({ value: { ...row, path: [...keys, ...below].join(".") } });
}
