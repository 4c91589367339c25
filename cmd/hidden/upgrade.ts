import { copyFileSync, rmSync, statSync } from "node:fs";
import {
  agentBinary,
  agentPid,
  assertSpace,
  beginAttempt,
  type Build,
  checkBuild,
  explainedIfFull,
  failingBefore,
  isReplaceable,
  keepPrevious,
  lockUpgrade,
  putBack,
  stagedPath,
  switchOver,
  upgradeNode,
} from "../../lib/agent/upgrade/mod.ts";
import { CellError, toCellError } from "../../lib/base/mod.ts";
import { sha256OfFile } from "../../lib/host/sys/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { sourceCommitTimeMs } from "../version/source_commit.ts" with { type: "macro" };
import type { Program } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { COMMAND_BINARY } from "../remote/setup_layout.ts";
import { enterAgentHome } from "../ssh_server/agent_home.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import type { SshOutcome } from "../upgrade/over_ssh.ts";
import { upgradeNotes } from "../upgrade/upgrade_notes.ts";

/**
 * `cell __upgrade STEP`: runs one step of a node's upgrade. The agent invokes "build", and "guard", which restarts the agent
 * with the new binary and restores the previous one on failure. The shell script of `over_ssh.ts` invokes the others.
 */
export async function main(args: string[], { version }: Program): Promise<void> {
  const [step, file = "", allowsDowngrade] = args;
  try {
    if (step === "build") return await printJson({ version, committedAtMs: sourceCommitTimeMs() } satisfies Build);
    if (step === "guard") return await upgradeNode(file);
    enterAgentHome(["__upgrade", ...args]);
    if (step === "pid") return await printLines([`${agentPid()}`]);
    if (step === "notes") {
      return await printLines(upgradeNotes({ path: agentBinary()?.path, failingBefore: failingBefore() }));
    }
    using _lock = lockUpgrade();
    if (step === "install") await printLines([await install(file, allowsDowngrade === "true")]);
    else if (step === "switch") await switchOver();
    else if (step === "back") await putBack(COMMAND_BINARY, say);
    else throw new CellError("INVALID_ARGUMENT", `an upgrade has no step "${step}"`);
  } catch (error) {
    // Print the error on one line, because only the last line of an ssh script's stderr reaches the user.
    say(toCellError(error).message.replaceAll("\n", ". "));
    process.exitCode = EXIT.failed;
  }
}

async function install(file: string, allowsDowngrade: boolean): Promise<SshOutcome> {
  await (await connectToAgent()).close();
  // Fall back to the installed path. The kernel hides `/proc/PID/exe` of an agent to which its systemd unit grants a
  // capability.
  const { path, running } = agentBinary() ?? { path: COMMAND_BINARY, running: undefined };
  if (running !== undefined && await sha256OfFile(running) === await sha256OfFile(file)) return "current";
  await checkBuild(file, running ?? path, allowsDowngrade);
  const sizeBytes = statSync(file).size;
  if (isReplaceable(path)) {
    assertSpace(path, running ?? path, sizeBytes);
    try {
      copyFileSync(file, stagedPath(path));
      keepPrevious(path, running ?? path);
    } catch (error) {
      rmSync(stagedPath(path), { force: true });
      throw explainedIfFull(error, path, running ?? path, sizeBytes);
    }
    await upgradeNode(path);
    return "upgraded";
  }
  if (path !== COMMAND_BINARY) {
    throw new CellError(
      "PERMISSION_DENIED",
      `the agent's user may not replace ${path}: see \`cell help guide upgrading\``,
    );
  }
  await beginAttempt();
  return "needs-root";
}
