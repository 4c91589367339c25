import type { NamedRelease } from "../../service/agent_api/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import { onOption, tolerating } from "../../base/mod.ts";
import { askSources, findService, registrySettings } from "../authors/mod.ts";
import {
  HistoryError,
  type PublicKey,
  type PublishedRelease,
  releasesOf,
  resolveReleases,
  skimHistory,
} from "../core/mod.ts";
import { clusterAuthors, clusterHistorySources, hasAgent } from "../peers/mod.ts";
import { type InstallOutcome, installReleases, type InstallTerms } from "./install_releases.ts";
import { RegistryFetcher } from "./registry_fetcher.ts";

/** The maximum number of untrusted authors to search when suggesting whom to trust. */
const UNTRUSTED_AUTHORS_MAX = 100;

/** The options of `installByName`. */
export interface InstallOptions extends InstallTerms {
  /** The service's name on the node. @default its author's name for it */
  readonly name?: string | undefined;
  /** Extra mirrors, in addition to those of the trusted authors. */
  readonly mirrors: readonly string[];
  readonly env?: Record<string, string> | undefined;
  /** See `DeployRequest.unsetEnv`. */
  readonly unsetEnv?: string[] | undefined;
  /** The HTTP host names of the service to install. They replace the previous ones. */
  readonly hosts?: string[] | undefined;
  /** The ports of `[cell.ports]` to open. They replace the previous ones. */
  readonly ports?: number[] | undefined;
}

/**
 * Installs the newest release of a service and all that it needs. `text` is a name such as `exchange`, `alice/exchange`
 * or `KEY/exchange`, or one that `--as` gave a service on the node. Throws like `findService`, `resolveReleases` and
 * `installReleases`.
 */
export async function installByName(text: string, options: InstallOptions): Promise<InstallOutcome[]> {
  const { mirrors, env, unsetEnv, hosts, ports, node, warn } = options;
  await using agent = await connectToAgent({ node });
  const present = await agent.origins();
  const renamed = renamedService(text, present);
  // Warn of a missing mirror once, when the history is read, and not again for each package.
  const named: string[] = [];
  const fetcher = new RegistryFetcher((line) => {
    if (!named.some((mirror) => line.includes(` from mirror ${mirror}: `))) warn(line);
  }, mirrors);
  const { service, author, history, warnings, lost } = await findService(renamed ?? text, ({ authority }) => {
    fetcher.name(authority, []);
    return fetcher.sources(authority);
  }, (wanted) => untrustedAuthorsOf(wanted, warn));
  warnings.forEach((line) => warn(line));
  named.push(...lost);
  fetcher.adopt(history);
  const { roots: [root], releases, notes } = await resolveReleases(
    [{ service, authority: author.authority, mirrors: [] }],
    fetcher,
    { nowMs: Date.now(), minAgeMs: registrySettings().minAgeMs },
  );
  notes.forEach((line) => warn(line));
  const name = options.name ?? (renamed === undefined ? service : text.trim().toLowerCase());
  const roots = [{ name, release: root! }];
  const installed = await installReleases(
    { agent, roots, releases, env, unsetEnv, hosts, ports, isProvided: () => false },
    fetcher,
    options,
  );
  for (const other of namesBehind(root!, present)) {
    if (other === name || installed.some((one) => one.name === other)) continue;
    warn(
      `${other} is an earlier release of this service. To update it: cell registry install ${other}${onOption(node)}`,
    );
  }
  return installed;
}

/** Returns the names under which the node has only earlier releases of a service. */
function namesBehind({ authority, service, release }: PublishedRelease, present: readonly NamedRelease[]): string[] {
  const same = present.filter(({ origin }) => origin?.authority === authority && origin.service === service);
  return [...Map.groupBy(same, ({ name }) => name)]
    .filter(([, releases]) => releases.every(({ origin }) => origin!.release < release)).map(([name]) => name);
}

/** Returns the authors who have a service of this name, according to the histories on the cluster's nodes. */
async function untrustedAuthorsOf(service: string, warn: (line: string) => void): Promise<PublicKey[]> {
  const [authors, sources] = await Promise.all([clusterAuthors(warn), clusterHistorySources()]);
  const found: PublicKey[] = [];
  for (const authority of authors.slice(0, UNTRUSTED_AUTHORS_MAX)) {
    const responses = await askSources(authority, sources);
    if (responses.some(({ answer }) => answer instanceof Uint8Array && hasService(authority, answer, service))) {
      found.push(authority);
    }
  }
  return found;
}

function hasService(authority: PublicKey, bytes: Uint8Array, service: string): boolean {
  return tolerating(HistoryError, () => releasesOf(skimHistory(authority, bytes), service).length > 0) ?? false;
}

/** KEY/SERVICE if `text` is the name that `--as` gave a service on the node; else undefined. */
export function renamedService(text: string, present: readonly NamedRelease[]): string | undefined {
  const origin = present.find(({ name }) => name === text.trim().toLowerCase())?.origin;
  return origin && origin.service !== text.trim().toLowerCase() ? `${origin.authority}/${origin.service}` : undefined;
}

/** Returns this node's releases, or none if no agent runs. */
export async function ownReleases(): Promise<readonly NamedRelease[]> {
  if (!hasAgent()) return [];
  await using agent = await connectToAgent();
  return await agent.origins();
}
