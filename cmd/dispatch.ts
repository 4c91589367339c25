import { stderrStyle, stdoutStyle } from "./color.ts";
import { type CommandEntry, commandsOf, type Program } from "./commands.ts";
import { EXIT, exitCodeOf } from "./exit_code.ts";
import { postponeCompiling } from "./jit_policy.ts";
import { say } from "./stderr.ts";
import { printLines } from "./stdout.ts";

/** What the binary starts itself with; not for people, and in no help. */
const HIDDEN: Record<string, () => Promise<{ main(args: string[], program: Program): Promise<void> }>> = {
  __bridge: () => import("./hidden/bridge.ts"),
  __build: () => import("./hidden/build_apart.ts"),
  __complete: () => import("./hidden/complete.ts"),
  __confine: () => import("./hidden/confine.ts"),
  __expand: () => import("./hidden/expand_for_parent.ts"),
  __macros: () => import("./hidden/bundle_macros.ts"),
  __schema: () => import("./hidden/cache_schema.ts"),
  __serve: () => import("./hidden/serve_watched.ts"),
  __trial: () => import("./hidden/trial.ts"),
  __worker: () => import("./hidden/worker.ts"),
};

/** Those of them that go on when their own part is done. */
const LINGERING: ReadonlySet<string> = new Set(["__serve", "__worker"]);

/**
 * Runs the command that the first argument names, and ends the process with its exit code. Help and reports of errors are
 * loaded when they are shown: an instance of a service begins here, too, and keeps what it has loaded.
 */
export async function dispatch(program: Program, name: string | undefined, args: string[]): Promise<void> {
  const commands = commandsOf(program);
  try {
    const lingers = await run(program, commands, name, args);
    if (lingers) return;
  } catch (thrown) {
    const [{ asTransportUsage }, { reportError }] = await Promise.all([
      import("./transport_option.ts"),
      import("./report_error.ts"),
    ]);
    const error = asTransportUsage(thrown);
    reportError(error, commands.some((entry) => entry.name === name) ? name : undefined);
    process.exit(exitCodeOf(error));
  }
  process.exit();
}

/** True when the process goes on after the command's own part is done. */
async function run(
  program: Program,
  commands: readonly CommandEntry[],
  name: string | undefined,
  args: string[],
): Promise<boolean> {
  if (name === undefined) {
    const { helpText } = await import("./help.ts");
    say(helpText(program.version, stderrStyle()));
    await noteHome();
    process.exitCode = EXIT.usage;
    return false;
  }
  if (name === "help") return await help(program, commands, args);
  const hidden = Object.hasOwn(HIDDEN, name) ? HIDDEN[name] : undefined;
  if (hidden !== undefined) {
    await (await hidden()).main(args, program);
    return LINGERING.has(name);
  }
  const entry = await find(commands, name, args);
  if (entry.group !== "Development" && !args.includes("--help")) await noteHome();
  if (name === "call") postponeCompiling();
  if (isPlainCall(name, args)) {
    await (await import("./call_and_print.ts")).runPlain(args);
    return false;
  }
  const { command } = await entry.load();
  const { parse } = await import("./parse_command.ts");
  await parse(command(program), args);
  return entry.lingers === true;
}

/** A call without options needs no parser. Loading the parser would take a tenth of the command's time. */
function isPlainCall(name: string, args: readonly string[]): boolean {
  return name === "call" && args.length >= 2 && !args.some((word) => word.startsWith("-"));
}

/** With CELL_HOME it is clear which home is meant, and nothing is loaded. */
async function noteHome(): Promise<void> {
  if (!process.env["CELL_HOME"]) (await import("./home_note.ts")).noteDefaultHome();
}

async function help(program: Program, commands: readonly CommandEntry[], args: string[]): Promise<boolean> {
  const [topic, ...actions] = args;
  const { commandsText, ENVIRONMENT_TEXT, EXIT_CODES_TEXT, helpText, TOPICS } = await import("./help.ts");
  if (topic === undefined) await printLines([helpText(program.version, stdoutStyle())]);
  else if (topic === "commands") await printLines([commandsText(commands, stdoutStyle())]);
  else if (topic === "environment") await printLines([ENVIRONMENT_TEXT]);
  else if (topic === "exit-codes") await printLines([EXIT_CODES_TEXT]);
  else {
    const { name } = await find(commands, topic, actions, TOPICS);
    return await run(program, commands, name, [...actions, "--help"]);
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
