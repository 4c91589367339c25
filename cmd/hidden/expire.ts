import { CellError, OutcomeError } from "../../lib/base/mod.ts";
import { removeStage } from "../../lib/deploy/app/mod.ts";
import { STAGE_VARIABLE } from "../../lib/host/home/mod.ts";
import { connectToAgent, serviceOwners } from "../../lib/service/agent_client/mod.ts";
import type { Program } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { openStore } from "../store/kv/open_store.ts";
import { say } from "../terminal/stderr.ts";

/** `cell __expire APP/STAGE`: removes an expired stage with its data. The agent starts it. */
export async function main([stagedApp = ""]: string[], program: Program): Promise<void> {
  const [name = "", stage = ""] = stagedApp.split("/");
  process.env[STAGE_VARIABLE] = stage;
  await using agent = await connectToAgent();
  async function assertExpired(): Promise<void> {
    const expiresAt = (await agent.stageTerms(stage)).find(({ app }) => app === stagedApp)?.expiresAt;
    if (!expiresAt || expiresAt > new Date()) throw new CellError("ABORTED", "it is removed already, or was renewed");
  }
  await assertExpired();
  const ofProduction = (await serviceOwners(agent)).filter(({ app }) => app === name).map(({ service }) => service);
  const { isComplete } = await removeStage(printingContext(agent), stage, {
    asked: { name, services: [name, ...ofProduction] },
    deleteData: true,
    // This process has the rights of an admin, but a key for one application may have set the end.
    keepsShared: true,
    // A deploy may have renewed the stage while this process has waited for the application's lock.
    approve: assertExpired,
    openStore: () => openStore(program),
  });
  if (!isComplete) throw new OutcomeError("the stage is removed in part. This node will try again", EXIT.failed);
  say("the stage is removed with its data");
}
