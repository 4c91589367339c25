import { counted, SECOND } from "../../../lib/base/mod.ts";
import { restoreSnapshot, STORE } from "../../../lib/store/client/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../../command/command.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import { printJson } from "../../terminal/stdout.ts";

/** `cell consensus recover` */
export function recoverCommand(program: Program): AnyCommand {
  return createSubcommand("recover", "rebuild the store after losing a majority", {
    description: "Make a new store of the most advanced member that is left, when a majority will not come back. " +
      "Writes that only the lost members had are lost.",
    examples: [
      ["cell consensus recover", "on any node; refuses while there is a majority"],
      ["cell consensus recover store.snapshot", "with the keys of a snapshot instead"],
    ],
    notes: "Nodes without a member take the places of the lost ones. A lost member that\n" +
      "comes back puts its files aside and joins the new store. Fences go on growing.",
  })
    .argument("[file]", "a snapshot, if no member has a whole copy")
    .option("--json", "print { revision, members, warnings }, or null if nothing was lost")
    .action(async (file, { json }) => {
      if (file === undefined) return await recover(program, undefined, json);
      await restoreSnapshot(file, (snapshot) => recover(program, { file, snapshot }, json));
    });
}

async function recover(
  program: Program,
  source: { file: string; snapshot: AsyncIterable<Uint8Array> } | undefined,
  isJson: boolean | undefined,
): Promise<void> {
  const { recoverStore } = await import("../../../lib/store/mod.ts");
  const { assertAllAnswer, assertNoneStopped, describeLoss, startReplacements, warnOfSilentNodes } = await import(
    "./recovery_nodes.ts"
  );
  let wanted = 0;
  const recovered = await recoverStore(STORE, {
    snapshot: source?.snapshot,
    async onWait(waitMs) {
      await assertNoneStopped();
      await warnOfSilentNodes(source !== undefined);
      say(`waiting ${waitMs / SECOND} s for a majority, and for the leases to end. Ctrl-C changes nothing`);
    },
    async startFirst() {
      await assertAllAnswer({ answering: [] });
      return await startReplacements(program, 1) > 0;
    },
    async prepare(store) {
      await assertAllAnswer(store);
      wanted = store.members.length;
      warn([await describeLoss(store, source?.file)]);
      return await startReplacements(program, wanted - store.answering.length);
    },
  });
  if (isJson) await printJson(recovered ?? null);
  if (recovered === undefined) return say("the store was recovered already, and has a majority: nothing was changed");
  const { revision, members, warnings } = recovered;
  say(`the store is recovered with ${counted(members, "member")}, and goes on from revision ${revision}`);
  const tooFew = `it had ${wanted} members. On each node that you add: cell deploy consensus`;
  warn(members < wanted ? [tooFew, ...warnings] : warnings);
}
