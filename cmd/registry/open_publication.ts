import { ANYONE } from "../../lib/base/mod.ts";
import { hostKeyText, noteUsed } from "../../lib/open/mod.ts";
import { packageManifest } from "../../lib/package/mod.ts";
import {
  hasAgent,
  hasDht,
  latestVouchesOf,
  openReleasesOf,
  type Publication,
  type PublicKey,
  whyDhtIsAlone,
} from "../../lib/registry/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { trustCommandLine } from "./install_command_line.ts";
import { reachFor, sayReach } from "./port_reach.ts";

/** The terms of `publish --open` on this machine. */
export function openTerms(anyHost: boolean): { anyHost: boolean; host: PublicKey } {
  return { anyHost, host: hostKeyText() };
}

/** Has the agent seed an open release, and prints what the release means and what others type. */
export async function announceOpen({ release, history, pushed }: Publication, host: PublicKey): Promise<void> {
  const { authority, service } = release;
  noteUsed(authority, service);
  const until = latestVouchesOf(history, service).get(host)?.until.slice(0, "2026-01-31".length);
  say(`${service} ${release.release} is open: anyone may have it with its source, and read your history`);
  const isCallable = packageManifest(release.package).allow?.includes(ANYONE) === true;
  if (isCallable && until !== undefined) say(`this machine may answer for it until ${until}`);
  if (!hasAgent()) say("no agent runs here, so this machine does not seed it yet: cell up");
  if (!await hasDht()) say("no DHT runs here, so nobody finds this machine yet: cell deploy dht --lan");
  else {
    const alone = await whyDhtIsAlone("uds");
    if (alone !== undefined) warn([`nobody finds this machine yet: ${alone}`]);
    else if (hasAgent()) sayReach(await reachFor(authority, true));
  }
  if (!isCallable) {
    return warn([
      `others can install ${service}, but not call or lend it. For that, write below [cell.access]: allow = ["${ANYONE}"]`,
    ]);
  }
  const { trust, name } = trustCommandLine(release, pushed);
  for (const line of ["others call it with:", `  ${trust}`, `  cell call ${name} METHOD`]) say(line);
}

/** Says that a release is not open, if an earlier one is. */
export function sayClosed({ release: { service, release }, history }: Publication): void {
  const open = openReleasesOf(history, service).at(-1);
  if (open === undefined) return;
  say(`${service} ${release} is not open. Seeds and lenders keep release ${open.release}; --open gives them this one`);
}
