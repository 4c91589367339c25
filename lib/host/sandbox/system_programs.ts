import { accessSync, constants } from "node:fs";
import { succeeds } from "../../base/mod.ts";
import { textIfReadable } from "../sys/mod.ts";
import { OWN_BUBBLEWRAP } from "./apparmor_profile.ts";

const INSTALLERS: { readonly [distribution: string]: string } = {
  alpine: "apk add",
  debian: "sudo apt install",
  fedora: "sudo dnf install",
  arch: "sudo pacman -S",
  suse: "sudo zypper install",
};

/** The path of a program on this process's PATH; null if it is not installed. `OWN_BUBBLEWRAP` comes first. */
export function systemProgram(name: string): string | null {
  if (name === "bwrap" && succeeds(() => accessSync(OWN_BUBBLEWRAP.path, constants.X_OK))) return OWN_BUBBLEWRAP.path;
  return Bun.which(name, { PATH: process.env["PATH"] ?? "/usr/bin:/bin" });
}

/** This machine's `ID` and `ID_LIKE` of os-release(5). */
export function ownDistributions(): string[] {
  const ids = (textIfReadable("/etc/os-release") ?? "").matchAll(/^ID(?:_LIKE)?=["']?([\w .-]*)/gm);
  return [...ids].flatMap(([, names = ""]) => names.split(" "));
}

/** The advice to install a system package: the command in backticks, if the distribution is known. */
export function installCommand(name: string, distributions: readonly string[] = ownDistributions()): string {
  const installer = distributions.map((one) => INSTALLERS[one]).find((found) => found !== undefined);
  return installer === undefined ? `install the package ${name}` : `\`${installer} ${name}\``;
}
