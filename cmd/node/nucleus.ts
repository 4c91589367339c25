import { Option } from "@commander-js/extra-typings";
import { totalmem } from "node:os";
import { setProcessTitle } from "../../lib/service/agent_client/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import { LogFile } from "../../lib/host/logs/mod.ts";
import { TreeWatcher } from "../../lib/host/sys/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { say } from "../terminal/stderr.ts";

/** The flag with which `cell up` starts the agent in the background. */
export const DETACHED = "--detached";
/** The flag with which `cell dev` makes the agent exit together with its parent. */
export const WITH_PARENT = "--with-parent";
/**
 * The environment variable that disables an agent's built-in roles. `cell worker` sets it to "off" and continues as
 * `cell nucleus`, because other programs, including older versions, recognize an agent by that command. The variable
 * survives a re-exec of the binary.
 */
const ROLES_VARIABLE = "CELL_AGENT_ROLES";

/** `cell nucleus` */
export function command({ version, roles }: Program): AnyCommand {
  return createCommand("nucleus", {
    description: "Run the agent in the foreground, for systemd, a container or debugging. " +
      "A home has one agent: a second agent names the first and exits.",
    examples: [
      ["cell nucleus", "until SIGTERM or Ctrl-C"],
      ["cell up", "the same in the background"],
      ["cell call nucleus status", "it is a service itself"],
    ],
    notes: "SIGTERM and Ctrl-C drain and stop the deployed services, then the agent; SIGHUP\n" +
      "executes the binary anew and keeps them. After a crash they go on, and the next\n" +
      "agent takes them over.",
  })
    .addOption(new Option(DETACHED, "write into the log only").hideHelp())
    .addOption(new Option(WITH_PARENT, "end with standard input, and leave no process").hideHelp())
    .action((options) => runAgent(selfCommand(...process.argv.slice(2)), { version, roles }, options));
}

/** `cell worker` */
export function workerCommand(program: Program): AnyCommand {
  return createCommand("worker", {
    description: "Run an agent in the foreground that runs users' services and plays no other role. A role " +
      "that is deployed on this node stays deployed and off.",
    examples: [
      ["cell worker", "until SIGTERM or Ctrl-C"],
      ["cell nucleus", "an agent that plays the deployed roles, too"],
    ],
  })
    .action(() => {
      process.env[ROLES_VARIABLE] = "off";
      return runAgent(selfCommand(NUCLEUS), program, {});
    });
}

/** Runs the agent. `command` is the command line to re-execute after the binary has been replaced. */
async function runAgent(
  command: string[],
  { version, roles }: Program,
  { detached = false, withParent = false }: { detached?: boolean; withParent?: boolean },
): Promise<void> {
  setProcessTitle(command);
  const { runNodeAgent } = await import("../../lib/agent/mod.ts");
  // In the background, standard output and error are this file, too.
  const file = new LogFile(NUCLEUS, { takesOutput: detached });
  if (withParent) {
    new TreeWatcher().addTree();
    void Bun.stdin.bytes().then(() => process.kill(process.pid, "SIGTERM"));
  }
  await runNodeAgent({
    version,
    roles: process.env[ROLES_VARIABLE] === "off" ? undefined : roles,
    // A container may have less memory than its machine. `constrainedMemory` returns 0 if there is no limit.
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
    log: (line) => {
      // Check the log file before each line, because it may have been removed or renamed since the last one.
      file.checkSize();
      file.line("system", line);
      if (!detached) say(line);
    },
    workerCommand: selfCommand("__worker"),
    confineCommand: selfCommand("__confine"),
    aliveCommand: selfCommand("registry", "alive", "--if-due"),
    imageCommand: selfCommand("__image"),
    backupCommand: selfCommand("__backup"),
    expireCommand: selfCommand("__expire"),
    hostCommand: selfCommand("__host"),
    bridgeCommand: selfCommand("__bridge"),
    isDetached: detached,
    command,
    versionCommand: selfCommand("--version"),
  });
}
