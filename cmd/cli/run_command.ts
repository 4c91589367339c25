import type { Program } from "../command/command.ts";
import { EXIT } from "../command/exit_code.ts";
import { withOwnerNote } from "../options/owner_hook.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import { type CommandEntry, commandsOf } from "./commands.ts";
import { chooseHome } from "./choose_home.ts";
import { say } from "../terminal/stderr.ts";
import { printLines } from "../terminal/stdout.ts";
import { withStageOption } from "../options/stage_option.ts";
import { enterDevHome } from "../options/dev_home.ts";

/** Runs a command from the command table, or shows help. Returns true if the process must keep running afterwards. */
export async function runCommand(program: Program, name: string | undefined, args: string[]): Promise<boolean> {
  if (name === undefined) {
    const { helpText } = await import("./help.ts");
    say(helpText(stderrStyle()));
    await chooseHome(name, args);
    process.exitCode = EXIT.usage;
    return false;
  }
  const commands = commandsOf(program);
  if (name === "help") return await help(program, commands, args);
  const entry = await find(commands, name, args);
  if (entry.group !== "Development" && name !== "setup" && !args.includes("--help")) await chooseHome(name, args);
  else await enterDevHome(name, args);
  const { command } = await entry.load();
  const { parse } = await import("./parse_command.ts");
  await parse(withOwnerNote(name, withStageOption(name, command(program))), args);
  return entry.keepsRunning === true;
}

async function help(program: Program, commands: readonly CommandEntry[], args: string[]): Promise<boolean> {
  const [topic, ...actions] = args;
  const { commandsText, ENVIRONMENT_TEXT, EXIT_CODES_TEXT, helpText, TOPICS } = await import("./help.ts");
  if (topic === undefined) await printLines([helpText(stdoutStyle())]);
  else if (topic === "commands") await printLines([commandsText(commands, stdoutStyle())]);
  else if (topic === "environment") await printLines([ENVIRONMENT_TEXT]);
  else if (topic === "exit-codes") await printLines([EXIT_CODES_TEXT]);
  else if (topic === "guide") await (await import("../guide/guide.ts")).showGuide(actions);
  else {
    if (!commands.some(({ name }) => name === topic)) (await import("../guide/guide.ts")).assertNoGuideTopic(topic);
    const { name } = await find(commands, topic, actions, TOPICS);
    return await runCommand(program, name, [...actions, "--help"]);
  }
  return false;
}

async function find(
  commands: readonly CommandEntry[],
  name: string,
  args: readonly string[],
  topics: readonly string[] = [],
): Promise<CommandEntry> {
  const entry = commands.find((candidate) => candidate.name === name);
  if (entry !== undefined) return entry;
  const { unknownCommand } = await import("./unknown_command.ts");
  throw unknownCommand(name, args, commands, topics);
}
