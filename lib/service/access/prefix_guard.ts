import { type CellError, notStartedError, plainName, prefixedName, stageSuffix } from "../../base/mod.ts";
import { hasPrefixes, recordedPrefix } from "../../host/home/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { originOf } from "./local_caller_identity.ts";

/**
 * The error for a local caller that means a service of its own application, but has not added the prefix. Such a client
 * is too old or has lost its environment, and would reach the service of another application.
 */
export function prefixRefusal(service: string, peer: Peer | undefined): CellError | undefined {
  const app = peer?.kind === "process" && hasPrefixes() ? recordedPrefix(originOf(peer)?.service()) : undefined;
  const name = plainName(service, stageSuffix(service));
  if (!app?.prefixed.includes(name)) return undefined;
  return notStartedError(
    "PERMISSION_DENIED",
    `calling ${service}: the caller belongs to the application ${app.name}, whose ${name} is ` +
      `${prefixedName(name, app)}. Generate its client again, and pass $CELL_APP and $CELL_APP_SERVICES on to it.`,
  );
}
