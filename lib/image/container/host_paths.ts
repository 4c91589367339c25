/** The folders and devices that an image takes from its machine, and whether it may have them. */
import { readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { CellError, hostMountOf, type HostSettings } from "../../base/mod.ts";
import {
  deviceNameProblem,
  followPath,
  homeProblem,
  hostFolderNameProblem,
  type HostPaths,
  isWithin,
} from "../../host/sandbox/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { findHostPath, type PresentPath } from "./host_path_presence.ts";

/** The sockets through which a program could start others with more rights, or use the user's keys. */
const CONTROL_SOCKETS: readonly RegExp[] = [
  /\/(?:docker|podman|containerd|crio|buildkitd|incus|libvirt)[^/]*$/,
  /\/(?:bus|unix\.socket|agent\.\d+|S\.gpg-agent[^/]*)$/,
  /\/tmux-\d+\//,
];
/** /dev/bus/usb has its devices at the second level. */
const DEVICE_LEVELS_MAX = 3;

/**
 * Follows the links in an image's paths. `writable` returns the folders that any image may write. Throws
 * FAILED_PRECONDITION for a path that is missing or refused. Wait for `pendingHostPaths` first.
 */
export function resolveHostPaths({ mounts, devices = [] }: HostSettings, writable: () => readonly string[]): HostPaths {
  return {
    folders: Object.entries(mounts).flatMap(([target, source]) => {
      const mount = hostMountOf(source);
      if (mount === undefined) return [];
      const found = present(mount.path);
      const problem = folderProblem(found, writable);
      if (problem !== undefined) throw refused("mounts", mount.path, problem);
      return [{ ...mount, target, real: found.real, identity: found.identity }];
    }),
    devices: devices.flatMap((path) => devicesAt(path, DEVICE_LEVELS_MAX)),
  };
}

/** Says of each path that no longer leads to the file of an instance's start what has become of it. */
export function changedHostPaths({ folders, devices }: HostPaths): string[] {
  return [...folders, ...devices].flatMap(({ path, identity }) => {
    const found = findHostPath(path) ?? { identity };
    if (typeof found === "string") return [found];
    return found.identity === identity ? [] : [`${path} was mounted, plugged in or replaced since its start`];
  });
}

function present(path: string): PresentPath {
  const found = findHostPath(path) ?? `the server of ${path} has not answered yet`;
  if (typeof found === "string") throw new CellError("FAILED_PRECONDITION", found);
  return found;
}

function folderProblem(
  { real, entries, links, stats }: PresentPath,
  writable: () => readonly string[],
): string | undefined {
  const ofName = hostFolderNameProblem(real);
  if (ofName !== undefined) return `leads to ${real}, which ${ofName}`;
  if (!stats.isDirectory() && !stats.isFile()) return "is neither a folder nor a plain file";
  return homeProblem(real, entries) ?? plantedLinkProblem(links, writable) ?? socketProblem(real);
}

/** An image could replace a folder within its own with a link to any folder of the agent's user. */
function plantedLinkProblem(links: readonly string[], writable: () => readonly string[]): string | undefined {
  if (links.length === 0) return undefined;
  const folders = writable().flatMap((path) => {
    const found = findHostPath(path);
    return typeof found === "object" ? [found.real] : [];
  });
  const link = links.find((one) => folders.some((folder) => isWithin(dirname(one), folder)));
  return link && `leads through the link ${link}, which an image may have made. If it is yours, write its target`;
}

function socketProblem(real: string): string | undefined {
  const sockets = textIfReadable("/proc/net/unix")?.match(/(?<= )\/.*/g) ?? [];
  const control = sockets.filter((socket) => CONTROL_SOCKETS.some((pattern) => pattern.test(socket)))
    .find((socket) => isWithin(followPath(socket).real, real));
  return control && `holds the socket ${control}, through which the image could control the machine`;
}

/** Returns the device at `path`, or those below it. */
function devicesAt(path: string, levels: number): HostPaths["devices"] {
  const { real, stats, identity } = present(path);
  const problem = deviceNameProblem(real);
  if (problem !== undefined) throw refused("devices", path, `leads to ${real}, which ${problem}`);
  if (stats.isCharacterDevice()) return [{ path, real, identity }];
  if (stats.isDirectory() && levels > 0) {
    return readdirSync(real).flatMap((name) => devicesAt(join(path, name), levels - 1));
  }
  throw refused(
    "devices",
    path,
    stats.isBlockDevice() ? "is a disk. Mount it, and name a folder in mounts" : "is no device",
  );
}

function refused(key: "mounts" | "devices", path: string, problem: string): CellError {
  return new CellError("FAILED_PRECONDITION", `[cell] ${key}: ${JSON.stringify(path)} ${problem}`);
}
