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

/**
 * The command that makes or renews the copy. Only `group` may run it, so other users stay under Ubuntu's restriction.
 * Both arguments are words of a shell.
 */
export function copyBubblewrapCommand(original: string, group: string): string {
  return `install -D -m 750 -g ${group} ${original} ${OWN_BUBBLEWRAP.path}`;
}

/**
 * The lines of an AppArmor profile that allows user namespaces for the program `bwrap` alone. The sysctl would allow them
 * for every program.
 */
export function appArmorProfile(bwrap: string): string[] {
  return profile(`bwrap "${bwrap}" flags=(unconfined)`, ["userns,"]);
}

/**
 * The lines of the profile for `OWN_BUBBLEWRAP`. It allows everything, and every program inherits it. With the flag
 * `unconfined`, the machine's profile for a path such as /usr/sbin/mosquitto would attach to that program in an image.
 */
export function ownBubblewrapProfile(): string[] {
  return profile(`${OWN_BUBBLEWRAP.profileName} "${OWN_BUBBLEWRAP.path}" flags=(attach_disconnected,mediate_deleted)`, [
    "capability, network, unix, dbus, signal, ptrace, mqueue, io_uring,",
    "userns, mount, umount, pivot_root,",
    "/{,**} rwlkmix,",
  ]);
}

function profile(head: string, rules: readonly string[]): string[] {
  return ["abi <abi/4.0>,", "include <tunables/global>", `profile ${head} {`, ...rules.map((rule) => `  ${rule}`), "}"];
}
