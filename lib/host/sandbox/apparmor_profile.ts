/** The file of the profile for bubblewrap. */
export const APPARMOR_FILE = "/etc/apparmor.d/bwrap";

/**
 * The lines of an AppArmor profile that allows user namespaces for the program `bwrap` alone. The sysctl would allow them
 * for every program.
 */
export function appArmorProfile(bwrap: string): string[] {
  return [
    "abi <abi/4.0>,",
    "include <tunables/global>",
    `profile bwrap "${bwrap}" flags=(unconfined) {`,
    "  userns,",
    "}",
  ];
}
