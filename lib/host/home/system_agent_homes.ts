import { realpathSync } from "node:fs";
import { basename } from "node:path";
import { orElse } from "../../base/mod.ts";
import { textIfReadable } from "../sys/mod.ts";
import { home } from "./home_paths.ts";
import { NUCLEUS } from "./service_names/name_validation.ts";

/** The flag in /proc/net/unix that marks a listening socket (`__SO_ACCEPTCON`). */
const ACCEPTS = "00010000";

/**
 * Returns the other homes on this machine in which a system-wide agent runs, that is, all except users' `~/.cell`. The
 * paths come from the kernel's list of bound sockets, so they are untrusted. Empty without /proc.
 */
export function systemHomes(sockets = "/proc/net/unix"): string[] {
  const text = textIfReadable(sockets);
  if (text === undefined) return [];
  // Filter cheaply first: every command calls this, and a desktop has a thousand sockets.
  const found = text.split("\n").filter((line) => line.includes(NUCLEUS)).flatMap((line) => {
    const [, flags, path = ""] = /^\S+ \S+ \S+ (\S+) \S+ \S+ +\d+ (.*)$/.exec(line) ?? [];
    // The kernel lists the temporary name at which the socket was bound, before it was renamed.
    const [, folder] = BOUND.exec(path) ?? [];
    const isOther = folder !== undefined && basename(folder) !== ".cell" && folder !== ownHome();
    return isOther && flags === ACCEPTS ? [folder] : [];
  });
  return [...new Set(found)].sort();
}

const BOUND = new RegExp(`^(/.*)/run/\\.${NUCLEUS}\\.sock\\.\\d+$`);

function ownHome(): string {
  return orElse(() => realpathSync(home()), home());
}
