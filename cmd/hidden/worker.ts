import { runWorker } from "../../lib/worker/mod.ts";
import type { Package } from "../../lib/package/mod.ts";
import { DEV_VARIABLE } from "../../lib/service/agent_api/mod.ts";
import type { Program } from "../command/command.ts";
import { selfCommand } from "../process/self_exec_argv.ts";

/**
 * `cell __worker SERVICE NUMBER RELEASE PACKAGE`: runs one instance of a deployed service. The agent starts it. With
 * `--task` it runs one command, and with `--script` it runs a file that such a task has started.
 */
export async function main(args: string[], { roles }: Program): Promise<void> {
  const [sdk, { url }] = await Promise.all([import("../../sdk/mod.ts"), import("../run/service_thread_preload.ts")]);
  const runtime = { sdk, threadPreload: url, interceptCommand: selfCommand("__intercept") };
  const dev = process.env[DEV_VARIABLE];
  const prepare = !dev?.startsWith("{")
    ? undefined
    : async (opened: Package) => (await import("../dev/dev_worker.ts")).prepareDevWorker(opened, JSON.parse(dev));
  if (args[0] !== "--task" && args[0] !== "--script") return await runWorker({ ...runtime, args, roles, prepare });
  const { runScript, runTask } = await import("../../lib/agent/tasks/mod.ts");
  if (args[0] === "--script") return await runScript(args.slice(1), runtime);
  process.exit(await runTask(runtime, selfCommand("__worker", "--script")));
}
