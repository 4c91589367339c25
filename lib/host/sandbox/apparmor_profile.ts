import { shellText } from "../../base/mod.ts";

/** The file of the profile for bubblewrap. */
export const APPARMOR_FILE = "/etc/apparmor.d/bwrap";

/**
 * From 25.04 on, Ubuntu has a profile for bubblewrap that denies its children every capability, and the worker of an image
 * has to mount. Other programs rely on that profile, so it stays, and Cell uses a copy of bubblewrap with its own.
 */
export const OWN_BUBBLEWRAP = {
  /** Root owns the folder, because the profile applies to any file at this path. Cell finds its launchers by the name. */
  path: "/usr/local/lib/cell/bwrap",
  profileName: "cell-bwrap",
  profileFile: "/etc/apparmor.d/cell-bwrap",
  /** The profile that makes the copy necessary. */
  ubuntuFile: "/etc/apparmor.d/bwrap-userns-restrict",
} as const;

/** The command that makes or renews the copy. Only `group` may run it, so other users stay under Ubuntu's restriction. */
export function copyBubblewrapCommand(original: string, group: string): string {
  return `install -D -m 750 -g ${group} ${shellText(original)} ${OWN_BUBBLEWRAP.path}`;
}

/**
 * The lines of an AppArmor profile that allows user namespaces for the program `bwrap` alone. The sysctl would allow them
 * for every program.
 */
export function appArmorProfile(bwrap: string, name = "bwrap"): string[] {
  return [
    "abi <abi/4.0>,",
    "include <tunables/global>",
    `profile ${name} "${bwrap}" flags=(unconfined) {`,
    "  userns,",
    "}",
  ];
}
