import { unpackDebian } from "./debian_program.ts";
import type { Resources } from "./resource_cleanup.ts";

/** The etcd of this machine, else that of Debian's package. Throws UNAVAILABLE where neither can be had. */
export function findEtcd(resources: Resources): string {
  return Bun.which("etcd") ?? unpackDebian(resources, "etcd-server", "usr/bin/etcd");
}
