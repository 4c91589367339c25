import { join } from "node:path";
import { GOSSIP_PORT, parseHostPort, readJson, writeJson } from "../host/home/mod.ts";

/** The part of `members.json` that the migration reads. Cell 0.1.0 wrote no `listensAt`. */
interface MembersFile {
  readonly format: unknown;
  readonly members: readonly { readonly address: string; readonly listensAt?: unknown }[];
}

/** Gives the usual gossip port to each remembered member of which only HOST:NODEPORT is stored. */
export function addMemberPorts(root: string): void {
  const path = join(root, "keys", "members.json");
  // `KnownMembers` reports a damaged file.
  const migrated = readJson(path, (file: MembersFile) => {
    if (file.format !== 1 || file.members.every((member) => "listensAt" in member)) return undefined;
    return { ...file, members: file.members.map((member) => ({ listensAt: guessed(member.address), ...member })) };
  });
  if (migrated !== undefined) writeJson(path, migrated, { isIndented: true });
}

function guessed(address: string): object | null {
  const at = parseHostPort(address);
  return at === undefined ? null : { addresses: [at.host], gossipPort: GOSSIP_PORT, nodePort: at.port };
}
