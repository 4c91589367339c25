import { readFileSync } from "node:fs";
import { orElse } from "../../base/mod.ts";

const ROOT = 0;

/** An entry of passwd(5). */
interface Account {
  readonly name: string;
  readonly uid: number;
  /** The group that the user's new files get. */
  readonly gid: number;
}

/** Formats a uid for a message, with the user's name if passwd(5) has one. */
export function describeUser(uid: number): string {
  const name = accounts().find((account) => account.uid === uid)?.name;
  return name === undefined ? `uid ${uid}` : `uid ${uid} (${name})`;
}

/** Returns the shell argument for `sudo -u`: the user's name, or the uid if passwd(5) has no entry. */
export function sudoUser(uid: number): string {
  return accounts().find((account) => account.uid === uid)?.name ?? `'#${uid}'`;
}

/**
 * Whether a group contains only these users. Users of a directory service are in neither passwd(5) nor group(5); their
 * group counts as private if its gid equals the uid, as such services assign it.
 */
export function hasOnly(gid: number, users: ReadonlySet<number>): boolean {
  if (gid === ROOT) return true;
  const known = accounts();
  const group = entriesOf("/etc/group").find((fields) => Number(fields[2]) === gid);
  const named = (group?.[3] ?? "").split(",").filter((name) => name !== "");
  const members = known.filter((account) => account.gid === gid || named.includes(account.name));
  if (named.some((name) => !members.some((member) => member.name === name))) return false;
  if (members.some(({ uid }) => !users.has(uid))) return false;
  const areListed = group !== undefined && [...users].every((user) => known.some(({ uid }) => uid === user));
  return areListed || users.has(gid);
}

function accounts(): Account[] {
  return entriesOf("/etc/passwd").map(([name = "", , uid, gid]) => ({ name, uid: Number(uid), gid: Number(gid) }));
}

/** The fields of each line; none where there is no such file. */
function entriesOf(path: string): string[][] {
  const text = orElse(() => readFileSync(path, "utf8"), "");
  return text.split("\n").filter((line) => line !== "").map((line) => line.split(":"));
}
