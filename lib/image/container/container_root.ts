import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join, relative } from "node:path";
import {
  CellError,
  errorCode,
  hostMountOf,
  isSecretPlaceholder,
  MIB,
  toCellError,
  tolerating,
  withSecrets,
} from "../../base/mod.ts";
import { hostFolderPlace, type HostPaths, isWithin, removeTree } from "../../host/sandbox/mod.ts";
import { bindMount, freezeMounts, makeMountReadOnly, mountOverlay } from "../../host/sys/namespaces/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { resolveInRoot } from "../store/mod.ts";
import { chooseUser, type ContainerUser } from "./container_user.ts";
import { type PinnedPath, pinPath } from "./pinned_path.ts";
import { hasFiles, openVolume } from "./volumes.ts";
import { hasIdentity } from "./host_path_presence.ts";

/** The folders that bubblewrap fills. It would follow links in their place. */
const KERNEL_FOLDERS: readonly string[] = ["/proc", "/dev", "/sys"];
const ACCOUNTS_BYTES_MAX = 1 * MIB;

/** The options of `mountRoot`. */
export interface RootOptions {
  readonly imageRoot: string;
  /** The images that fill a volume which `imageRoot` leaves empty. @default [] */
  readonly sidecarRoots?: readonly string[];
  readonly scratchFolder: string;
  /** The folder with the changes that the root has had so far (`changesIn`). */
  readonly changes: string | undefined;
  /** Whether new changes go into `changes` too, and not into the scratch folder. */
  readonly keepsChanges: boolean;
  readonly dataFolder: string;
  /** The folder of the packed files. It is mounted read-only. */
  readonly filesFolder: string;
  readonly volumes: readonly string[];
  readonly mounts: { readonly [target: string]: string };
  /** The values for `{secret:NAME}` in `mounts`. */
  readonly secrets: Readonly<Record<string, string>>;
  /** The machine's folders in `mounts`. */
  readonly hostFolders?: HostPaths["folders"] | undefined;
  readonly user: string;
  readonly workdir: string;
  /** Files to replace in /etc, by name, even if /etc is a volume or a mount. */
  readonly settingsFiles: { readonly [name: string]: string };
}

/** A mounted root, by its paths in the worker's sandbox. */
export interface RootView {
  readonly path: string;
  /** The folder that becomes /dev/shm. */
  readonly sharedMemory: string;
  readonly user: ContainerUser;
  /** bubblewrap's options for /sys. Absent in the record of a worker that shows only the processors. */
  readonly machineOptions?: readonly string[];
  readonly devices?: HostPaths["devices"] | undefined;
}

/** Mounts a writable view of an image, with its volumes and packed files. It lasts as long as the sandbox. */
export async function mountRoot(options: RootOptions): Promise<RootView> {
  const { imageRoot, changes, keepsChanges } = options;
  const scratch = mkdtempSync(`${options.scratchFolder}/`);
  const sharedMemory = mkdtempSync("/dev/shm/");
  const earlier = changes === undefined || keepsChanges ? [] : [join(changes, "upper")].filter(existsSync);
  const path = mountOverlay([...earlier, imageRoot], join(scratch, "root"), keepsChanges ? changes : undefined);
  const overlays: string[] = [];
  const overlay = (lower: string): string => {
    overlays.push(mountOverlay([lower], join(scratch, String(overlays.length))));
    return overlays.at(-1)!;
  };
  const user = writeSystemFiles(path, options);
  await mountTargets(path, options, overlay);
  await explaining(`the working directory ${options.workdir}`, () => makeFolder(path, options.workdir));
  for (const packed of overlays) makeMountReadOnly(packed);
  return { path, sharedMemory, user };
}

/** Runs before anything is mounted, so no other process can change the root. */
function writeSystemFiles(root: string, options: RootOptions): ContainerUser {
  for (const folder of KERNEL_FOLDERS) {
    rmSync(join(root, folder), { recursive: true, force: true });
    mkdirSync(join(root, folder));
  }
  makeFolder(root, "/tmp");
  const found = { passwd: readAccounts(root, "/etc/passwd"), group: readAccounts(root, "/etc/group") };
  const { user, accounts } = chooseUser(options.user, found, options.volumes);
  using etc = pinTarget(root, "/etc", "folder");
  for (const name of ["passwd", "group"] as const) {
    // The next start reads these again, so a power cut must not leave them empty.
    if (accounts[name] !== found[name]) replaceFile(join(etc.path, name), Buffer.from(accounts[name], "latin1"), 0o644);
  }
  for (const [name, text] of Object.entries(options.settingsFiles)) {
    rmSync(join(etc.path, name), { recursive: true, force: true });
    writeFileSync(join(etc.path, name), text, { flag: "wx", encoding: "latin1" });
  }
  // Programs look for these two to learn their mounts, and that they run in a container.
  tolerating(["EEXIST"], () => symlinkSync("/proc/mounts", join(etc.path, "mtab")));
  tolerating(["EEXIST"], () => writeFileSync(join(root, ".dockerenv"), "", { flag: "wx" }));
  return user;
}

