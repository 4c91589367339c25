/** `--stage` sets CELL_STAGE, so the option and the variable are one mechanism, and child processes stay in the stage. */
import { assertStageName, assertStagePattern } from "../../lib/base/mod.ts";
import { currentStage, STAGE_VARIABLE } from "../../lib/host/home/mod.ts";
import type { AnyCommand } from "../command/command.ts";
import { asUsage } from "./as_usage.ts";

/** The commands that accept `--stage`, which concern services, events or keys. Nodes and the cluster have no stages. */
const STAGED_COMMANDS: readonly string[] = [
  ...["deploy", "swap", "rollback", "scale", "stop", "restart", "move", "rm", "secret", "data", "db", "exec"],
  ...["run", "call", "forward", "bench", "route", "publish", "events", "runs", "kv", "lock", "gateway token"],
  ...["ps", "status", "top", "logs", "history", "discover", "describe", "check", "diff", "generate", "test", "wait"],
];

/**
 * Adds `--stage` to the command `name` and its subcommands if they support stages. Otherwise clears CELL_STAGE, so that
 * an agent cannot inherit it.
 */
export function withStageOption(name: string, command: AnyCommand): AnyCommand {
  if (STAGED_COMMANDS.includes(name)) return addStageOption(command, name === "secret");
  const action = command.commands.find((one) => STAGED_COMMANDS.includes(`${name} ${one.name()}`));
  if (action === undefined) {
    delete process.env[STAGE_VARIABLE];
    return command;
  }
  addStageOption(action);
  return command.hook("preAction", (_, running) => {
    if (running !== action) delete process.env[STAGE_VARIABLE];
  });
}

function addStageOption(command: AnyCommand, takesPattern = false): AnyCommand {
  const [help, parse] = takesPattern
    ? ["in this stage, or all like 'pr-*'; or $CELL_STAGE", enterStageOrPattern]
    : ["in this stage, or $CELL_STAGE", enterStage];
  for (const one of [command, ...command.commands]) {
    one.option("--stage <name>", help, parse);
  }
  // Hide the line for --help to make space for --stage, so that each help still fits a screen.
  command.addHelpOption(command.createOption("-h, --help").hideHelp());
  return command.hook("preAction", () => void currentStage());
}

function enterStage(name: string): string {
  asUsage(() => assertStageName(name));
  return process.env[STAGE_VARIABLE] = name;
}

/** A pattern is no stage to be in, so it is only the option's value. */
function enterStageOrPattern(name: string): string {
  if (!name.includes("*")) return enterStage(name);
  asUsage(() => assertStagePattern(name));
  delete process.env[STAGE_VARIABLE];
  return name;
}
