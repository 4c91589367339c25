/** Finds the unchanged files of a new package among the stored packages. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { KIB, MIB, orElse, plainName, stageSuffix } from "../../base/mod.ts";
import { packagesDirectory } from "../../host/home/mod.ts";
import { MANIFEST_FILE, modesOf, type PackageManifest } from "../format/mod.ts";
import { type DiskSteps, inTurns } from "./disk_steps.ts";
import { headOf } from "./file_content.ts";
import { mayLeaveToWorkers, packageManifest, packagePath } from "./open_package.ts";
import type { PackageDraft } from "./package_draft.ts";

/** The maximum number of packages that are searched. The newest may be a failed release that lacks many files. */
const SEARCHED_MAX = 3;
/** A further manifest is worth parsing when this much was not found in the packages before it. */
const MISSED_BYTES_MAX = 1 * MIB;
/** `manifestText` puts the service's name second, so finding it needs no parser. */
const SERVICE_FIELD = /^ {2}"service": "(.+)",$/m;

/** Returns the package of a service that was stored last, even if its deploy failed, or else one of another stage. */
export async function latestPackage(service: string): Promise<string | undefined> {
  return (await inTurns(packagesOf(service)))[0];
}

/** A stored package from which a draft takes files. */
export class BasePackage {
  readonly #folder: string;
  readonly #files: PackageManifest["files"];
  /** The files whose modes differ between the two packages. Links cannot differ in that. */
  readonly #ofOtherMode: ReadonlySet<string>;
  readonly #trustedBeforeMs: number;

  /** `next` is the draft's manifest. `storeArchive` explains `trustsBase`. Throws like `packageManifest`. */
  constructor(sha256: string, private readonly next: PackageManifest, { trustsBase = false } = {}) {
    const { files, tree } = packageManifest(sha256);
    this.#folder = packagePath(sha256);
    this.#files = files;
    const modes = modesOf(tree, files);
    const nextModes = modesOf(next.tree, next.files);
    this.#ofOtherMode = new Set([
      ...new Set(tree?.executables).symmetricDifference(new Set(next.tree?.executables)),
      ...[...modes.keys(), ...nextModes.keys()].filter((name) => modes.get(name) !== nextModes.get(name)),
    ]);
    // The manifest is written last, so a younger file may have been changed.
    this.#trustedBeforeMs = trustsBase && mayLeaveToWorkers(sha256) ? manifestHead(sha256).storedAtMs : -Infinity;
  }

  /** Whether both manifests list the same content under this name. */
  has(name: string): boolean {
    return this.#files[name] === this.next.files[name];
  }

  /** Gives a file to the draft. Returns its size in bytes, or undefined if it is damaged. */
  give(name: string, draft: PackageDraft): DiskSteps<number | undefined> {
    const options = { mayLink: !this.#ofOtherMode.has(name), trustedBeforeMs: this.#trustedBeforeMs };
    return draft.take(name, this.#files[name]!, this.#folder, options);
  }
}

/** The latest stored packages of a draft's service. */
export class EarlierPackages {
  readonly #opened: BasePackage[] = [];
  #unopened: string[] | undefined;
  #missedBytes = Infinity;

  constructor(private readonly next: PackageManifest) {}

  /** Gives a file of `byteCount` bytes to the draft. Returns false if no intact copy was found. */
  *give(name: string, byteCount: number, draft: PackageDraft): DiskSteps<boolean> {
    this.#unopened ??= (yield* packagesOf(this.next.service)).slice(0, SEARCHED_MAX);
    for (;;) {
      const base = this.#opened.find((one) => one.has(name));
      if (base !== undefined) return (yield* base.give(name, draft)) !== undefined;
      this.#missedBytes += byteCount;
      const sha256 = this.#missedBytes > MISSED_BYTES_MAX ? this.#unopened.shift() : undefined;
      if (sha256 === undefined) return false;
      const opened = orElse(() => new BasePackage(sha256, this.next), undefined);
      if (opened === undefined) continue;
      this.#opened.push(opened);
      this.#missedBytes = 0;
    }
  }
}

/** Lists the stored packages of a service and then those of its other stages, each with the latest first. */
function* packagesOf(service: string): DiskSteps<string[]> {
  const plain = (name: string): string => plainName(name, stageSuffix(name));
  const found: { sha256: string; rank: number; storedAtMs: number }[] = [];
  for (const sha256 of readdirSync(packagesDirectory())) {
    // The entry may be a draft, or be damaged or pruned meanwhile.
    const head = orElse(() => manifestHead(sha256), undefined);
    if (head !== undefined && plain(head.service) === plain(service)) {
      found.push({ sha256, rank: head.service === service ? 0 : 1, storedAtMs: head.storedAtMs });
    }
    yield;
  }
  return found.sort((a, b) => a.rank - b.rank || b.storedAtMs - a.storedAtMs).map(({ sha256 }) => sha256);
}

function manifestHead(sha256: string): { service: string; storedAtMs: number } {
  const path = join(packagePath(sha256), MANIFEST_FILE);
  const { size, mtimeMs } = statSync(path);
  return { service: SERVICE_FIELD.exec(headOf({ path, length: size }, 1 * KIB))?.[1] ?? "", storedAtMs: mtimeMs };
}
