import { CellError, formatSize, MINUTE, nameList } from "../../lib/base/mod.ts";
import { askNodes, connectToAgent, type NodeAnswer } from "../../lib/service/agent_client/mod.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** The time that a node has to measure or to delete the files. */
const ANSWER_MS_MAX = 5 * MINUTE;

/**
 * `cell rm SERVICE --delete-data`. Every node is asked before any deletes. Throws FAILED_PRECONDITION if a node knows
 * that the service exists, and UNAVAILABLE at the end if a node may still have files.
 */
export async function rmData(service: string, yes: boolean | undefined): Promise<void> {
  await using agent = await connectToAgent();
  const members = (await agent.members()).filter(({ state }) => state !== "left");
  const away = members.filter(({ state }) => state !== "alive");
  const alive = members.filter(({ state }) => state === "alive");
  const answers = await askNodes(alive, (node) => node.removedData(service), ANSWER_MS_MAX);
  const reason = answers.find(({ value }) => value?.reasonToKeep)?.value?.reasonToKeep;
  if (reason) throw new CellError("FAILED_PRECONDITION", `nothing was deleted: ${reason}`);
  // The refusal of a person who is no admin must not pass for a node that is away.
  const denial = answers.find(({ member, error }) => member.isSelf && error?.code === "PERMISSION_DENIED")?.error;
  if (denial !== undefined) throw denial;

  warn([...away.map(({ name }) => `${name} cannot be reached`), ...failuresOf(answers)]);
  const missed = [...away, ...answers.filter(({ error }) => error).map(({ member }) => member)];
  const holding = answers.flatMap(({ member, value }) =>
    typeof value?.bytes === "number" ? [{ member, text: `${formatSize(value.bytes)} on ${member.name}` }] : []
  );
  if (holding.length > 0) {
    await confirm(
      `This deletes the data of the removed service ${service} for good: ${nameList(holding.map(({ text }) => text))}.`,
      yes,
    );
    const holders = holding.map(({ member }) => member);
    const results = await askNodes(holders, (node) => node.deleteRemovedData(service), ANSWER_MS_MAX);
    warn(failuresOf(results));
    missed.push(...results.filter(({ error }) => error).map(({ member }) => member));
    const done = results.filter(({ error }) => !error).map(({ member }) => member.name);
    if (done.length > 0) say(`${service}: data deleted on ${nameList(done)}`);
  } else if (missed.length === 0) say(`no node has data of ${service}: nothing to delete`);
  if (missed.length === 0) return;
  const names = nameList(missed.map(({ name }) => name));
  throw new CellError("UNAVAILABLE", `${names} may still have data of ${service}. Later, repeat this command`);
}

function failuresOf(answers: readonly NodeAnswer<unknown>[]): string[] {
  return answers.flatMap(({ member, error }) => error === undefined ? [] : `${member.name}: ${error.message}`);
}
