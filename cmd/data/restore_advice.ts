import { nameList } from "../terminal/name_list.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { connectToOwner } from "./data_nodes.ts";

/** Tells of migrations that the release of a rollback does not know. Never throws. */
export async function sayIfSchemaChanged(service: string, release: number): Promise<void> {
  await using agent = await connectToOwner(service).catch(() => undefined);
  const changes = await agent?.schemaChanges(service, release).catch(() => null);
  if (changes?.databases.length === 0) return;
  const status = await agent?.dataStatus(service).catch(() => undefined);
  const advice = status?.owned?.backup === null
    ? "There is no backup to restore"
    : `To rewind the data too, and lose all later writes: cell data restore ${service} --at ${
      changes?.endedAt.toISOString() ?? "TIME"
    }`;
  if (changes) {
    warn([`the schema of ${nameList(changes.databases)} has changed since release ${release} ran. ${advice}`]);
  } else say(`${service}: it is not known whether a schema has changed since release ${release} ran. ${advice}`);
}
