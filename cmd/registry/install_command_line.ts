import { shellText } from "../../lib/base/mod.ts";
import { publicMirrorText, type PublishedRelease } from "../../lib/registry/mod.ts";

/** The number of key digits in the suggested name for the author. */
const NAME_DIGITS = 8;

/** The shell line with which another user trusts the author of a release, and installs its service from one of `mirrors`. */
export function installCommandLine(release: PublishedRelease, mirrors: readonly string[]): string {
  const { trust, name } = trustCommandLine(release, mirrors);
  return `${trust} && cell registry install ${name}`;
}

/** The command with which another user trusts the author of a release, and the name that the service then has. */
export function trustCommandLine(
  { authority, service }: PublishedRelease,
  mirrors: readonly string[],
): { trust: string; name: string } {
  const author = `author-${authority.replace("ed25519:", "").slice(0, NAME_DIGITS)}`;
  // Prefer a mirror that is not a local folder, which only this machine can read.
  const mirror = mirrors.find((text) => !text.startsWith("/")) ?? mirrors[0];
  const option = mirror === undefined ? "" : ` --mirror ${shellText(publicMirrorText(mirror))}`;
  return { trust: `cell registry trust ${author} ${authority}${option}`, name: `${author}/${service}` };
}
