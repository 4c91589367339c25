import {
  CellError,
  CLUSTER_SERVICES,
  COMMAND_SERVICE,
  fullName,
  hostMountOf,
  nameList,
  type NameScope,
  prefixedName,
  type Stage,
  stagedName,
} from "../../base/mod.ts";
import { assertUserServiceName, isServiceName } from "../../host/home/mod.ts";
import type { CapsidSettings } from "../../host/sandbox/mod.ts";
import { isTable, type KeyReader, type TomlTable, type WrittenSettings } from "../../host/toml/mod.ts";
import { type ServiceEvents, stagedEvent } from "../../schema/mod.ts";
import type { PortTable } from "../../service/proxy_protocol/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { claimedHosts } from "./site_settings.ts";
import { imageSettings } from "./image_settings.ts";

type Written = { readonly settings?: WrittenSettings };

/** The stage that a service is built for. */
export interface BuildStage extends Stage {
  /** The matching tables `[stage.STAGE.SERVICE]`, merged. Their keys replace those below the service's `[cell]`. */
  readonly overrides?: TomlTable | undefined;
  /** Whether it has production's data. A site without a `password` or an `allow_from` then admits no visitor. */
  readonly isPrivate?: boolean;
}

/** The name of a service that is built for a stage. Throws INVALID_ARGUMENT if the stage cannot have that service. */
export function stagedServiceName(service: string, stage: Stage): string {
  assertUserServiceName(service);
  const name = stagedName(service, stage.name);
  const refused = (why: string) =>
    new CellError("INVALID_ARGUMENT", `${service} cannot be in the stage ${stage.name}: ${why}`);
  if (CLUSTER_SERVICES.includes(service)) throw refused("there that name means Cell's own service");
  if (stage.shared.includes(service)) throw refused("[app] shared lists it, so every stage uses that of production");
  if (!isServiceName(name)) throw refused(`its name there would have ${name.length} characters, and the limit is 63`);
  return name;
}

/**
 * Applies a stage's overrides to a service's `cell.toml`. The stage does not inherit the hosts, the ports, the backup
 * destination, the machine's writable paths and devices, `sandbox = "off"`, or `public`. Throws INVALID_ARGUMENT if the overrides name a host,
 * port or destination of production.
 */
export function applyStage(reader: KeyReader, { name, overrides = {}, isPrivate }: BuildStage): void {
  const ports = (): PortTable => reader.read(CELL_KEYS.program).ports ?? {};
  const claims = (): string[] =>
    [...claimedHosts(reader.read(CELL_KEYS.http)), ...[reader.read(CELL_KEYS.data).backup ?? []].flat()]
      .map((claim) => claim.replace(/\/+$/, "")).concat(Object.keys(ports()).map((port) => `port ${port}`));
  const ofProduction = claims();
  // Keep the `[cell.tcp]` that the ports imply, so that the program still gets `$PORT`, and `uses` reaches it.
  if (Object.values(ports()).includes("{port}") && !reader.table("cell", "http")) reader.table("cell")!["tcp"] ??= {};
  delete reader.table("cell")?.["ports"];
  delete reader.table("cell")?.["public"];
  delete reader.table("cell", "http")?.["hosts"];
  delete reader.table("cell", "http")?.["redirect_from"];
  delete reader.table("cell", "data")?.["backup"];
  // A preview must not delete the photos of production, nor take its devices.
  delete reader.table("cell")?.["devices"];
  const capsid = reader.table("cell", "capsid") ?? {};
  delete capsid["write"];
  // Without a sandbox, the stage could write every path of the machine.
  if (capsid["sandbox"] === "off") delete capsid["sandbox"];
  const mounts = reader.table("cell", "mounts") ?? {};
  for (const [target, source] of Object.entries(mounts)) if (hostMountOf(String(source))) delete mounts[target];
  mergeOverrides(reader.table()!, { cell: overrides });
  const http = reader.table("cell", "http");
  if (isPrivate && http !== undefined && http["password"] === undefined) {
    // Behind a tunnel, every visitor of a host has a loopback address. No tunnel leads to NAME.localhost.
    http["allow_from"] ??= [http["hosts"] ?? []].flat().length === 0 ? ["127.0.0.1", "::1"] : [];
  }
  const taken = claims().find((claim) => ofProduction.includes(claim));
  if (taken === undefined) return;
  throw new CellError("INVALID_ARGUMENT", `[stage.${name}]: ${taken} belongs to production. Give the stage its own`);
}

