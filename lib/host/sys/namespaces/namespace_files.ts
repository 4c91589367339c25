import { openSync, readlinkSync } from "node:fs";
import { systemCall } from "../ffi/system_call.ts";
import { ownedFile } from "../files/owned_file.ts";

/** A kind of namespace, by its name in /proc/PID/ns. */
type NamespaceKind = "user" | "mnt" | "pid" | "ipc" | "uts" | "net";

/** The request of ioctl_ns(2) that opens the user namespace which owns a namespace. */
const NS_GET_USERNS = 0xb701;

/** Returns a name that tells a namespace of a process from all others. Throws if the process has ended. */
export function namespaceOf(pid: number | "self", kind: NamespaceKind): string {
  return readlinkSync(`/proc/${pid}/ns/${kind}`);
}

/** Like `namespaceOf`, for an open namespace. */
export function namespaceAt(fd: number): string {
  return readlinkSync(`/proc/self/fd/${fd}`);
}

/** Opens a namespace of a process. Throws if the process has ended. */
export function openNamespace(pid: number, kind: NamespaceKind): number {
  return openSync(`/proc/${pid}/ns/${kind}`, "r");
}

/**
 * Opens the user namespace whose capabilities let a process enter another namespace. It is often not the one in which
 * `pid` runs: bubblewrap sets a sandbox up as root of one user namespace, and runs the program in a second one below it.
 */
export function openOwnerOfNamespace(pid: number, kind: NamespaceKind): number {
  using namespace = ownedFile(openNamespace(pid, kind));
  return systemCall(`finding the owner of a namespace of pid ${pid}`, "ioctl", namespace.fd, NS_GET_USERNS);
}

/** Opens a process as a descriptor through which each of its namespaces can be entered. Throws if it has ended. */
export function openAllNamespaces(pid: number): number {
  return systemCall("opening a process", "pidfd_open", pid, 0);
}
