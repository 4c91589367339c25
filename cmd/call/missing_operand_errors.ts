import { UsageError } from "../../lib/base/mod.ts";
import { NUCLEUS, servedNames } from "../../lib/host/home/mod.ts";
import { connectService } from "../../lib/service/mod.ts";
import { withoutProxyMethods } from "../../lib/service/proxy_protocol/mod.ts";

/** The maximum number of names that an error lists. */
const LISTED_MAX = 12;

/** Returns the error for a missing service name. It lists the services that run on this node and on other nodes. */
export async function whichService(): Promise<UsageError> {
  const names = servedNames();
  const here = names.length === 0
    ? "Nothing is running here: start one with `cell run FILE`."
    : `Running are ${list(names)}.`;
  const elsewhere = names.includes(NUCLEUS)
    ? await (await import("../../lib/service/agent_client/mod.ts")).servicesElsewhere()
    : [];
  const others = elsewhere.filter((name) => !names.includes(name));
  return new UsageError(`which service? ${here}${others.length === 0 ? "" : ` On other nodes: ${list(others)}.`}`);
}

/** Returns the error for a missing method name. It lists the service's methods. */
export async function whichMethod(serviceName: string): Promise<UsageError> {
  await using service = await connectService(serviceName);
  const names = Object.keys(withoutProxyMethods(await service.schema()).methods);
  return new UsageError(`which method? ${serviceName} has ${list(names)}.`);
}

function list(names: readonly string[]): string {
  return names.slice(0, LISTED_MAX).join(", ") + (names.length > LISTED_MAX ? ", ..." : "");
}
