import { accessSync, constants, existsSync, readdirSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { orElse, succeeds } from "../base/mod.ts";
import { stateFile } from "../host/home/mod.ts";
import { isWithin, resolvedPath } from "../host/sandbox/mod.ts";
import { textIfReadable } from "../host/sys/mod.ts";
import { packageManifest, programSettings } from "../package/mod.ts";
import { type CheckResult, ok, warn } from "./check.ts";

/** A device in `read` or `write` of a service's `[cell.capsid]`. */
interface ListedDevice {
  readonly service: string;
  readonly path: string;
  /** The rights that the service needs, as bits of access(2). */
  readonly rights: number;
}

const RIGHTS = { read: constants.R_OK, write: constants.R_OK | constants.W_OK };
const GROUP_BITS_SHIFT = 3;
/** A process keeps the groups that it has started with. */
const THEN = "then restart the agent's systemd unit, or run `cell down` and `cell up` in a new login";

/** Whether this user may open the devices that services list. It opens none, since that resets some serial devices. */
export async function checkDevices(): Promise<CheckResult> {
  const devices = await listedDevices();
  const closed = devices.filter(({ path, rights }) => !succeeds(() => accessSync(path, rights))).map(explain);
  if (closed.length === 0) return ok(devices.length === 0 ? "no service lists one" : "services can open theirs");
  const all = (key: "found" | "advice"): unknown[] => [...new Set(closed.map((finding) => finding[key]))];
  return warn(all("found").join("; "), all("advice").join("\n"));
}

function explain({ service, path, rights }: ListedDevice): CheckResult {
  const stats = orElse(() => statSync(path), undefined);
  if (stats === undefined) return warn(`${service} lists ${path}, which is absent`, "connect it, or load its driver");
  const user = nameIn("/etc/passwd", process.getuid!());
  const found = `${service} lists ${path}, which the user ${user} cannot open`;
  // Root's group would open much more than this device.
  if (stats.gid !== 0 && (stats.mode >> GROUP_BITS_SHIFT & rights) === rights) {
    return warn(found, `\`sudo usermod -aG ${nameIn("/etc/group", stats.gid)} ${user}\`, ${THEN}`);
  }
  const rule = `KERNEL=="${basename(resolvedPath(path))}", OWNER="${user}"`;
  return warn(found, `add ${rule} to /etc/udev/rules.d/99-cell.rules, then \`sudo udevadm trigger\``);
}

/** The name of a user or a group; its id if the file has none. */
function nameIn(file: string, id: number): string {
  return new RegExp(`^([^:\\n]+):[^:\\n]*:${id}:`, "m").exec(textIfReadable(file) ?? "")?.[1] ?? String(id);
}

/** Skips a state or a package that cannot be read, which other checks report. */
async function listedDevices(): Promise<ListedDevice[]> {
  if (!existsSync(stateFile())) return [];
  const { StateStore } = await import("../state/mod.ts");
  return orElse(() => StateStore.read(stateFile()), []).flatMap(({ name, releases }) =>
    releases.flatMap((release) => devicesOf(name, release.package))
  );
}

function devicesOf(service: string, sha256: string): ListedDevice[] {
  const manifest = orElse(() => packageManifest(sha256), undefined);
  const ofImage = manifest && programSettings(manifest).image?.devices;
  const capsid = ofImage ? { read: [], write: ofImage } : manifest?.capsid;
  return (["read", "write"] as const).flatMap((key) =>
    (capsid?.[key] ?? []).flatMap(devicesAt).map((path) => ({ service, path, rights: RIGHTS[key] }))
  );
}

/** The device at `path`, or the devices in a folder such as /dev/dri. The terminals in /dev/pts belong to logins. */
function devicesAt(path: string): string[] {
  const real = resolvedPath(path);
  if (!isWithin(real, "/dev") || ["/dev/shm", "/dev/pts"].some((folder) => isWithin(real, folder))) return [];
  const entries = orElse(() => readdirSync(path, { withFileTypes: true, recursive: true }), undefined);
  return entries?.filter((entry) => entry.isCharacterDevice() || entry.isBlockDevice())
    .map(({ parentPath, name }) => join(parentPath, name)) ?? [path];
}
