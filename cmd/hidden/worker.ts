import { runWorker } from "../../lib/agent/worker/mod.ts";
import type { Program } from "../cli/command.ts";

/** `cell __worker SERVICE NUMBER RELEASE PACKAGE`: one instance of a deployed service, as the agent starts it. */
export async function main(args: string[], { roles }: Program): Promise<void> {
  const [sdk, { url }] = await Promise.all([import("../../sdk/mod.ts"), import("../run/service_thread_preload.ts")]);
  await runWorker({ args, sdk, threadPreload: url, roles });
}
