/**
 * The programs of Debian 13, for stories that run a second time with them on this machine's kernel. New versions of
 * nsenter, bubblewrap or systemd behave differently, and this finds it in a tenth of an emulator's time.
 * Run as a script, it installs them.
 *
 * @takes 90 seconds
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { bootstrapDebian, DEBIAN_RELEASE, lacksBootstrap } from "../../test/harness/debian_root.ts";
import { installTool } from "../../test/harness/install_tool.ts";
import { ROOT } from "./checkout.ts";

const FOLDER = join(ROOT, "node_modules/.cache/cell-userland");
/** The folder whose `usr` and `etc` replace the machine's. */
export const USERLAND: string = join(FOLDER, "root");
/** The programs that Cell starts. */
const FOR_CELL = [
  "bubblewrap",
  "slirp4netns",
  "util-linux",
  "openssh-client",
  "systemd",
  "git",
  "iproute2",
  "xz-utils",
  "buildah",
  "crun",
];
const FOR_STORIES = [
  ["busybox-static", "curl", "e2fsprogs", "iptables", "nftables", "openssh-server", "openssl", "procps", "python3"],
  ["docker-registry", "skopeo", "umoci", "podman", "runc", "netavark", "aardvark-dns", "postgresql"],
].flat();

/** Whether the installation has succeeded. */
export function hasUserland(): boolean {
  return existsSync(join(FOLDER, "installed"));
}

if (import.meta.main && !lacksBootstrap()) {
  const packages = [...FOR_CELL, ...FOR_STORIES];
  await installTool(
    FOLDER,
    "mmdebstrap",
    [DEBIAN_RELEASE, ...packages],
    () => bootstrapDebian(USERLAND, "amd64", packages),
  );
}