function readAccounts(root: string, name: string): string {
  const path = resolveInRoot(root, name);
  const entry = lstatSync(path, { throwIfNoEntry: false });
  if (entry === undefined) return "";
  if (entry.isFile() && entry.size <= ACCOUNTS_BYTES_MAX) return readFileSync(path, "latin1");
  throw new CellError("FAILED_PRECONDITION", `${name} of the image: expected a file of at most 1 MiB`);
}

async function mountTargets(root: string, options: RootOptions, overlay: (lower: string) => string): Promise<void> {
  const { mounts, dataFolder, filesFolder, imageRoot, sidecarRoots } = options;
  const volumes = distinctVolumes(root, options);
  // A folder is mounted before the targets that lie in it.
  const targets = [...volumes, ...Object.keys(mounts)].map((target) => ({ target, place: placeOf(root, target) }))
    .sort((one, other) => one.place.length - other.place.length);
  for (const { target, place } of targets) {
    await explaining(`mounting ${target}`, async () => {
      const packed = mounts[target];
      if (packed && isSecretPlaceholder(packed)) return mountSecret(root, target, withSecrets(packed, options.secrets));
      using volume = packed === undefined
        ? await openVolume(dataFolder, target, imageRoot, volumes, sidecarRoots)
        : undefined;
      const ofHost = packed && hostMountOf(packed);
      const source = volume?.path ?? (ofHost ? hostFolderOf(options, target) : packedPath(filesFolder, packed!));
      using point = pinTarget(root, target, statSync(source).isDirectory() ? "folder" : "file");
      const kept = place === placeOf(root, "/etc") ? Object.keys(options.settingsFiles) : [];
      // A packed folder is read-only, so the mount points in it are made in an overlay.
      const hasPoints = kept.length > 0 || targets.some((other) => other.place.startsWith(`${place}/`));
      bindMount(!volume && !ofHost && hasPoints ? overlay(source) : source, point.path);
      if (ofHost && ofHost.isReadOnly) freezeMountAt(root, target);
      for (const name of kept) {
        // `point` still leads to the folder beneath the mount.
        using hidden = pinPath(point.path, name, "file");
        using visible = pinTarget(root, join(target, name), "file");
        bindMount(hidden.path, visible.path);
      }
    });
  }
}

/** Returns the worker's view of a folder of the machine, unless an image has swapped it since the agent's checks. */
function hostFolderOf({ hostFolders = [] }: RootOptions, target: string): string {
  const index = hostFolders.findIndex((folder) => folder.target === target);
  const { path, identity } = hostFolders[index]!;
  if (hasIdentity(statSync(hostFolderPlace(index)), identity)) return hostFolderPlace(index);
  throw new CellError("FAILED_PRECONDITION", `${path} was replaced during the start`);
}

function freezeMountAt(root: string, target: string): void {
  using mounted = pinTarget(root, target, statSync(resolveInRoot(root, target)).isDirectory() ? "folder" : "file");
  freezeMounts(mounted.path);
}

/** Returns one volume for each place. If links in the image join several, an empty one must not hide one with files. */
function distinctVolumes(root: string, { volumes, dataFolder }: RootOptions): string[] {
  return [...Map.groupBy(volumes, (target) => placeOf(root, target)).values()].map((joined) =>
    joined.length > 1 && joined.findLast((target) => hasFiles(dataFolder, target, volumes)) || joined.at(-1)!
  );
}

/** Mounts a file that exists only in memory, and has no other name. */
function mountSecret(root: string, target: string, value: string): void {
  using cleanup = new DisposableStack();
  const file = join(cleanup.adopt(mkdtempSync("/dev/shm/"), removeTree), "secret");
  writeFileSync(file, value, { mode: 0o400 });
  using point = pinTarget(root, target, "file");
  bindMount(file, point.path);
}

function packedPath(filesFolder: string, name: string): string {
  const path = realpathSync(join(filesFolder, name));
  if (isWithin(path, realpathSync(filesFolder))) return path;
  throw new CellError("FAILED_PRECONDITION", `${name} is not among the service's files`);
}

/** The absolute path in the container to which `target` leads, without links. */
function placeOf(root: string, target: string): string {
  return join("/", relative(root, resolveInRoot(root, target)));
}

function pinTarget(root: string, target: string, kind: "folder" | "file"): PinnedPath {
  const place = placeOf(root, target);
  if (place !== "/" && !isOfKernel(place)) return pinPath(root, place, kind);
  throw new CellError("FAILED_PRECONDITION", `in the image, ${target} is a link to ${place}`);
}

function makeFolder(root: string, target: string): void {
  const place = placeOf(root, target);
  if (!isOfKernel(place)) pinPath(root, place, "folder")[Symbol.dispose]();
}

function isOfKernel(place: string): boolean {
  return KERNEL_FOLDERS.some((folder) => isWithin(place, folder));
}

async function explaining(subject: string, work: () => void | Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    const isReadOnly = errorCode(error) === "EROFS";
    const why = isReadOnly
      ? "it lies in a read-only folder of the machine. Create it there"
      : toCellError(error).message;
    throw new CellError("FAILED_PRECONDITION", `${subject}: ${why}`, { cause: error });
  }
}
