import { readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, noteMissing } from "../../../lib/base/testing/mod.ts";
import { lacksSsh, type Machine, SshServer } from "../../harness/mod.ts";
import { endingWithParent } from "../../harness/namespace_relay.ts";
import { lacksEmulator, LIBRARIES, PROGRAM } from "./emulator.ts";

/** Whether the stories with an emulated server are skipped. */
export function lacksEmulatedServer(): boolean {
  if (lacksEmulator() || lacksSsh() || lacksTools("unshare", "nsenter", "ip")) return true;
  const mounts = Bun.spawnSync(["unshare", "-Urm", "mount", "-t", "binfmt_misc", "none", "/mnt"]).success;
  if (mounts && process.arch === "x64" && process.geteuid?.() === 0) return false;
  noteMissing("root on Linux 6.7 for x64, with binfmt_misc");
  return true;
}

/** Boots `emulated_server.sh`, which runs until `disk` is disposed. */
export async function bootEmulatedServer(disk: Machine): Promise<SshServer> {
  const command = endingWithParent(["unshare", "--user", "bash", join(import.meta.dir, "emulated_server.sh")]);
  const boot = disk.start([disk.folder, PROGRAM, LIBRARIES], { command });
  const proc = `/proc/${boot.pid}`;
  await boot.until(() => readlinkSync(`${proc}/ns/user`) !== readlinkSync("/proc/self/ns/user"), "a user namespace");
  for (const map of ["uid_map", "gid_map"]) writeFileSync(`${proc}/${map}`, "0 0 65536");
  await boot.until(() => boot.stdout.includes("booted"), "the server to boot");
  const initPid = parseInt(readFileSync(`${proc}/task/${boot.pid}/children`, "utf8"));
  return new SshServer({
    namespaces: `--target=${initPid} --user --mount --net --uts --pid`,
    env: { PATH: "/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin" },
  });
}
