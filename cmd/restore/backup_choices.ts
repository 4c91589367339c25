/** The user's answers about the things that the cluster's backup has only on request. */
import { isAbsolute } from "node:path";
import { nameList, toCellError, UsageError } from "../../lib/base/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { isAnsweredYes } from "../terminal/confirm.ts";
import { escapeControls } from "../terminal/escape_controls.ts";

/** The options `--include` and `--exclude` of `cell backup`. */
export interface Choices {
  readonly include?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
}

/** Records the answers of the command line. Throws a UsageError for a word that can be no answer. */
export async function recordChoices(agent: AgentClient, { include = [], exclude = [] }: Choices): Promise<void> {
  const odd = include.find((path) => !isAbsolute(path) || exclude.includes(path));
  if (odd !== undefined) {
    throw new UsageError(`--include expects the absolute path of a host folder that is not excluded, found "${odd}"`);
  }
  for (const word of exclude.filter((one) => !isAbsolute(one))) {
    if (await agent.kept(word) === null) continue;
    throw new UsageError(`the backup has all data of ${word}. To leave files out, list them in [cell] disposable`);
  }
  for (const path of include) await agent.chooseForBackup(path, true);
  for (const word of exclude) await agent.chooseForBackup(word, false);
}

/** At a terminal, asks about each host folder that the user has neither included nor excluded. A file cannot be included. */
export async function askAboutHostFolders(agent: AgentClient): Promise<void> {
  if (!process.stdin.isTTY) return;
  for (const { path, services, isFile } of await agent.undecidedFolders()) {
    if (isFile) continue;
    const question = `${nameList(services)} may write the host folder ${path}. Back all of that folder up too?`;
    await agent.chooseForBackup(path, await isAnsweredYes(escapeControls(question)));
  }
}

/** Like `askAboutHostFolders`. A deploy-only ssh key may not answer, and its deploy has succeeded all the same. */
export async function askAfterDeploy(): Promise<void> {
  await using agent = await connectToAgent();
  await askAboutHostFolders(agent).catch((error: unknown) => {
    if (!["PERMISSION_DENIED", "UNIMPLEMENTED"].includes(toCellError(error).code)) throw error;
  });
}
