/** The commands that messages advise for an application. Each names the same stage and cluster as this command. */
import { shellText } from "../../../lib/base/mod.ts";
import { enterApp, shownPath } from "../../../lib/deploy/app/mod.ts";
import { isServiceName } from "../../../lib/host/home/mod.ts";
import { dataSettings } from "../../../lib/package/mod.ts";
import { remoteSession } from "../../remote/current_session.ts";

/** The command that rolls back the application at `path`. */
export function rollbackCommand(path: string, stage: string | undefined): string {
  // Prefix a bare folder name with `./`, or else `cell rollback` would read it as a service name.
  return commandLine(["rollback", isServiceName(path) ? `./${path}` : path], stage);
}

/** Says how to restore the application at `path` before it starts. Undefined if no service has a backup. */
export function restoreAdvice(path: string): string | undefined {
  const { services, stage } = enterApp(path);
  const steps = services.filter(({ config }) => dataSettings(config)?.backup !== undefined).flatMap((
    { folder, service },
  ) => [
    ["deploy", shownPath(folder), "--instances", "0"],
    ["data", "restore", service],
  ]);
  if (steps.length === 0) return undefined;
  const lines = [...steps, ["deploy", path]].map((words) => commandLine(words, stage?.name));
  return ["If the application's data is lost, restore the backup:", ...lines].join("\n  ");
}

function commandLine(words: readonly string[], stage: string | undefined): string {
  const options = Object.entries({ stage, remote: remoteSession()?.hostOption })
    .flatMap(([name, value]) => value === undefined ? [] : [`--${name}`, value]);
  return ["cell", ...words, ...options].map((word) => shellText(word)).join(" ");
}
