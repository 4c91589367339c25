import type { Program } from "../command/command.ts";
import { hideDebuggerFromChildren } from "../process/debugger_variables.ts";
import { postponeCompiling } from "../process/jit_policy.ts";
import { chooseHome } from "./choose_home.ts";

/** The internal commands with which the binary starts itself. No help lists them. */
const HIDDEN: Record<string, () => Promise<{ main(args: string[], program: Program): Promise<void> }>> = {
  __backup: () => import("../hidden/backup.ts"),
  __bridge: () => import("../hidden/bridge.ts"),
  __build: () => import("../hidden/build.ts"),
  __complete: () => import("./completions/complete.ts"),
  __confine: () => import("../hidden/confine.ts"),
  __container: () => import("../hidden/container.ts"),
  __service: () => import("../hidden/service.ts"),
  __expand: () => import("../hidden/expand.ts"),
  __expire: () => import("../hidden/expire.ts"),
  __host: () => import("../hidden/open_host.ts"),
  __image: () => import("../hidden/image.ts"),
  __intercept: () => import("../hidden/intercept.ts"),
  __lock_watchdog: () => import("../hidden/lock_watchdog.ts"),
  __macros: () => import("../hidden/macros.ts"),
  __restore: () => import("../hidden/restore.ts"),
  __schema: () => import("../hidden/schema.ts"),
  __serve: () => import("../hidden/serve.ts"),
  __trial: () => import("../hidden/trial.ts"),
  __upgrade: () => import("../hidden/upgrade.ts"),
  __worker: () => import("../hidden/worker.ts"),
  "ssh-keys": () => import("../ssh_server/authorized_keys.ts"),
  "ssh-server": () => import("../ssh_server/serve.ts"),
};

/** The hidden commands whose process keeps running after their `main` returns. */
const LONG_RUNNING: ReadonlySet<string> = new Set(["__serve", "__worker"]);

/**
 * Runs the command that the first argument names, and exits with its exit code. The command list, the parser and the
 * error reporting load lazily, because services start here too and would keep them in memory.
 */
export async function dispatch(program: Program, name: string | undefined, args: string[]): Promise<void> {
  hideDebuggerFromChildren();
  try {
    const keepsRunning = await run(program, name, args);
    if (keepsRunning) return;
  } catch (thrown) {
    (await import("./exit_with_error.ts")).exitWithError(thrown, program, name);
  }
  process.exit();
}

/** Runs a command. Returns true if the process must keep running afterwards. */
async function run(program: Program, name: string | undefined, args: string[]): Promise<boolean> {
  if (name !== undefined && Object.hasOwn(HIDDEN, name)) {
    await (await HIDDEN[name]!()).main(args, program);
    return LONG_RUNNING.has(name);
  }
  // Refuse arguments that are not valid UTF-8. `cell run` is exempt, so that a script gets its arguments as under any
  // other runtime.
  if (name !== "run" && args.some((word) => word.includes("\uFFFD"))) {
    (await import("../process/non_utf8_arguments.ts")).refuseNonUtf8Arguments(args.length + 1);
  }
  if (name === "call") postponeCompiling();
  // Run `cell call` and `cell run` without the argument parser if they have no options. Loading the parser takes a
  // tenth of the time of `cell call`, and a tenth of a service's memory.
  const isPlain = !args.some((word) => word.startsWith("-"));
  if (isPlain && name === "call" && args.length >= 2) {
    await chooseHome(name, args);
    await (await import("../call/call_and_print.ts")).runPlain(args);
    return false;
  }
  const [file, ...scriptArgs] = args;
  if (isPlain && name === "run" && file !== undefined) {
    await chooseHome(name, args);
    if (scriptArgs.length > 0) (await import("../run/further_services.ts")).warnOfFurtherServices(file, scriptArgs);
    await (await import("../run/serve_file.ts")).serveFile(file, { args: scriptArgs });
    return true;
  }
  return await (await import("./run_command.ts")).runCommand(program, name, args);
}
