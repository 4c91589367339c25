import { nameList } from "../../lib/base/mod.ts";
import { adoptCopy } from "../../lib/deploy/stage_data/mod.ts";
import { DATABASES } from "../../lib/package/databases/mod.ts";
import type { ReplacedData } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, unlessOlder } from "../../lib/service/agent_client/mod.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { warn } from "../terminal/warn.ts";
import { replaceStopped } from "./keep_login.ts";

/** Runs a push into a stage, whose generated secrets differ from those that the data was written with. */
export async function* pushToStage(
  owner: AgentClient,
  service: string,
  push: () => AsyncIterable<ReplacedData>,
): AsyncGenerator<ReplacedData, void, void> {
  const login = await unlessOlder(owner.dataLogin(service));
  const database = DATABASES.find(({ name }) => name === login?.database);
  if (database === undefined && login?.generatedSecrets.length) {
    warn([
      `the stage has its own value of the secret ${nameList(login.generatedSecrets)}. If the files keep another, ` +
      `change it there with cell exec: Cell does that only for ${nameList(DATABASES.map(({ title }) => title))}`,
    ]);
  }
  if (database?.resetPassword === undefined) return yield* push();
  yield* replaceStopped(owner, service, push, () => adoptCopy(printingContext(owner), service, database));
}
