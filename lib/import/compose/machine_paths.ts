/** Folders and devices of the machine. The import only prints their lines, because a stranger's file may name any path. */
import { posix } from "node:path";
import { deviceNameProblem } from "../../host/sandbox/mod.ts";
import { CELL_KEYS, CONFIG_FILE } from "../../package/mod.ts";
import { type SettingValue, tomlValue } from "../proposal/mod.ts";
import type { Context } from "./context.ts";
import type { Entry } from "./entry.ts";
import { hasMark } from "./passwords.ts";
import { folderOf, type Service } from "./service.ts";
import type { Volume } from "./short_syntax.ts";
import { problemOf } from "./value_problem.ts";

/** The host folders and devices that a Compose service names. */
export interface MachinePaths {
  /** Sources such as `{host:/mnt/photos}`, by their paths in the image. */
  readonly hostMounts: Map<string, string>;
  readonly devices: Set<string>;
}

/** Returns the source in `mounts` for a bind of an absolute path, or why Cell would refuse it. */
export function hostSourceOf({ source, target, isReadOnly }: Volume): { source: string } | { problem: string } {
  const problem = problemOf(CELL_KEYS.image.mounts.type, { [target]: `{host:${source}:rw}` });
  if (problem !== undefined) return { problem };
  return { source: `{host:${posix.resolve(source)}${isReadOnly ? ":ro" : ""}}` };
}

/**
 * Adds a named volume to `paths` if its `driver_opts` make it a share or a folder of the machine, where others go on
 * writing. Returns the folder.
 */
export function offerVolumeFolder(
  { notes, root, project }: Context,
  volume: Volume,
  paths: MachinePaths,
): string | undefined {
  const options = root.get("volumes").get(volume.source).get("driver_opts");
  const [type = "", flags = "", device = ""] = ["type", "o", "device"].map((key) => options.get(key).text());
  const isBind = /\br?bind\b/.test(flags);
  if (device === "" || type === "tmpfs" || hasMark(device)) return undefined;
  if (isBind && (!device.startsWith("/") || `${device}/`.startsWith(`${project.path}/`))) return undefined;
  const folder = isBind ? posix.resolve(device) : `/mnt/${volume.source}`;
  const ofHost = hostSourceOf({ ...volume, source: folder });
  if ("problem" in ofHost) return undefined;
  paths.hostMounts.set(volume.target, ofHost.source);
  if (isBind) return folder;
  // The other flags may have a password.
  const server = device.startsWith(":") ? /\baddr=([\w.:-]+)/.exec(flags)?.[1] ?? "SERVER" : "";
  const share = server + device.replace(/\/\/[^/]*@/, "//");
  notes.demand(
    options.at,
    `Cell mounts no ${type}. On the node, mount ${share} at ${folder}, as with a line in /etc/fstab`,
  );
  return folder;
}

/** Reads a service's `devices` into `paths`. */
export function readDevices(context: Context, service: Service, paths: MachinePaths): void {
  for (const entry of service.entry.get("devices").items()) {
    const [source = "", target] = entry.isMapping
      ? [entry.get("source").text(), entry.get("target").text()]
      : (entry.text() ?? "").split(":");
    // The second part of the short syntax may be the permissions.
    addDevice(context, service, { source, target: target?.startsWith("/") ? target : source, entry }, paths);
  }
}

/** Adds a device to `paths`, or notes why Cell would refuse it. */
export function addDevice(
  { notes }: Context,
  { name }: Service,
  { source, target, entry }: { source: string; target: string; entry: Entry },
  { devices }: MachinePaths,
): void {
  if (source === "") return;
  const problem = hasMark(source) ? "has a variable that is named like a password" : deviceNameProblem(source);
  if (problem !== undefined) return notes.demand(entry.at, `${name}: the device ${source} is left out: it ${problem}`);
  const path = posix.resolve(source);
  devices.add(path);
  if (path === posix.resolve(target)) return;
  notes.demand(entry.at, `${name}: a device keeps its path, so have the program open ${path} instead of ${target}`);
}

/** Prints the lines for a service's folders and devices of the machine. `written` are the mounts in its `cell.toml`. */
export function demandMachinePaths(
  { notes }: Context,
  service: Service,
  { volumes, hostMounts, devices }: MachinePaths & { readonly volumes: ReadonlyMap<string, string> },
  written: { readonly [target: string]: string },
): void {
  const { name, entry } = service;
  const place = `below [cell] in ${folderOf(service)}/${CONFIG_FILE}`;
  const demand = (key: "mounts" | "devices", at: string, text: string, value: SettingValue): void => {
    const problem = problemOf(CELL_KEYS.image[key].type, value);
    if (problem === undefined) notes.demand(at, text, `${key} = ${tomlValue(value)}`);
    else notes.demand(at, `${name}: its ${key} of the machine are left out: ${problem}`);
  };
  if (hostMounts.size > 0) {
    const kept = [...hostMounts.keys()].filter((target) => volumes.has(target));
    const removed = kept.length === volumes.size ? "volumes and [cell.data]" : `${kept.join(" and ")} from volumes`;
    const text = `${name} gets no folder of the machine until you allow it. If you trust it with these, ` +
      `${kept.length > 0 ? `remove ${removed}, and ` : ""}` +
      `${Object.keys(written).length > 0 ? "replace mounts" : "add"} ${place}`;
    demand("mounts", entry.get("volumes").at, text, { ...written, ...Object.fromEntries(hostMounts) });
  }
  if (devices.size === 0) return;
  const text = `${name} gets no device until you allow it. If you trust it with these, add ${place}`;
  demand("devices", entry.get("devices").at, text, [...devices]);
}
