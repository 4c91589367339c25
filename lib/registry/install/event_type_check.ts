import { CellError } from "../../base/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { NO_EVENTS } from "../../schema/mod.ts";
import type { InstallRequest } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { incompatibilitiesOfReleases, type Party, readParties } from "../../service/mod.ts";

/**
 * Throws FAILED_PRECONDITION if a new release and another service have incompatible types for an event. With `isForced`
 * it only warns.
 */
export async function checkEventTypes(
  agent: AgentClient,
  requests: readonly InstallRequest[],
  { isForced, warn }: { readonly isForced?: boolean | undefined; warn(line: string): void },
): Promise<void> {
  const incoming = requests.map((one): Party => ({
    service: one.name,
    ...packageManifest(one.package).events ?? NO_EVENTS,
  }));
  const hasEvents = incoming.some(({ handles, publishes }) => Object.keys({ ...handles, ...publishes }).length > 0);
  const breaks = hasEvents ? incompatibilitiesOfReleases(incoming, readParties(await agent.eventParties())) : [];
  if (breaks.length === 0 || isForced) return breaks.forEach((line) => warn(line));
  throw new CellError(
    "FAILED_PRECONDITION",
    `installing: the types of events do not fit:\n  ${breaks.join("\n  ")}\n` +
      "Nothing was installed. cell registry install --force installs it anyway",
  );
}
