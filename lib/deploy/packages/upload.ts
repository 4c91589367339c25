import { CellError } from "../../base/mod.ts";
import { type BuiltPackage, needsProgramFormat, packageManifest, readArchive } from "../../project/package/mod.ts";
import { type AgentClient, unlessTooOld } from "../../service/agent_client/mod.ts";
import { withoutEvents } from "../../service/mod.ts";

/** Sends the package to another node's agent. Throws FAILED_PRECONDITION if that agent is too old to run it. */
export async function sendPackage(agent: AgentClient, built: BuiltPackage): Promise<void> {
  const { sha256, service, events, config } = built;
  if (needsProgramFormat(config) && await unlessTooOld(agent.unfitFor([])) === undefined) {
    const { node } = await agent.status();
    throw new CellError(
      "FAILED_PRECONDITION",
      `deploying ${service}: ${node} runs a cell that is too old for programs, HTTP and TCP. Update cell there`,
    );
  }
  if (events !== undefined) await assertKnowsEvents(agent, service);
  // A bundle is one file. If the changes alone are refused, as by an older agent, the whole package is sent.
  const isSent = packageManifest(sha256).tree !== undefined && await sendChanges(agent, built).catch(() => false);
  if (!isSent) await agent.storePackage(sha256, readArchive(sha256));
}

/** Sends only the files that differ from the service's current release. Returns false if the service has no release. */
async function sendChanges(agent: AgentClient, { sha256, service }: BuiltPackage): Promise<boolean> {
  const deployed = await agent.kept(service) ?? (await agent.status()).services.find(({ name }) => name === service);
  const base = deployed?.releases[0]?.package;
  if (base === undefined) return false;
  await agent.storePackageChanges(sha256, base, readArchive(sha256, await agent.packageFiles(base)));
  return true;
}

/**
 * Throws FAILED_PRECONDITION if the agent is too old for events. It would start a handler without announcing it to
 * publishers.
 */
async function assertKnowsEvents(target: AgentClient, service: string): Promise<void> {
  try {
    // This call only tests whether the agent has the method. No event has an empty name, so the answer is empty.
    await target.eventParties("");
  } catch (error) {
    throw withoutEvents(`deploying ${service}`, error) ?? error;
  }
}
