import { publicMirrorText, type PublishedRelease } from "../../lib/registry/mod.ts";

/** The number of key digits in the suggested name for the author. */
const NAME_DIGITS = 8;

/** The shell line with which another user trusts the author of a release, and installs its service from one of `mirrors`. */
export function installCommandLine({ authority, service }: PublishedRelease, mirrors: readonly string[]): string {
  const author = `author-${authority.replace("ed25519:", "").slice(0, NAME_DIGITS)}`;
  // Only this machine can read a folder.
  const mirror = mirrors.find((text) => !text.startsWith("/")) ?? mirrors[0];
  const option = mirror === undefined ? "" : ` --mirror ${shellWord(publicMirrorText(mirror))}`;
  return `cell registry trust ${author} ${authority}${option} && cell registry install ${author}/${service}`;
}

/** Quotes text as a single shell word. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
