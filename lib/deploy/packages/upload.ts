import { KeyedMutex } from "../../base/mod.ts";
import { type BuiltPackage, packageManifest, readArchive } from "../../package/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { deployedPackage } from "./deployed_package.ts";

/** A bundle without assets has only its code and its schema, so there is nothing to leave out. */
const PLAIN_BUNDLE_FILES = 2;
/** An agent refuses a ninth concurrent upload, and other commands may be uploading too. */
const UPLOADS_AT_ONCE = 3;

/** The uploads to each agent. They are dealt out in turn to `UPLOADS_AT_ONCE` queues. */
const uploads = new WeakMap<AgentClient, { readonly queues: KeyedMutex; count: number }>();

/** Sends the package to another node's agent. */
export async function sendPackage(agent: AgentClient, built: BuiltPackage): Promise<void> {
  const { sha256 } = built;
  const { tree, files } = packageManifest(sha256);
  // If the changes alone are refused, the whole package is sent.
  const isSent = (tree !== undefined || Object.keys(files).length > PLAIN_BUNDLE_FILES) && built.folder !== undefined &&
    await sendChanges(agent, built).catch(() => false);
  if (!isSent) await inTurn(agent, () => agent.storePackage(sha256, readArchive(sha256)));
}

function inTurn(agent: AgentClient, upload: () => Promise<unknown>): Promise<unknown> {
  const own = uploads.getOrInsertComputed(agent, () => ({ queues: new KeyedMutex(), count: 0 }));
  own.count++;
  return own.queues.run(String(own.count % UPLOADS_AT_ONCE), upload);
}

/**
 * Sends only the files that differ from the service's current release, or from the package that the node received last,
 * whichever has more of them. Returns false if the node has neither.
 */
async function sendChanges(agent: AgentClient, { sha256, service }: BuiltPackage): Promise<boolean> {
  const latest = await agent.latestPackage(service);
  const candidates = new Set([await deployedPackage(agent, service) ?? [], latest ?? []].flat());
  const { files, largeBytes } = packageManifest(sha256);
  const answers = await Promise.allSettled([...candidates].map(async (base) => {
    const stored = await storedFiles(agent, base, largeBytes !== undefined);
    return { base, stored, sameCount: Object.keys(files).filter((name) => files[name] === stored[name]).length };
  }));
  const [best] = answers.flatMap((answer) => answer.status === "fulfilled" ? [answer.value] : [])
    .sort((a, b) => b.sameCount - a.sameCount);
  if (best === undefined) return false;
  await inTurn(agent, () => agent.storePackageChanges(sha256, best.base, readArchive(sha256, best.stored)));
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
