import { CellError, counted, MINUTE, SECOND } from "../../lib/base/mod.ts";
import { olderNodesText } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { checkedHost } from "../remote/remote_option.ts";
import { runInSession } from "../remote/run_in_session.ts";
import { shareConnection, THIS_MACHINE } from "../remote/ssh.ts";
import type { Binary } from "../setup/find_binary.ts";
import { obtainBinary } from "../setup/obtain_binary.ts";
import { confirm } from "../terminal/confirm.ts";
import { onOneLine } from "../terminal/escape_controls.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { untilAdopted } from "./adoption.ts";
import { changedDefaults } from "./changed_defaults.ts";
import { type Target, upgradeOverSsh } from "./over_ssh.ts";
import { STATUS_MS_MAX } from "./through_agent.ts";
import { type NodeResult, upgradeCluster } from "./upgrade_cluster.ts";

/** `cell upgrade` */
export function command(program: Program): AnyCommand {
  return createCommand("upgrade", {
    description: "Bring every node of the cluster to this version of Cell, one after the other. " +
      "It first names the changes that concern the cluster. The first node that is not healthy afterwards is put back, and the run stops.",
    examples: [
      ["cell upgrade --remote root@vps", "to the version of this cell"],
      ["cell upgrade --from dist/release", "to the version of a release"],
      ["cell upgrade --ssh pi@attic", "with a node whose binary is root's"],
    ],
    notes: "Run it again for nodes that were not reachable. See `cell help guide upgrading`.",
  })
    .option("--from <path>", "a binary, an archive, or the folder of make release")
    .option("--remote <host>", "upgrade the cluster of this ssh host")
    .option("--ssh <hosts...>", "first upgrade these nodes over ssh")
    .option("--allow-downgrade", "also replace a newer build")
    .option("--yes", "do not ask after naming the changes")
    .option("--json", "print one array")
    .action(async ({ from, remote, ssh = [], allowDowngrade = false, yes, json }) => {
      const target = targetOf(from, allowDowngrade);
      const sshHosts = ssh.map((host) => checkedHost(host, "--ssh"));
      if (remote !== undefined) await connect(checkedHost(remote, "--remote"));
      await assertNoOlderNodes();
      await confirmChanges(yes);
      for (const host of sshHosts) await upgradeOverSsh(host, target);
      const results = await upgradeCluster(program, remote ?? THIS_MACHINE, target);
      if (json) await printJson(results);
      else await printLines(results.map(lineOf));
      const skipped = results.filter(({ result }) => result === "skipped").length;
      // A skipped node of 0.4.0 holds the adoption back, so a long wait would be in vain.
      const failures = await untilAdopted(skipped > 0 ? 5 * SECOND : MINUTE);
      if (skipped > 0) failures.push(`${counted(skipped, "node")} skipped: run cell upgrade again to finish`);
      for (const line of failures) say(onOneLine(line));
      if (failures.length > 0) process.exitCode = EXIT.failed;
    });
}

/**
 * Formats a node's upgrade result on one line. The reason may come from another node, so its newlines are escaped to
 * keep it from forging further results.
 */
function lineOf({ node, result, reason }: NodeResult): string {
  return onOneLine(`${node}: ${result}${reason ? `: ${reason}` : ""}`);
}

function targetOf(from: string | undefined, allowsDowngrade: boolean): Target {
  const binaries = new Map<string, Promise<Binary>>();
  const binaryFor = (platform: string) => binaries.getOrInsertComputed(platform, () => obtainBinary(platform, from));
  return { binaryFor, allowsDowngrade };
}

/** Throws FAILED_PRECONDITION if a member is too old to work with an upgraded node. */
async function assertNoOlderNodes(): Promise<void> {
  await using agent = await connectToAgent({ timeoutMs: STATUS_MS_MAX });
  const older = olderNodesText(await agent.members());
  if (older !== undefined) throw new CellError("FAILED_PRECONDITION", `upgrading: ${older}. Nothing was changed`);
}

/** Names the changes that concern the cluster. At a terminal it then asks, so that the user can take their steps first. */
async function confirmChanges(isConfirmed: true | undefined): Promise<void> {
  const changes = await changedDefaults();
  if (changes.length === 0) return;
  say("These changes concern this cluster:");
  for (const change of changes) say(onOneLine(`- ${change}`));
  await confirm("cell help guide changelog has all changes, each with its step.", isConfirmed || !process.stdin.isTTY);
}

async function connect(host: string): Promise<void> {
  await shareConnection(host);
  await runInSession(host, "client", ["upgrade"]);
}
