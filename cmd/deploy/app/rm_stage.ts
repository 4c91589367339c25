import { counted, nameList } from "../../../lib/base/mod.ts";
import { askedApp, removeStage } from "../../../lib/deploy/app/mod.ts";
import { connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import type { Program } from "../../command/command.ts";
import { printingContext } from "../../deploy_output/print_event.ts";
import { openStore } from "../../store/kv/open_store.ts";
import { say } from "../../terminal/stderr.ts";
import { confirmKeyRemoval, retainOrConfirm } from "../confirm_key_removal.ts";

/** `cell rm --stage`. Returns the names of the removed services. */
export async function rmStage(
  program: Program,
  stage: string,
  { app, deleteData, yes }: { app: string | undefined; deleteData: boolean | undefined; yes: boolean | undefined },
): Promise<readonly string[]> {
  let names: readonly string[] = [];
  const asked = askedApp(app);
  await using agent = await connectToAgent();
  const removal = await removeStage(printingContext(agent), stage, {
    asked,
    deleteData,
    async approve(services) {
      names = services;
      for (const service of services) await confirmKeyRemoval(agent, service, yes);
      // Even with --delete-data, a node that is down keeps its files.
      await retainOrConfirm(agent, services, yes || deleteData);
    },
    openStore: () => openStore(program),
  });
  const { services, events, keys, secrets, folders, others, isComplete } = removal;
  const deleted = deleteData ? folders : 0;
  const removed = [
    counted(services, "service"),
    counted(events, "event"),
    ...keys === undefined ? [] : [counted(keys, "key")],
    ...secrets > 0 ? [counted(secrets, "waiting secret")] : [],
    ...deleted > 0 ? [counted(deleted, "data folder")] : [],
  ];
  const subject = `stage ${stage}${asked === undefined ? "" : ` of ${asked.name}`}`;
  const isAbsent = isComplete && services + events + secrets + (keys ?? 0) + deleted === 0;
  const state = isComplete ? "removed" : "removed in part";
  say(isAbsent ? `there is no ${subject}: nothing to remove` : `the ${subject} is ${state}: ${removed.join(", ")}`);
  if (others.length > 0) say(`the keys, delayed events and waiting secrets of ${stage} stay, for ${nameList(others)}`);
  if (folders > deleted) say(`its files stay in ${counted(folders, "data folder")}. --delete-data deletes them`);
  return names;
}
