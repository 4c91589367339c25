import { readFileSync } from "node:fs";
import { orElse } from "../../base/mod.ts";

/** The kernel's settings behind the errors of a folder that cannot be watched (inotify(7)). */
const SETTINGS: { [code: string]: string } = {
  ENOSPC: "max_user_watches",
  EMFILE: "max_user_instances",
};

/** Returns the message for a watch that failed with `code` because of a system limit; undefined for other errors. */
export function watchLimitMessage(code: string | undefined): string | undefined {
  const setting = SETTINGS[code ?? ""];
  if (setting === undefined) return undefined;
  const found = valueOf(setting);
  if (found === undefined) {
    return "the system watches no more folders for this user: changes are noticed within a second or so";
  }
  return `the system watches no more folders for this user, fs.inotify.${setting} is ${found}: changes are noticed within a ` +
    `second or so. For more: sudo sysctl fs.inotify.${setting}=${Math.max(1024, 4 * found)}`;
}

/** Reads an inotify setting; undefined if the system has none. */
function valueOf(setting: string): number | undefined {
  return orElse(() => Number(readFileSync(`/proc/sys/fs/inotify/${setting}`, "utf8")), undefined);
}
