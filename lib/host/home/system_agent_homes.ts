import { realpathSync } from "node:fs";
import { basename } from "node:path";
import { orElse } from "../../base/mod.ts";
import { textIfReadable } from "../sys/mod.ts";
import { home } from "./home_paths.ts";
import { NUCLEUS } from "./service_names/name_validation.ts";

/** Of the flags of a socket in /proc/net/unix: it accepts connections (`__SO_ACCEPTCON`). */
const ACCEPTS = "00010000";

/**
 * The other homes of this machine in which an agent runs for more than the user that it runs as: all but the `~/.cell` of
 * people. The kernel tells everybody where sockets were bound, so their names may be anything. None where there is no /proc.
 */
export function systemHomes(sockets = "/proc/net/unix"): string[] {
  const text = textIfReadable(sockets);
  if (text === undefined) return [];
  // Every command asks, and a desktop has a thousand sockets.
  const found = text.split("\n").filter((line) => line.includes(NUCLEUS)).flatMap((line) => {
    const [, flags, path = ""] = /^\S+ \S+ \S+ (\S+) \S+ \S+ +\d+ (.*)$/.exec(line) ?? [];
    // A socket is bound beside its name, and moved there when it listens.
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
