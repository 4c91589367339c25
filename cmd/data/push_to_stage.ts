import { nameList } from "../../lib/base/mod.ts";
import { adoptCopy, startServices, stopServices } from "../../lib/deploy/stage_data/mod.ts";
import { DATABASES } from "../../lib/package/databases/mod.ts";
import type { ReplacedData } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, unlessOlder } from "../../lib/service/agent_client/mod.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { warn } from "../terminal/warn.ts";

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
  const context = printingContext(owner);
  const running = (await owner.kept(service))?.isStopped ? [] : [service];
  await stopServices(context, running);
  const outcomes = await Array.fromAsync(push()).catch(async (error: unknown) => {
    await startServices(context, [running]);
    throw error;
  });
  // After a failure here the database stays stopped, because it might connect to production's peers.
  await adoptCopy(context, service, database);
  await startServices(context, [running]);
  yield* outcomes;
}
