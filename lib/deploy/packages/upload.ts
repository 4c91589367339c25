import { CellError } from "../../base/mod.ts";
import { type BuiltPackage, needsProgramFormat, packageManifest, readArchive } from "../../package/mod.ts";
import { type AgentClient, unlessTooOld } from "../../service/agent_client/mod.ts";
import { withoutEvents } from "../../service/mod.ts";
import { deployedPackage } from "./deployed_package.ts";

/** A bundle without assets has only its code and its schema, so there is nothing to leave out. */
const PLAIN_BUNDLE_FILES = 2;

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
  const { tree, files } = packageManifest(sha256);
  // If the changes alone are refused, as by an older agent, the whole package is sent.
  const isSent = (tree !== undefined || Object.keys(files).length > PLAIN_BUNDLE_FILES) && built.folder !== undefined &&
    await sendChanges(agent, built).catch(() => false);
  if (!isSent) await agent.storePackage(sha256, readArchive(sha256));
}

/**
 * Sends only the files that differ from the service's current release, or from the package that the node received last,
 * whichever has more of them. Returns false if the node has neither.
 */
async function sendChanges(agent: AgentClient, { sha256, service }: BuiltPackage): Promise<boolean> {
  // An older agent lacks the method, and an older ssh server refuses it to a deploy-only key.
  const latest = await agent.latestPackage(service).catch(() => null);
  const candidates = new Set([await deployedPackage(agent, service) ?? [], latest ?? []].flat());
  const { files, largeBytes } = packageManifest(sha256);
  const answers = await Promise.allSettled([...candidates].map(async (base) => {
    const stored = await storedFiles(agent, base, largeBytes !== undefined);
    return { base, stored, sameCount: Object.keys(files).filter((name) => files[name] === stored[name]).length };
  }));
  const [best] = answers.flatMap((answer) => answer.status === "fulfilled" ? [answer.value] : [])
    .sort((a, b) => b.sameCount - a.sameCount);
  if (best === undefined) return false;
  await agent.storePackageChanges(sha256, best.base, readArchive(sha256, best.stored));
  return true;
}

/** Returns the hash of each file of a package that the agent stores. The list of a large package comes in pages. */
export async function storedFiles(
  agent: AgentClient,
  sha256: string,
  isLarge: boolean,
): Promise<Record<string, string>> {
  if (!isLarge) return await agent.packageFiles(sha256);
  const files: Record<string, string> = {};
  for await (const page of agent.packageFilePages(sha256)) Object.assign(files, page);
  return files;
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
