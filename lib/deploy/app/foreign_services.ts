import { type AppNames, CellError } from "../../base/mod.ts";
import { ownerText, type ServiceOwner, withoutStage } from "../../service/agent_client/mod.ts";

/** Throws ALREADY_EXISTS if another application than `app` is among `owners`. The message begins with `action`. */
export function assertOwn(app: AppNames, owners: readonly ServiceOwner[], action: string): void {
  const taken = owners.filter((owner) => withoutStage(owner.app) !== app.name);
  const [first] = taken;
  if (first === undefined) return;
  const owner = withoutStage(first.app);
  throw new CellError(
    "ALREADY_EXISTS",
    `${action}: ${taken.map(ownerText).join("; ")}. ${ownNameAdvice(app, first.service)}\n` +
      `Only if this folder is that application, renamed or in another checkout, write: [app] name = "${owner}"`,
  );
}

/** Says how an application can avoid the name of a service that is not its own. */
export function ownNameAdvice(app: AppNames, service: string): string {
  return app.prefixed.length > 0
    ? "Give yours another [cell] name, and use that name in the cell: imports and uses of its callers"
    : `To give the services of ${app.name} names of their own, such as ${app.name}-${service}, ` +
      "write into the application's cell.toml: [app] prefix = true";
}
