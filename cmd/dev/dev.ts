/**
 * `cell dev` runs a private agent whose home is in the project, and deploys a service to it whenever one of its files changes.
 * So events, schedules, the store, sandboxes and `before_release` are the real ones. The compiler stays loaded in this process,
 * and a release has no trial: that makes a save fast.
 *
 * Turned down: one `cell run --watch` for each service. It packs nothing and has no sandbox, so a service could work here and
 * fail when it is deployed.
 */
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { parseServiceName } from "../options/service_name.ts";

/** `cell dev` */
export function command({ roles }: Program): AnyCommand {
  return createCommand("dev", {
    description: "Run all services of an application on this machine, and restart each when its files change.",
    examples: [
      ["cell dev", "one log; prints the URLs"],
      ["cell dev --inspect orders", "prints the debugger's address"],
      ["cell call orders list", "from a second terminal; also ps and logs"],
    ],
    notes: "It reads .env, keeps its state in .cell/dev, and touches no cluster. It listens\n" +
      "on loopback at $PORT or 4000, or at the next free port.",
  })
    .argument("[folder]", "an application, a folder of services, or one service", ".")
    .option("--inspect <service>", "let a debugger attach to this service", parseServiceName)
    .action(async (folder, { inspect }) => (await import("./dev_session.ts")).runDev(folder, inspect, roles));
}
