/** The folders and devices that an image takes from its machine, and whether it may have them. */
import { readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { CellError, hostMountsIn, type HostSettings, orElse } from "../../base/mod.ts";
import {
  deviceNameProblem,
  hostFolderNameProblem,
  isWithin,
  localPathProblem,
  resolvedPath,
} from "../../host/sandbox/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { absenceAmong } from "./host_path_presence.ts";

/** Matches the sockets through which a program could start others with more rights. */
const CONTROL_SOCKET = /(?:docker|podman|containerd|crio|buildkit|lxd|incus|libvirt|systemd|dbus|\/bus$)/;
/** /dev/bus/usb has its devices at the second level. */
const DEVICE_LEVELS_MAX = 3;

/** The real paths of an image's folders and single devices, by the paths that its settings name. */
export interface ResolvedHostPaths {
  readonly folders: Readonly<Record<string, string>>;
  readonly devices: Readonly<Record<string, string>>;
}

/**
 * Follows the links in an image's paths. Throws FAILED_PRECONDITION for one that is missing or refused. It would
 * block on a NAS that is away, so wait for `pendingHostPaths` first.
 */
export function resolveHostPaths(settings: HostSettings): ResolvedHostPaths {
  const absence = absenceAmong(settings);
  if (absence !== undefined) throw new CellError("FAILED_PRECONDITION", absence);
  const { mounts, devices = [] } = settings;
  const { read = [], write = [] } = Object.groupBy(
    hostMountsIn(mounts),
    ({ isReadOnly }) => isReadOnly ? "read" : "write",
  );
  const found = localPathProblem({ read: read.map(({ path }) => path), write: write.map(({ path }) => path) });
  if (found !== undefined) throw refused("mounts", found.path, found.problem);
  return {
    folders: Object.fromEntries([...read, ...write].map(({ path }) => [path, realFolder(path)])),
    devices: Object.fromEntries(devices.flatMap((path) => devicesAt(path, DEVICE_LEVELS_MAX))),
  };
}

function realFolder(path: string): string {
  const real = realpathSync(path);
  const problem = hostFolderNameProblem(real);
  if (problem !== undefined) throw refused("mounts", path, `leads to ${real}, which ${problem}`);
  const entry = statSync(real);
  if (!entry.isDirectory() && !entry.isFile()) throw refused("mounts", path, "is neither a folder nor a plain file");
  const sockets = textIfReadable("/proc/net/unix")?.match(/(?<= )\/.*/g) ?? [];
  const control = sockets.find((socket) => CONTROL_SOCKET.test(socket) && isWithin(resolvedPath(socket), real));
  if (control === undefined) return real;
  throw refused("mounts", path, `holds the socket ${control}, through which the image could control the machine`);
}

/** Returns the device at `path`, or those below it, each with its real path. */
function devicesAt(path: string, levels: number): [path: string, real: string][] {
  const real = orElse(() => realpathSync(path), undefined);
  if (real === undefined) throw refused("devices", path, "does not exist on this machine");
  const problem = deviceNameProblem(real);
  if (problem !== undefined) throw refused("devices", path, `leads to ${real}, which ${problem}`);
  const entry = statSync(real);
  if (entry.isCharacterDevice()) return [[path, real]];
  if (entry.isDirectory() && levels > 0) {
    return readdirSync(real).flatMap((name) => devicesAt(join(path, name), levels - 1));
  }
  throw refused(
    "devices",
    path,
    entry.isBlockDevice() ? "is a disk. Mount it, and name a folder in mounts" : "is no device",
  );
}

function refused(key: "mounts" | "devices", path: string, problem: string): CellError {
  return new CellError("FAILED_PRECONDITION", `[cell] ${key}: ${JSON.stringify(path)} ${problem}`);
}
