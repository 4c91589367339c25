import { CellError } from "../../base/mod.ts";
import { packageManifest } from "../../project/package/mod.ts";
import { NO_EVENTS } from "../../schema/mod.ts";
import { incompatibilitiesOfReleases, type Party, readParties } from "../../service/mod.ts";
import {
  type Installation,
  type InstalledService,
  installReleases,
  type Review,
  stepsFor,
} from "./install_releases.ts";
import type { RegistryFetcher } from "./registry_fetcher.ts";

/** The caller's part in an installation. */
export interface InstallTerms {
  readonly review?: Review;
  /** Events that do not fit are a warning, and no refusal. @default false */
  readonly isForced?: boolean | undefined;
  warn(line: string): void;
}

/** The outcome for one release, and for the releases that its name had before. */
export interface InstallOutcome extends InstalledService {
  /** The numbers of the releases whose place it took. */
  readonly replaced: readonly number[];
}

/**
 * `installReleases`, after comparing the event types as a deploy does. Throws FAILED_PRECONDITION before any change if a new release
 * and another service disagree about an event.
 */
export async function checkedInstall(
  installation: Installation,
  fetcher: RegistryFetcher,
  { isForced, warn, review }: InstallTerms,
): Promise<InstallOutcome[]> {
  const { agent, releases } = installation;
  await fetcher.packages(releases);
  const steps = await stepsFor(installation);
  const before = await agent.origins();
  const incoming = steps.flatMap(({ request }) => request ?? [])
    .filter((request) => !before.some((present) => isSame(present, request)))
    .map(({ name, package: sha256 }): Party => ({ service: name, ...packageManifest(sha256).events ?? NO_EVENTS }));
  const hasEvents = incoming.some(({ handles, publishes }) => Object.keys({ ...handles, ...publishes }).length > 0);
  const breaks = hasEvents ? incompatibilitiesOfReleases(incoming, readParties(await agent.eventParties())) : [];
  if (breaks.length > 0 && !isForced) throw refusal(breaks);
  breaks.forEach((line) => warn(line));
  const installed = await installReleases(installation, fetcher, review);
  const after = await agent.origins();
  const gone = before.filter((present) => !after.some((kept) => isSame(kept, present)));
  return installed.map((one) => {
    const isNew = one.action === "installed" || one.action === "beside";
    return {
      ...one,
      replaced: gone.flatMap(({ name, origin }) => isNew && name === one.name ? origin?.release ?? [] : []),
    };
  });
}

type Named = Pick<InstalledService, "name" | "package">;

function isSame(a: Named, b: Named): boolean {
  return a.name === b.name && a.package === b.package;
}

function refusal(breaks: readonly string[]): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `installing: the types of events do not fit:\n  ${breaks.join("\n  ")}\n` +
      "Nothing was installed. cell registry install --force installs it anyway",
  );
}
