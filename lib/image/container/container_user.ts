import { posix } from "node:path";
import { CellError } from "../../base/mod.ts";
import { isWithin } from "../../host/sandbox/mod.ts";

/** The user of an image that names none. As root, many entrypoints would try to become another user for ever. */
const DEFAULT_ID = 1000;
const HOME_FIELD = 5;
const ID_MAX = 2 ** 31 - 1;
/** The name of a user or group that the image lacks. */
const ADDED_NAME = "cell";

/** The texts of /etc/passwd and /etc/group. */
export interface Accounts {
  readonly passwd: string;
  readonly group: string;
}

/** The only user of a container. */
export interface ContainerUser {
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/**
 * Looks up "USER", "USER:GROUP" or "", and adds the lines that `accounts` lack for them. Throws FAILED_PRECONDITION for
 * an unknown name.
 */
export function chooseUser(
  written: string,
  accounts: Accounts,
  volumes: readonly string[] = [],
): { user: ContainerUser; accounts: Accounts } {
  const [userName = "", groupName = ""] = written.split(":");
  const { id: uid, fields } = lookUp(accounts.passwd, userName || String(DEFAULT_ID), "user");
  // Docker gives the group 0 to a user without a line.
  const ownGroup = fields?.[3] ?? String(userName === "" ? DEFAULT_ID : 0);
  const { id: gid, fields: groupFields } = lookUp(accounts.group, groupName || ownGroup, "group");
  // An image without a user was built for root, and may have settings or a volume in root's home.
  const home = userName === "" ? "/root" : fields?.[HOME_FIELD] || (uid === 0 ? "/root" : "/");
  const passwd = fields === undefined
    ? withLine(accounts.passwd, `${nameOf(uid)}:x:${uid}:${gid}::${home}:/bin/sh`)
    : userName === ""
    ? withHome(accounts.passwd, fields, home, volumes)
    : accounts.passwd;
  return {
    user: { uid, gid, home },
    accounts: {
      passwd,
      group: groupFields ? accounts.group : withLine(accounts.group, `${nameOf(gid)}:x:${gid}:`),
    },
  };
}

function lookUp(table: string, name: string, kind: "user" | "group"): { id: number; fields: string[] | undefined } {
  const isNumber = /^\d+$/.test(name);
  const fields = table.split("\n").map((line) => line.split(":")).find((row) => row[isNumber ? 2 : 0] === name);
  const id = isNumber ? name : fields?.[2] ?? (name === "root" ? "0" : "");
  if (/^\d+$/.test(id) && Number(id) <= ID_MAX) return { id: Number(id), fields };
  const advice = "Below [cell], set user to one of its own, or to a number";
  throw new CellError("FAILED_PRECONDITION", `the image has no ${kind} ${JSON.stringify(name)}. ${advice}`);
}

/**
 * Java and ssh take the home from /etc/passwd, and would write beside a volume in `HOME`. A home that touches a volume
 * stays, because the program already has its data there.
 */
function withHome(passwd: string, fields: readonly string[], home: string, volumes: readonly string[]): string {
  const own = posix.resolve("/", fields[HOME_FIELD] ?? "");
  if (own !== "/" && volumes.some((volume) => isWithin(own, volume) || isWithin(volume, own))) return passwd;
  const changed = [...fields.slice(0, HOME_FIELD), home, ...fields.slice(HOME_FIELD + 1)].join(":");
  return passwd.split("\n").map((line) => line === fields.join(":") ? changed : line).join("\n");
}

function nameOf(id: number): string {
  return id === 0 ? "root" : ADDED_NAME;
}

function withLine(table: string, line: string): string {
  return `${table}${table === "" || table.endsWith("\n") ? "" : "\n"}${line}\n`;
}
