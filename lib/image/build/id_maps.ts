/** The users of a build: 65,536 ids that have no rights on the machine, as under rootless podman. */
import { writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { CellError } from "../../base/mod.ts";
import { systemProgram } from "../../host/sandbox/mod.ts";
import { effectiveUserId, textIfReadable } from "../../host/sys/mod.ts";

const ID_COUNT = 65_536;
const KINDS = ["uid", "gid"] as const;

/** The machine's id for the root of a build under an agent of root. systemd lists the ids from here on as unused. */
export const FIRST_ID_UNDER_ROOT = 0x7000_0000;

/** Whether this user has the subordinate ids for a build. Root needs none. */
export function hasIds(): boolean {
  return effectiveUserId() === 0 || KINDS.every((kind) => firstSubordinate(kind) !== undefined);
}

/** Maps the ids of a process's new user namespace. Its root is this user, unless that is the machine's root. */
export async function mapIds(pid: number): Promise<void> {
  await Promise.all(KINDS.map(async (kind) => {
    if (effectiveUserId() === 0) {
      return writeFileSync(`/proc/${pid}/${kind}_map`, `0 ${FIRST_ID_UNDER_ROOT} ${ID_COUNT}`);
    }
    const own = kind === "uid" ? process.getuid!() : process.getgid!();
    const ranges = [0, own, 1, 1, firstSubordinate(kind), ID_COUNT];
    const child = Bun.spawn([systemProgram(`new${kind}map`), pid, ...ranges].map(String), { stderr: "pipe" });
    const said = await child.stderr.text();
    if (await child.exited !== 0) throw new CellError("FAILED_PRECONDITION", `mapping its users: ${said.trim()}`);
  }));
}

function firstSubordinate(kind: (typeof KINDS)[number]): string | undefined {
  const uid = String(effectiveUserId());
  const rowsOf = (file: string): string[][] => (textIfReadable(file) ?? "").split("\n").map((line) => line.split(":"));
  const owners = [uid, rowsOf("/etc/passwd").find((row) => row[2] === uid)?.[0] ?? userInfo().username];
  return rowsOf(`/etc/sub${kind}`).find(([owner, , count]) => owners.includes(owner!) && Number(count) >= ID_COUNT)
    ?.[1];
}
