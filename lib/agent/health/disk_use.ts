/** Says what fills a disk that is full or filling. */
import { readdir, realpath, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { answerWithin, counted, formatSize, MS, sum, toCellError } from "../../base/mod.ts";
import { dataFolderNames, home, hungDiskAt, isServiceName } from "../../host/home/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { measureFolder, unlessChanged } from "./measure_folder.ts";

/** The folders of the home that have one folder for each service. */
const BY_SERVICE: readonly string[] = ["data", "copies", "uncopied", "containers"];
const NAMED_MAX = 5;
/** A folder with less than this share of what the disk holds is not worth deleting. */
const SHARE_MIN = 0.01;
/** The wait for a measurement. A slower one goes on, and answers a later check. */
const MEASURE_MS_MAX = 500 * MS;
/** A measurement is reused for this multiple of its duration, so that a dashboard's polls cost at most 2 % of a core. */
const REUSE_FACTOR = 50;

/** A folder of the home, by its relative path. The folder "" stands for the rest of the disk. */
interface Part {
  readonly folder: string;
  /** Bytes, or inodes if the disk is shorter of those. */
  readonly amount: number;
}

interface Use {
  /** The largest parts first. */
  readonly parts: readonly Part[];
  readonly unit: "bytes" | "inodes";
}

/** Adds the largest folders to the findings about disks. It measures only while there are such findings. */
export class DiskUse {
  /** By the finding's path. A text says why the measurement has failed. */
  #uses = new Map<string, Use | string>();
  #dueAtMs = 0;
  /** The data folders at the last check. */
  #services = "";

  /** `isRemoved` tells whether `cell rm --delete-data` would delete a service's data. */
  constructor(private readonly isRemoved: (service: string) => Promise<boolean>) {}

  /** Returns the findings, with a further sentence in those about a full or filling disk. */
  async explain(findings: readonly KnownFinding[]): Promise<KnownFinding[]> {
    const paths = findings.filter(isShortage).map(({ subject }) => subject!);
    const services = paths.length === 0 ? "" : dataFolderNames().join();
    // A measurement may serve for minutes, and must not go on naming data that a user has just deleted.
    if (paths.length === 0 || services !== this.#services) this.#uses.clear();
    this.#services = services;
    const isNew = this.#dueAtMs !== Infinity && paths.some((path) => !this.#uses.has(path));
    const isDue = paths.length > 0 && performance.now() >= this.#dueAtMs;
    if (isNew || isDue) await answerWithin(this.#measure(paths), MEASURE_MS_MAX);
    return await Promise.all(
      findings.map(async (finding) =>
        isShortage(finding)
          ? { ...finding, text: `${finding.text}. ${await this.#sentence(finding.subject!)}` }
          : finding
      ),
    );
  }

  async #measure(paths: readonly string[]): Promise<void> {
    const beganAtMs = performance.now();
    this.#dueAtMs = Infinity;
    const uses = new Map<string, Use | string>();
    for (const path of paths) uses.set(path, await useOf(path).catch((error: unknown) => toCellError(error).message));
    this.#uses = uses;
    this.#dueAtMs = beganAtMs + REUSE_FACTOR * (performance.now() - beganAtMs);
  }

  async #sentence(path: string): Promise<string> {
    const use = this.#uses.get(path);
    if (use === undefined) return "Cell is measuring what fills it";
    if (typeof use === "string") return `Cell cannot measure what fills it: ${use}`;
    const texts = use.parts.map(async ({ folder, amount }) => {
      const size = use.unit === "bytes" ? formatSize(amount) : counted(amount, "file");
      return folder === "" ? `${size} outside of the home` : `${size} in ${folder}${await this.#remarkOn(folder)}`;
    });
    return `It holds ${(await Promise.all(texts)).join(", ")}`;
  }

  async #remarkOn(folder: string): Promise<string> {
    const [parent, service = ""] = folder.split("/");
    if (!isServiceName(service)) return "";
    if (parent === "containers") return " (written by its image outside of volumes)";
    return await this.isRemoved(service) ? ` (of a removed service: cell rm ${service} --delete-data)` : "";
  }
}

function isShortage({ code }: KnownFinding): boolean {
  return code === "disk-filling" || code === "disk-full";
}

async function useOf(path: string): Promise<Use> {
  const { dev: device } = await stat(path);
  const { blocks, bfree, bavail, bsize, files, ffree } = await statfs(path);
  const unit = files > 0 && ffree / files < bavail / blocks ? "inodes" : "bytes";
  const used = unit === "bytes" ? (blocks - bfree) * bsize : files - ffree;
  const parts: Part[] = [];
  for (const folder of await homeFolders()) {
    // A folder may be a link to another disk.
    const real = await realpath(join(home(), folder)).catch(unlessChanged);
    if (real !== undefined) parts.push({ folder, amount: (await measureFolder(real, device))[unit] });
  }
  parts.push({ folder: "", amount: used - sum(parts.map(({ amount }) => amount)) });
  const largest = parts.sort((a, b) => b.amount - a.amount).slice(0, NAMED_MAX);
  return { unit, parts: largest.filter(({ amount }, at) => at === 0 || amount >= used * SHARE_MIN) };
}

/** The entries of the home, with one for each service where services have folders. */
async function homeFolders(): Promise<string[]> {
  const answers = (folder: string): boolean => hungDiskAt(join(home(), folder)) === undefined;
  const folders: string[] = [];
  for (const name of (await readdir(home())).filter(answers)) {
    if (!BY_SERVICE.includes(name)) folders.push(name);
    else folders.push(...(await readdir(join(home(), name))).map((service) => join(name, service)).filter(answers));
  }
  return folders;
}
