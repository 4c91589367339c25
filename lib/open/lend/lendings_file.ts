import { rmSync } from "node:fs";
import { CellError, jsonText, MIB, SERVICE_NAME } from "../../base/mod.ts";
import { lendingsFile, registryDirectory } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { authorityOf, type PublicKey, readJsonFile } from "../../registry/mod.ts";
import type { LendLimits } from "../../service/agent_api/mod.ts";
import type { Offer } from "../host/mod.ts";
import { LENT_INSTANCE_BYTES } from "../../host/sandbox/mod.ts";
import { lentName, poolOf } from "./lent_name.ts";

const VERSION = 1;
/** With less, a worker would not start within its timeout. */
const CPU_SHARE_MIN = 0.1;
const CPU_SHARE_MAX = 1024;
const DISK_BYTES_MIN = 16 * MIB;

/** When this machine first saw a release. */
export interface Sighting {
  readonly atMs: number;
  /** Whether the release existed when the owner began to lend. */
  readonly wasChosen: boolean;
}

/** All that this machine remembers of lending to one author. */
export interface StoredLending {
  readonly authority: PublicKey;
  readonly limits: LendLimits;
  /** Whether the services run only this machine's samples, and are offered to nobody. */
  readonly isForSamples: boolean;
  /** The limits whose watching the owner has accepted. */
  readonly watched: readonly string[];
  /** The standing open releases, by `releaseKey`. */
  readonly seen: { readonly [release: string]: Sighting };
  /** The author's names of the services that are deployed. */
  readonly offered: readonly string[];
}

/** The part of a lending that the owner chooses. */
export type LendingTerms = Pick<StoredLending, "limits" | "watched" | "isForSamples">;

/** Throws FAILED_PRECONDITION for a damaged file, and for one of a later version. */
export function readLendings(): StoredLending[] {
  return readJsonFile(lendingsFile(), (value) => {
    const { version, lendings } = Object(value) as { version: unknown; lendings: StoredLending[] };
    if (version !== VERSION) {
      throw new CellError("FAILED_PRECONDITION", `expected version ${VERSION}, found ${version}`);
    }
    return lendings.map(checked);
  }) ?? [];
}

/** Durably replaces the lending to an author, or removes it. */
export function storeLending(authority: PublicKey, lending: StoredLending | undefined): void {
  const before = readLendings();
  if (Bun.deepEquals(before.find((one) => one.authority === authority), lending)) return;
  const lendings = [...before.filter((one) => one.authority !== authority), ...lending ? [lending] : []];
  if (lendings.length === 0) return rmSync(lendingsFile());
  registryDirectory();
  replaceFile(lendingsFile(), `${jsonText({ version: VERSION, lendings }, 2)}\n`);
}

/** The lent services that are deployed on this machine. Throws like `readLendings`. */
export function lentOffers(): Offer[] {
  return readLendings().filter(({ isForSamples }) => !isForSamples).flatMap(servicesOf);
}

/** The authors whose services this machine offers, or will once it has their packages. Throws like `readLendings`. */
export function lentAuthors(): PublicKey[] {
  return readLendings().filter(({ isForSamples }) => !isForSamples).map(({ authority }) => authority);
}

/** Returns the name of the lent service that runs the samples of an author's service. Throws like `readLendings`. */
export function samplerNameOf(authority: PublicKey, service: string): string | undefined {
  return readLendings().filter((one) => one.isForSamples && one.authority === authority).flatMap(servicesOf)
    .find((one) => one.service === service)?.localService;
}

function servicesOf({ authority, offered }: StoredLending): Offer[] {
  return offered.map((service) => ({ authority, service, localService: lentName(poolOf(authority), service) }));
}

function checked({ authority, limits, isForSamples, watched, seen, offered }: StoredLending): StoredLending {
  assertLimits(limits);
  const isWhole = watched.every((limit) => typeof limit === "string") &&
    offered.every((service) => typeof service === "string" && SERVICE_NAME.test(service)) &&
    Object.values(seen).every(({ atMs, wasChosen }) => Number.isFinite(atMs) && typeof wasChosen === "boolean");
  if (!isWhole) throw new CellError("FAILED_PRECONDITION", `the entry of ${authority} is damaged`);
  return { authority: authorityOf(authority), limits, isForSamples: isForSamples === true, watched, seen, offered };
}

/** Throws INVALID_ARGUMENT for limits within which no service could run. */
export function assertLimits({ memoryBytes, cpuShare, diskBytes }: LendLimits): void {
  const isSize = (bytes: number, minimum: number): boolean => Number.isSafeInteger(bytes) && bytes >= minimum;
  const wrong = (why: string): CellError => new CellError("INVALID_ARGUMENT", `lending: ${why}`);
  if (!isSize(memoryBytes, LENT_INSTANCE_BYTES)) throw wrong(`--memory needs at least ${LENT_INSTANCE_BYTES / MIB}MiB`);
  if (!isSize(diskBytes, DISK_BYTES_MIN)) throw wrong(`--disk needs at least ${DISK_BYTES_MIN / MIB}MiB`);
  if (!Number.isFinite(cpuShare) || cpuShare < CPU_SHARE_MIN || cpuShare > CPU_SHARE_MAX) {
    throw wrong(`--cpu needs ${100 * CPU_SHARE_MIN}% to ${100 * CPU_SHARE_MAX}%`);
  }
}
