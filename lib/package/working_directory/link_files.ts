import { rmSync } from "node:fs";
import { join } from "node:path";
import { orElse, SECOND, toCellError } from "../../base/mod.ts";
import { dataDirectory } from "../../host/home/mod.ts";
import { isBehindLink } from "../format/mod.ts";
import { atOnce, hashing, type Package, sourceFile } from "../store/mod.ts";
import { fillWritable } from "./fill_writable.ts";
import { type LinkRecord, LinkRecords, type OtherRecord, readRecord } from "./link_records.ts";
import { LinkedFolder } from "./linked_folder.ts";
import { hasOwnView, showsFiles, viewedFiles, viewedPackage } from "./release_view.ts";

/** How often a process checks whether another release has ended, so that its links can be removed. */
const POLL_MS = 1 * SECOND;

/** The links that a process keeps in the working directory. Disposing of them has the effect of the process's end. */
export interface LinkedFiles extends Disposable {
  /** Removes the links of releases that have ended. A timer calls it. */
  review(): Promise<void>;
}

/**
 * Links a package's files into the service's working directory, and fills its writable paths. The parent folders of the
 * links are real, so files that the service writes there outlive the package. A file that the service has created is
 * never replaced.
 */
export async function linkFiles(opened: Package, warn: (line: string) => void): Promise<LinkedFiles | undefined> {
  const { service } = opened.manifest;
  const folder = dataDirectory(service);
  const records = new LinkRecords(folder, opened);
  if (!hasFiles(opened) && !records.hasOthers()) return undefined;

  using _ = await records.lock();
  const registration = hasFiles(opened) ? records.register() : undefined;
  let isLinked = seesOwnFiles(opened);
  for (const name of isLinked ? updateLinks(opened, records.others()) : []) {
    warn(`${join(folder, name)} is there already, and hides the file of this name that was deployed`);
  }
  const review = async (): Promise<void> => {
    if (!seesOwnFiles(opened)) return void (isLinked = false);
    if (isLinked && !records.hasOthers()) return;
    using _ = await records.lock();
    const others = records.others();
    if (!isLinked || others.some(({ isRunning }) => !isRunning)) updateLinks(opened, others);
    isLinked = true;
  };
  let hasWarned = false;
  const onError = (error: unknown): void => {
    if (!hasWarned) warn(`warn: updating the links in ${folder}: ${toCellError(error).message}`);
    hasWarned = true;
  };
  const timer = setInterval(() => void review().catch(onError), POLL_MS).unref();
  return { review, [Symbol.dispose]: () => (clearInterval(timer), registration?.[Symbol.dispose]()) };
}

/** Like `linkFiles`, for a command of `cell exec` or `before_release`. */
export async function linkFilesOfTask(opened: Package): Promise<void> {
  if (!hasFiles(opened) || !seesOwnFiles(opened)) return;
  const { service } = opened.manifest;
  const records = new LinkRecords(dataDirectory(service), opened);
  using _ = await records.lock();
  records.register();
  updateLinks(opened, records.others());
}

/** False if this process follows the shared view, and that view has the files of another release. */
export function seesOwnFiles({ sha256, manifest }: Package): boolean {
  return (viewedPackage(manifest.service) ?? sha256) === sha256 || !showsFiles(manifest);
}

function hasFiles({ manifest }: Package): boolean {
  return showsFiles(manifest) || Object.keys(manifest.tree?.writable ?? {}).length > 0;
}

/** Leaves exactly the links that the running releases need. Returns the package's names that the service's files occupy. */
function updateLinks(opened: Package, others: readonly OtherRecord[]): string[] {
  const { service, tree } = opened.manifest;
  const { shown = {}, writable = {} } = tree ?? {};
  const folder = new LinkedFolder(dataDirectory(service));
  const { running = [], ended = [] } = Object.groupBy(others, ({ isRunning }) => isRunning ? "running" : "ended");
  const ofRunning = running.map(readRecord);
  const ofEnded = ended.map(readRecord);
  // The shared view has the files of one release only, so the names of other releases would lead nowhere.
  const kept = hasOwnView(service) || !showsFiles(opened.manifest) ? ofRunning : [];
  const wanted = new Set([...Object.keys(shown), ...kept.flatMap(({ names }) => names)]);

  for (const name of untouchedSeeds(folder, shown, ofEnded, ofRunning)) rmSync(join(folder.path, name));
  for (const name of [...ofRunning, ...ofEnded].flatMap(({ names }) => names)) {
    if (!wanted.has(name) && !Object.hasOwn(writable, name)) folder.unlink(name);
  }
  const names = [...wanted].filter((name) => !Object.hasOwn(writable, name));
  const hidden = showsFiles(opened.manifest) ? linkNames(folder, opened, names) : [];
  fillWritable(folder, opened, "replace links");
  for (const { path } of ended) rmSync(path, { force: true });
  return hidden.filter((name) => Object.hasOwn(shown, name));
}

/** Links `names` into the service's view, or into the package if it has no view. Returns the names that are occupied. */
function linkNames(folder: LinkedFolder, opened: Package, names: readonly string[]): string[] {
  const { service, tree } = opened.manifest;
  const shown = tree?.shown ?? {};
  const view = viewedPackage(service) === undefined ? undefined : viewedFiles(service);
  const linked: Record<string, true> = Object.create(null);
  const hidden: string[] = [];
  for (const name of names.toSorted()) {
    // One link serves a name that is a file in one release and a folder in another.
    if (isBehindLink(name, linked)) continue;
    const direct = Object.hasOwn(shown, name) ? join(opened.path, shown[name]!) : undefined;
    const file = view === undefined ? direct : join(view, name);
    if (file === undefined) continue;
    if (folder.link(name, file)) linked[name] = true;
    else hidden.push(name);
  }
  return hidden;
}

/**
 * Returns the names of `shown` that hold an unchanged copy which only ended releases have asked for. The copy of a
 * refused release would otherwise hide the packed file for good.
 */
function untouchedSeeds(
  folder: LinkedFolder,
  shown: object,
  ended: readonly LinkRecord[],
  running: readonly LinkRecord[],
): Set<string> {
  const untouched = ended.flatMap(({ seeds }) => Object.entries(seeds)).filter(([name, sha256]) =>
    Object.hasOwn(shown, name) && !running.some(({ seeds }) => Object.hasOwn(seeds, name)) &&
    folder.entry(name)?.isFile() && orElse(() => atOnce(hashing(sourceFile(join(folder.path, name)))) === sha256, false)
  );
  return new Set(untouched.map(([name]) => name));
}