/** Returns a warning if an image of a stage lacks folders or devices of the machine that production has. */
export function droppedHostPaths(production: Written, staged: Written): string[] {
  const { mounts = {}, devices = [] } = imageSettings(production.settings) ?? {};
  const own = imageSettings(staged.settings)!;
  const targets = Object.keys(mounts).filter((target) => !(target in own.mounts) && !own.volumes.includes(target));
  const dropped = [...targets, ...own.devices === undefined ? devices : []];
  if (dropped.length === 0) return [];
  return [
    `a stage inherits no folder or device of the machine, so it lacks ${nameList(dropped)}. [stage] can give it others`,
  ];
}

/** Returns a warning if a stage lacks writable paths of the machine that production's sandbox has. */
export function droppedWritablePaths(production?: CapsidSettings, staged?: CapsidSettings): string[] {
  if (production === undefined || staged?.sandbox === "off" || staged?.write.length) return [];
  const dropped = production.sandbox === "off" ? ['sandbox = "off"'] : production.write;
  if (dropped.length === 0) return [];
  return [
    `a stage inherits no writable path of the machine, so it lacks ${nameList(dropped)}. ` +
    "[stage.STAGE.SERVICE.capsid] can give it others",
  ];
}

/** An access list with the full names of the callers. A pattern also admits the prefixed services that it matches. */
export function fullAccessList(allow: readonly string[], scope: NameScope): string[] {
  const matchedBy = (pattern: string): string[] =>
    /.\*$/.test(pattern) ? scope.app?.prefixed.filter((name) => name.startsWith(pattern.slice(0, -1))) ?? [] : [];
  // A shared service names the callers of stages as NAME--STAGE or NAME--*.
  const withPrefix = (one: string): string => one.replace(/^.+(?=--)/, (name) => prefixedName(name, scope.app));
  return allow.flatMap((one) => [withPrefix(one), ...matchedBy(one)])
    .map((one) => one !== COMMAND_SERVICE && isServiceName(one) ? fullName(one, scope) : one);
}

/** A service's events with the names that they have in a stage. */
export function stagedEvents({ handles, publishes }: ServiceEvents, stage: string | undefined): ServiceEvents {
  return {
    handles: Object.fromEntries(
      Object.entries(handles).map(([method, handler]) => [method, { ...handler, on: stagedEvent(handler.on, stage) }]),
    ),
    publishes: byStagedEvent(publishes, stage),
  };
}

/** Renames the keys of a table of events to their names in a stage. */
export function byStagedEvent<T>(table: Record<string, T>, stage: string | undefined): Record<string, T> {
  return Object.fromEntries(Object.entries(table).map(([event, value]) => [stagedEvent(event, stage), value]));
}

/** Tables merge key by key. Any other value, a list included, replaces the old one. */
export function mergeOverrides(target: TomlTable, overrides: TomlTable): void {
  for (const [key, value] of Object.entries(overrides)) {
    const old = Object.hasOwn(target, key) ? target[key] : undefined;
    if (key === "headers" && isTable(old) && isTable(value)) dropHeaders(old, Object.keys(value));
    if (isTable(old) && isTable(value)) mergeOverrides(old, value);
    else target[key] = structuredClone(value);
  }
}

/** Removes headers in any letter case, so that a stage can replace one that it spells differently. */
function dropHeaders(table: TomlTable, names: readonly string[]): void {
  const dropped = new Set(names.map((name) => name.toLowerCase()));
  for (const name of Object.keys(table)) if (dropped.has(name.toLowerCase())) delete table[name];
}
