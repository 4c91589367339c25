import { readdirSync } from "node:fs";
import { answerWithin, orElse, SECOND, shellText, toCellError } from "../../base/mod.ts";
import { isWithin } from "../../host/sandbox/mod.ts";
import { resolveInRoot } from "../../image/store/mod.ts";
import { imageOfPackage } from "../../package/mod.ts";
import type { FolderProgress } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { unpackedImageOf } from "../process/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";
import { findUnsavedData, type UnsavedData } from "./find_unsaved_data.ts";
import { isDataFolder } from "./data_signs.ts";

/** A search is reused for this multiple of its duration, so that a dashboard's polls cost at most 2 % of a core. */
const REUSE_FACTOR = 50;
const FOLDERS_MAX = 5;

interface Search {
  readonly findings: Promise<KnownFinding[]>;
  expiresAtMs: number;
}

/** Finds the images that have written data outside of their volumes. */
export class UnsavedDataFindings {
  /** The last search of each release. */
  readonly #searches = new WeakMap<StoredRelease, Search>();

  constructor(private readonly supervisor: Supervisor) {}

  /** Returns one finding for each service and folder. With `isFresh` it reuses no search. */
  async of(services: readonly string[], isFresh = false): Promise<KnownFinding[]> {
    const searches = services.flatMap((service) =>
      (this.supervisor.deployed.get(service)?.releases ?? []).map((one) => this.#ofRelease(service, one, isFresh))
    );
    const findings = (await Promise.all(searches)).flat();
    return [...Map.groupBy(findings, ({ service, subject }) => `${service} ${subject}`).values()].map(([one]) => one!);
  }

  /** The folders of all services, as the cluster's backup asks for them. A long search tells only the next caller. */
  async foldersOutsideVolumes(): Promise<FolderProgress[]> {
    const services = this.supervisor.deployed.all().map(({ name }) => name);
    return (await answerWithin(this.of(services), SECOND) ?? []).map(({ service, subject }) => (
      { service: service!, hostPath: subject!, completeAt: null, problem: null, isOutsideVolumes: true }
    ));
  }

  async #ofRelease(service: string, release: StoredRelease, isFresh: boolean): Promise<KnownFinding[]> {
    const { supervisor } = this;
    const sha256 = release.package;
    const beganAtMs = supervisor.now();
    const known = this.#searches.get(release);
    if (known !== undefined && !isFresh && beganAtMs < known.expiresAtMs) return await known.findings;
    const kept = supervisor.roots.folderOf(service, release);
    if (kept === undefined) return [];
    const findings = findUnsavedData(kept)
      .then((found) => findingsOf(service, sha256, found.slice(0, FOLDERS_MAX)))
      .catch((error: unknown) => {
        supervisor.options.log(
          `warn: looking for data of ${service} outside of volumes: ${toCellError(error).message}`,
        );
        return [];
      });
    const search = { findings, expiresAtMs: Infinity };
    this.#searches.set(release, search);
    await findings;
    search.expiresAtMs = beganAtMs + REUSE_FACTOR * (supervisor.now() - beganAtMs);
    return await findings;
  }
}

/** Says that the cluster's backup lacks the files of a finding about data outside of volumes. */
export function lackInBackup(unsaved: KnownFinding): KnownFinding {
  const folder = unsaved.subject!;
  const text = `the backup lacks its data in ${folder}. Make that a volume, or run cell backup --exclude ${
    shellText(folder)
  }`;
  return { ...unsaved, code: "backup-incomplete", text };
}

function findingsOf(service: string, sha256: string, found: readonly UnsavedData[]): KnownFinding[] {
  const mountable = found.map(({ folder }) => folder).filter((folder) => !holdsProgram(sha256, folder));
  const others = (imageOfPackage(sha256)?.volumes ?? []).filter((path) =>
    !mountable.some((one) => isWithin(path, one))
  );
  const line = `volumes = [${[...others, ...mountable].map((path) => JSON.stringify(path)).join(", ")}]`;
  return found.map(({ folder, file }) => {
    const tar = (flag: string): string => `cell exec ${service} -- tar -${flag}C ${shellText(folder)}`;
    const advice = mountable.includes(folder)
      ? `A new volume starts without the present files, so save them first: ${tar("c")} . >saved.tar. ` +
        `Then write below [cell]: ${line}. Deploy that with --yes, and bring the files back: ${tar("x")} <saved.tar`
      : `A volume at ${folder} would hide later versions of the program, so have it write into a folder of its own, ` +
        'and list that below [cell], as in volumes = ["/data"]';
    const text = `it has written ${file}, and no volume holds ${folder}, so the next release discards it. ${advice}`;
    return { code: "data-outside-volume", service, subject: folder, text };
  });
}

/** Whether a folder is the root, or has files of the image that a volume would keep at their first version. */
function holdsProgram(sha256: string, folder: string): boolean {
  if (folder === "/") return true;
  const { root, config } = unpackedImageOf(sha256)!;
  const workdir = imageOfPackage(sha256)?.workdir ?? config.workdir;
  const names = orElse(() => readdirSync(resolveInRoot(root, folder)), []);
  const isForData = isDataFolder(folder) && !isWithin(workdir || "/", folder);
  // The dot files of a home folder are no program.
  return !isForData && names.some((name) => !name.startsWith("."));
}
