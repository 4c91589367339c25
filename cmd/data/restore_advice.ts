import { CellError, nameList, toCellError } from "../../lib/base/mod.ts";
import { connectToAgent, surveyData } from "../../lib/service/agent_client/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/**
 * After a rollback, warns of database migrations that are newer than the restored release. Never throws, and does not
 * wait if no node owns the service's data at the moment.
 */
export async function sayIfSchemaChanged(service: string, release: number): Promise<void> {
  let hasBackup = true;
  const advice = (time: string): string =>
    hasBackup
      ? `To rewind the data too, and lose all later writes: cell data restore ${service} --at ${time}`
      : "There is no backup to restore";
  try {
    const owner = (await surveyData(service)).nodes.find(({ role }) => role === "owner");
    if (owner === undefined) throw new CellError("UNAVAILABLE", "no owner of the data is reachable from here");
    hasBackup = owner.owned?.backup !== null;
    await using agent = await connectToAgent({ node: owner.nodeId });
    const changes = await agent.schemaChanges(service, release);
    if (changes === null) throw new CellError("NOT_FOUND", `${owner.node} has no record of that release's end`);
    if (changes.databases.length === 0) return;
    const changed = `the schema of ${nameList(changes.databases)} has changed since release ${release} ran`;
    warn([`${changed}. ${advice(changes.endedAt.toISOString())}`]);
  } catch (error) {
    const unknown = `it is not known whether a schema has changed since release ${release} ran`;
    say(`${service}: ${unknown}: ${toCellError(error).message}. ${advice("TIME")}`);
  }
}
