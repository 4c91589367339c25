import { isServiceName } from "../../../lib/host/home/mod.ts";
import { shellText } from "../../../lib/schema/json/mod.ts";
import { remoteSession } from "../../remote/current_session.ts";

/** The command that rolls back the application at `path`, in the same stage and cluster as this command. */
export function rollbackCommand(path: string, stage: string | undefined): string {
  const options = Object.entries({ stage, remote: remoteSession()?.hostOption })
    .flatMap(([name, value]) => value === undefined ? [] : [`--${name}`, value]);
  // Prefix a bare folder name with `./`, or else `cell rollback` would read it as a service name.
  return ["cell", "rollback", isServiceName(path) ? `./${path}` : path, ...options].map((word) => shellText(word)).join(
    " ",
  );
}
