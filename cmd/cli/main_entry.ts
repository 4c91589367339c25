import type { Program } from "../command/command.ts";
import { AGENT_BINARY, COMMAND_BINARY } from "../remote/setup_layout.ts";

/**
 * Picks the command from the arguments and loads only that one: `cell --version` starts as fast as a program that does
 * nothing, and a running service carries no code of the other commands.
 */
export async function runProgram(program: Program): Promise<void> {
  let [first, ...rest] = process.argv.slice(2);
  try {
    if (process.execPath === COMMAND_BINARY && !first?.startsWith("__") && await Bun.file(AGENT_BINARY).exists()) {
      const { routeToSystemNode } = await import("./system_node.ts");
      if (await routeToSystemNode(program, process.argv.slice(2)) === undefined) process.exit();
    }
    if (mayBeRemote(process.argv.slice(2))) {
      const words = await (await import("./remote_routing.ts")).routeCommand(program, process.argv.slice(2));
      [first, ...rest] = words ?? process.exit();
    }
    if (first === "--version" || first === "-V" || first === "-v") {
      if (rest.includes("--json")) {
        return await (await import("../version/version_json.ts")).printVersionJson(program.version);
      }
      const line = `cell ${program.version}\n`;
      // If the write fails, retry with `print`, which distinguishes a full disk from a closed pipe. Its module is
      // loaded only then.
      await Bun.write(Bun.stdout, line).catch(async () => (await import("../terminal/stdout.ts")).print(line));
    } else if (first === "--help" || first === "-h" || (first === "help" && rest.length === 0)) {
      const [{ helpText }, { stdoutStyle }, { printLines }] = await Promise.all([
        import("./help.ts"),
        import("../terminal/color.ts"),
        import("../terminal/stdout.ts"),
      ]);
      await printLines([helpText(stdoutStyle())]);
    } else {
      const { dispatch } = await import("./dispatch.ts");
      await dispatch(program, first, rest);
    }
  } catch (thrown) {
    (await import("./exit_with_error.ts")).exitWithError(thrown, program, first);
  }
}

/**
 * Whether the command may be meant for another machine. A hidden command never is, since its arguments are not the
 * user's options.
 */
function mayBeRemote(words: readonly string[]): boolean {
  if (words[0]?.startsWith("__")) return false;
  return process.env["CELL_REMOTE"] !== undefined || words.some((word) => word.startsWith("--remote"));
}
