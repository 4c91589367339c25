import type { FolderMount } from "../sys/mod.ts";
import type { NetworkChoice, ResourceLimits } from "./capsid_settings.ts";
import type { CapLimits, LentLimits } from "./lent_limits.ts";

/** The mechanism that confines an instance. */
export type SandboxLevel = "bubblewrap" | "landlock" | "none";

/** The files that an instance sees: the whole machine without the cell home, or only the listed paths. */
export type SandboxView = "machine" | "own";

/** The sandbox of one instance. It is plain data: the agent stores it as JSON for its successor. */
export interface SandboxPlan {
  /** The instance id, SERVICE@NUMBER. */
  readonly instance: string;
  readonly level: SandboxLevel;
  readonly view: SandboxView;
  /** The folders that are hidden in both views, except for the paths of `read` and `write` inside them. */
  readonly hidden: readonly string[];
  /**
   * The files and folders that the instance may read and execute. In the view "own" this includes the system's files,
   * but not /proc, /dev and /tmp.
   */
  readonly read: readonly string[];
  /**
   * Under Landlock: the folders that the instance may list. bubblewrap shows the parents of each path in `read` anyway.
   */
  readonly list?: readonly string[];
  /** Under bubblewrap: the symlinks to installed programs that no folder of `read` or `write` shows, and their targets. */
  readonly links?: { readonly [path: string]: string };
  /** The variables with which the instance finds its installed programs. */
  readonly env?: { readonly [name: string]: string };
  /** Files and folders to read, execute and change. */
  readonly write: readonly string[];
  /** The one folder in `run/` that the instance may write, for its sockets. It is in `write`, too. */
  readonly ownFolder: string;
  /** The folders of the home that the instance sees in place of others. They apply at every level. */
  readonly mounts?: readonly FolderMount[];
  /** Under bubblewrap: the agent's copies that stand in for paths of `read` (`dns_resolver_files.ts`). */
  readonly copies?: { readonly [path: string]: string };
  /**
   * Under Landlock: the inodes of the resolver's files at the start. The instance cannot read files that replace them.
   */
  readonly resolverInodes?: { readonly [path: string]: number };
  readonly network: NetworkChoice;
  /**
   * Set if the worker runs an image (`lib/image/container`). The sandbox then has its own network, and the worker is root
   * in it, without a seccomp filter.
   */
  readonly container?: {
    readonly hasOutbound: boolean;
    /** The result of `freeSubnet`. @default USUAL_SUBNET */
    readonly subnet?: string;
    readonly hostPaths?: HostPaths;
  };
  /** Under bubblewrap in the view "own": whether it keeps the IPC namespace in which it starts. See `shareIpc`. */
  readonly sharesIpc?: boolean;
  /** In the view "machine": whether it may signal other sandboxes. Landlock cannot let it into only one of them. */
  readonly reachesOutside?: boolean;
  readonly limits: ResourceLimits;
  /** Whether a limit that the machine cannot enforce is an error and not a warning. */
  readonly isRequired: boolean;
  /** Whether the release was installed from a third party. */
  readonly isInstalled?: boolean;
  /** Set for a limited person's code (`confined_sandbox.ts`). */
  readonly confined?: {
    readonly realm: string;
    /** The limits that it shares with the other confined services of its application. */
    readonly cap?: CapLimits;
    /** Set if it has a way out. `closed` are the IPv4 networks that it does not reach, such as "10.0.0.0/8". */
    readonly outbound?: { readonly subnet: string; readonly closed: readonly string[] };
  };
  /** Set for a stranger's code (`lent_sandbox.ts`). It sees `runFolder` as `run/`, and `workFolder` is scratch space. */
  readonly lent?: LentLimits & { readonly runFolder: string; readonly workFolder: string };
}

/** The service of a plan's instance. */
export function serviceOfPlan({ instance }: Pick<SandboxPlan, "instance">): string {
  return instance.split("@")[0]!;
}

/** The network of the worker itself. That of an image or of confined code reaches other nodes only through its agent. */
export function workerNetwork(
  { network, container, confined }: Pick<SandboxPlan, "network" | "container" | "confined">,
): NetworkChoice {
  return network === "all" && (container ?? confined) !== undefined ? "cluster" : network;
}

/** A program to start. */
export interface Launch {
  readonly command: readonly string[];
  readonly env: { readonly [name: string]: string };
  /** Open files that the program gets as descriptors 3, 4 and so on. The caller closes them after the start. */
  readonly files: readonly number[];
  /** The working directory, by the path that it has in the sandbox. @default that of the caller */
  readonly folder?: string;
}

/** One way to confine a worker. */
export interface Confiner {
  /**
   * Returns why this confiner does not work on this machine with this network setting; undefined if it works. Results
   * are cached.
   */
  problem(network: NetworkChoice): string | undefined;
  /** False if a worker gets a /tmp in memory whose size this machine cannot bound. */
  boundsTemporaryFiles(): boolean;
  /** The launch that runs `worker` under `plan`. The variables of `worker` must not reach a process outside of the sandbox. */
  wrap(plan: SandboxPlan, worker: Launch): Launch;
}

/** A path of the machine, as written and without links. `identity` tells its file from another at the same path. */
interface HostPath {
  readonly path: string;
  readonly real: string;
  readonly identity: string;
}

/** The folders and single devices that an image gets from its machine. `target` is a path in the image. */
export interface HostPaths {
  readonly folders: readonly (HostPath & { readonly target: string; readonly isReadOnly: boolean })[];
  readonly devices: readonly HostPath[];
}

/** Where a worker sees the folder with this index. Each has its own place, since one may lie in another. */
export function hostFolderPlace(index: number): string {
  return `/.host/${index}`;
}
