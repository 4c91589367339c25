import { lstatSync, readdirSync } from "node:fs";
import { join, posix } from "node:path";
import { filledTemplates, logFailure, ownAddress, plainVariables, SECOND, withSecretWords } from "../../base/mod.ts";
import { FIRST_FILE, type Launch, removeTree, type ResourceLimits, USUAL_SUBNET } from "../../host/sandbox/mod.ts";
import { anonymousFile, ownsDevices, type ProcessEntry, seccompFilter } from "../../host/sys/mod.ts";
import { mountProc, remountDevicesReadOnly } from "../../host/sys/namespaces/mod.ts";
import { holdRoot } from "../store/mod.ts";
import {
  assertExecutable,
  containerOptions,
  type ContainerProcess,
  fullCommand,
  identityOptions,
  withImageEntrypoint,
} from "./container_command.ts";
import {
  addressOf,
  containerAddress,
  DNS_PORT,
  hostTable,
  type NameSources,
  networkFiles,
  type NetworkNames,
  outboundNameServer,
  setUpNetwork,
} from "./container_network.ts";
import type { ContainerOrder } from "./container_order.ts";
import { mountRoot, type RootOptions, type RootView } from "./container_root.ts";
import { killInRoot, signalJoined, signalNamed, signalProgram } from "./container_signals.ts";
import { canTakeTerminal, joinProcesses, recordRunningContainer } from "./running_container.ts";
import { mentionsUsers, userHint } from "./user_hint.ts";
import { kernelFileOptions } from "./kernel_files.ts";
import {
  changesIn,
  linkPlace,
  placesIn,
  recordStart,
  removeKeptPidFiles,
  type Start,
  takePlace,
} from "./kept_files.ts";
import { DEFAULT_PATH } from "../format/mod.ts";
import { leadToWorker, type WorkerPorts } from "./peer_network.ts";

const HOSTNAME_LENGTH_MAX = 63;
/** The assumed start time of a sidecar that starts again while its instance is ready. */
const RESTART_MS = 5 * SECOND;
/** Makes bubblewrap pid 1 and the owner of the terminal. As any other process, it would die of the user's Ctrl-C. */
const TERMINAL_LAUNCHER: readonly string[] = ["unshare", "--pid", "--kill-child", "--mount-proc", "setsid", "--ctty"];

/** The settings that replace those of an image. */
interface ImageOverrides {
  readonly entrypoint?: readonly string[] | undefined;
  readonly user?: string | undefined;
  readonly workdir?: string | undefined;
}

/** The settings of a release that concern its container. */
export interface ContainerSettings
  extends ImageOverrides, Pick<RootOptions, "dataFolder" | "filesFolder" | "volumes" | "mounts"> {
  readonly service: string;
  /** The name without a prefix or a stage, by which a sidecar reaches the program. */
  readonly shortName: string;
  /** The port at which the program listens, unless it reads `$PORT`. */
  readonly port?: number;
  readonly expose?: readonly number[];
  readonly uses: readonly string[];
  readonly peers?: NetworkNames["peers"];
  /** Whether the program gets the `addresses` as variables. Templates can always name them. @default true */
  readonly hasPortVariables?: boolean;
  readonly limits: ResourceLimits;
  /** Whether the container runs a command of `cell exec` or `before_release`. */
  readonly isTask: boolean;
  /** Whether a task sees the files that the last instance has written. Its own changes are never kept. @default false */
  readonly seesKeptFiles?: boolean;
}

/** The root and the network in which a worker runs the programs of an image, one at a time. It starts none itself. */
export class Container {
  /** The address at which the worker reaches the program. */
  readonly host: string;
  /** The variables with the program's own address and those of `uses`. The caller adds them before `launch`. */
  readonly addresses: Record<string, string>;
  /** The port at which the program was found to listen, if its settings name none. */
  foundPort: number | undefined;
  readonly #hostname: string;
  readonly #workdir: string;
  readonly #subnet: string;
  /** See `RootView.machineOptions`. */
  #machineOptions: readonly string[] = [];
  #mounted: RootView | undefined;
  /** The instance's place in the kept folder, and this root's folder in it. */
  #kept: { readonly place: string; readonly changes: string } | undefined;
  /** The instance's roots that wait for it to be ready, with the times of their starts. All siblings share it. */
  #starting = { isReady: false, sinceMs: new Map<string, number>() };
  /** Whether the last launch has started a program named `init`. */
  #isInit = false;
  #output: "none" | "other" | "about users" = "none";

  private constructor(
    private readonly order: ContainerOrder,
    private readonly settings: ContainerSettings,
    private readonly log: (line: string) => void,
  ) {
    this.#subnet = order.subnet ?? USUAL_SUBNET;
    this.host = containerAddress(this.#subnet);
    this.addresses = { ...order.running?.addresses };
    this.#hostname = settings.service.slice(0, HOSTNAME_LENGTH_MAX);
    this.#workdir = posix.resolve("/", settings.workdir ?? order.config.workdir);
  }

  /** Sets up the sandbox of this worker. Throws FAILED_PRECONDITION if the settings do not fit the image. */
  static async open(
    order: ContainerOrder,
    settings: ContainerSettings,
    log: (line: string) => void,
  ): Promise<Container> {
    const container = new Container(order, settings, log);
    if (container.isShared) return container;
    // Images expect Docker's mask, whichever one the agent has.
    process.umask(0o022);
    for (const { root } of [order, ...Object.values(order.sidecars ?? {})]) holdRoot(root);
    mountProc();
    // Under an agent of root, the image's user owns the machine's devices.
    if (ownsDevices()) remountDevicesReadOnly();
    setUpNetwork(container.#subnet, order, log);
    container.#machineOptions = kernelFileOptions(settings.limits);
    const place = placeFor(order, settings);
    container.#kept = place === undefined ? undefined : { place, changes: changesIn(place) };
    await container.prepareStart();
    return container;
  }

  /**
   * Returns the container of a sidecar, with the same network, volumes and variables. `prepareStart` gives it a root of its
   * own. A sidecar with an image has `own` settings in place of the program's.
   */
  sibling(name: string, own: ImageOverrides | undefined): Container {
    const { entrypoint, user, workdir } = own ?? this.settings;
    const order = { ...this.order, ...own && this.order.sidecars![name]! };
    const sibling = new Container(order, { ...this.settings, entrypoint, user, workdir }, this.log);
    sibling.#machineOptions = this.#machineOptions;
    sibling.#kept = this.#kept && { ...this.#kept, changes: changesIn(this.#kept.place, name) };
    sibling.#starting = this.#starting;
    const { HOST: _host, PORT: _port, ...ofUses } = this.addresses;
    Object.assign(sibling.addresses, ofUses);
    return sibling;
  }

  /** Returns a view of this container whose launches join the running program, as those of `cell exec` do. */
  joined(): Container {
    const running = { view: this.#view(), addresses: this.addresses };
    return new Container({ ...this.order, running }, { ...this.settings, isTask: true }, this.log);
  }

  /** Returns a command that first runs the shell script at `path` in /dev/shm, if there is one. */
  withSourced(path: string, command: readonly string[]): readonly string[] {
    const script = lstatSync(join(this.#view().sharedMemory, posix.basename(path)), { throwIfNoEntry: false });
    return script ? ["sh", "-c", '. "$0" && exec "$@"', path, ...command] : command;
  }

  /** The TCP ports that the image and those of its sidecars expose. */
  get exposedPorts(): number[] {
    return [
      ...new Set([this.order, ...Object.values(this.order.sidecars ?? {})].flatMap(({ config }) => config.ports)),
    ];
  }

  /** The signal that the image asks for at a stop. */
  get stopSignal(): NodeJS.Signals {
    return signalNamed(this.order.config.stopSignal) ?? "SIGTERM";
  }

  /** Whether the root, the processes and the network belong to a running instance, which also has the tunnels of `uses`. */
  get isShared(): boolean {
    return this.order.running !== undefined;
  }

  /** Whether the terminal of a command becomes its controlling one, so that the kernel turns Ctrl-C into a signal. */
  get takesTerminal(): boolean {
    return !this.isShared || canTakeTerminal(this.#view());
  }

  /** The port at which the program listens; undefined if any free one will do, or if a task runs without it. */
  get port(): number | undefined {
    return this.settings.isTask && !this.isShared ? undefined : this.settings.port ?? this.foundPort;
  }

  /** The ports that no tunnel may take from the program. */
  get ownPorts(): number[] {
    const { isTask, port, expose = [] } = this.settings;
    return isTask ? [] : [port ?? [], expose].flat();
  }

  /** The service's secrets and plain variables, without the image's own. */
  get secrets(): Record<string, string> {
    return plainVariables(this.order.env);
  }

  /** The other services of the shared network. */
  get peers(): string[] {
    return Object.keys(this.settings.peers ?? {}).filter((peer) => peer !== this.settings.shortName);
  }

  /** The address to which the name of a peer, or of a service in `uses`, resolves. */
  hostOf(service: string): string {
    return addressOf(this.#subnet, this.#names(), service);
  }

  get nameSources(): NameSources {
    const outbound = this.order.hasOutbound ? { host: outboundNameServer(this.#subnet), port: DNS_PORT } : undefined;
    return { hosts: hostTable(this.#subnet, this.#names()), outbound };
  }

  /** See `leadToWorker`. */
  leadToWorker(ports: WorkerPorts): void {
    leadToWorker(this.#subnet, ports);
  }

  /** The whole command for `[cell] command`. Throws FAILED_PRECONDITION if the image lacks its program. */
  withEntrypoint(command: readonly string[]): string[] {
    const words = fullCommand(this.order.config, this.settings.entrypoint, command);
    assertExecutable(words[0]!, this.#process({}));
    return words;
  }

  /**
   * The launch that runs a command in the container. A terminal must not yet be the controlling one of a session.
   * Throws FAILED_PRECONDITION if the image lacks the program.
   */
  launch(written: readonly string[], env: Readonly<Record<string, string>>, hasTerminal = false): Launch {
    const { entrypoint, cmd } = this.order.config;
    // The `/init` of s6-overlay insists on being pid 1, which a task is not.
    const skipsInit = this.settings.isTask && entrypoint[0] === "/init";
    const command = withImageEntrypoint({ entrypoint: entrypoint.slice(skipsInit ? 1 : 0), cmd }, written);
    const described = this.#process(env);
    assertExecutable(command[0]!, described);
    this.#isInit = posix.basename(command[0]!) === "init";
    const { bubblewrap, running } = this.order;
    const words = withSecretWords(command, described.env);
    const files = [anonymousFile(containerOptions(described)), anonymousFile(seccompFilter({ hasOneUser: true }))];
    const options = ["--args", String(FIRST_FILE), "--seccomp", String(FIRST_FILE + 1)];
    const surroundings = { env: { PATH: DEFAULT_PATH }, folder: "/" };
    if (running !== undefined) {
      const joined = joinProcesses(running.view, [bubblewrap, ...options], files, hasTerminal);
      return { ...surroundings, command: [...joined.command, ...words], files: joined.files };
    }
    // There is no `--die-with-parent`: a server may outlive the shell before it, and the worker's end takes all with it.
    const launcher = hasTerminal
      ? [...TERMINAL_LAUNCHER, bubblewrap]
      : [bubblewrap, "--unshare-pid", "--new-session", ...this.#programPid() === 1 ? ["--as-pid-1"] : []];
    return {
      ...surroundings,
      command: [...launcher, ...identityOptions(described), ...options, "--", ...words],
      files,
    };
  }

  /** See `signalProgram`. */
  signal(processes: readonly ProcessEntry[], signal: NodeJS.Signals, to: "program" | "group"): number[] {
    return this.isShared ? signalJoined(processes, signal) : signalProgram(processes, this.#programPid(), signal, to);
  }

  /** Kills the processes of this container, and spares those of its siblings. True if none was left. */
  kill(processes: readonly ProcessEntry[]): boolean {
    return killInRoot(processes, this.#view().path).length === 0;
  }

  /** Mounts the root at the first call, and empties /dev/shm. No program may run. */
  async prepareStart(): Promise<void> {
    const fromMs = Date.now();
    this.#mounted ??= await this.#mountRoot();
    this.emptySharedMemory();
    if (this.#kept === undefined || this.settings.isTask) return;
    const { isReady, sinceMs } = this.#starting;
    if (!isReady) sinceMs.set(this.#kept.changes, fromMs);
    this.#record(this.#kept.changes, { fromMs, ...isReady && { untilMs: fromMs + RESTART_MS } });
  }

  /** Frees the memory that earlier programs have left in /dev/shm. No program may run. */
  emptySharedMemory(): void {
    const { sharedMemory } = this.#view();
    for (const name of readdirSync(sharedMemory)) removeTree(join(sharedMemory, name));
  }

  /** Records that the instance has started, with its sidecars. The files that they write from now on may be data. */
  markReady(): void {
    this.#starting.isReady = true;
    for (const [changes, fromMs] of this.#starting.sinceMs) this.#record(changes, { fromMs, untilMs: Date.now() });
  }

  #record(changes: string, start: Start): void {
    logFailure(this.log, "warn: recording the start of the container", () => recordStart(changes, start));
  }

  #mountRoot(): Promise<RootView> {
    const { order: { root, scratchFolder, config, sidecars = {}, hostPaths }, settings } = this;
    if (this.#kept !== undefined && !settings.isTask) {
      for (const path of removeKeptPidFiles(this.#kept.changes)) {
        this.log(`removed ${path}, which an earlier process has left`);
      }
    }
    return mountRoot({
      ...settings,
      imageRoot: root,
      sidecarRoots: Object.values(sidecars).map((one) => one.root),
      secrets: this.secrets,
      hostFolders: hostPaths?.folders,
      scratchFolder,
      changes: this.#kept?.changes,
      keepsChanges: !settings.isTask,
      user: settings.user ?? config.user,
      workdir: this.#workdir,
      settingsFiles: networkFiles(this.#subnet, this.#names()),
    });
  }

  /** Lets `cell exec` enter the container from now on. */
  share(): void {
    logFailure(this.log, "warn: cell exec will not reach this instance", () => {
      recordRunningContainer(this.order.scratchFolder, { view: this.#view(), addresses: this.addresses });
    });
  }

  /** Takes note of the program's output, for `advice`. */
  observe(output: string): void {
    if (this.#output !== "about users") this.#output = mentionsUsers(output) ? "about users" : "other";
  }

  /** The text to append to a failure of the program; may be empty. */
  get advice(): string {
    const { uid } = this.#view().user;
    // As root, an entrypoint that drops its privileges starts itself again for ever, and says nothing of it.
    return this.#output === "about users" || (uid === 0 && this.#output === "none") ? `. ${userHint(uid)}` : "";
  }

  #names(): NetworkNames {
    const { shortName, uses, peers } = this.settings;
    return { own: [this.#hostname, shortName, ...Object.keys(this.order.sidecars ?? {})], shortName, uses, peers };
  }

  #view(): RootView {
    return this.order.running?.view ??
      { ...this.#mounted!, machineOptions: this.#machineOptions, devices: this.order.hostPaths?.devices };
  }

  /** bubblewrap is pid 1, unless the program is an init, or the image has the `/init` of s6-overlay. */
  #programPid(): number {
    if (this.settings.isTask) return 2;
    return this.#isInit || lstatSync(join(this.order.root, "init"), { throwIfNoEntry: false }) ? 1 : 2;
  }

  #process(ofRun: Readonly<Record<string, string>>): ContainerProcess {
    const view = this.#view();
    const hostname = this.#hostname;
    const defaults = { PATH: DEFAULT_PATH, HOME: view.user.home, HOSTNAME: hostname, PYTHONUNBUFFERED: "1" };
    // The service's variables replace the addresses, because images give HOST and DB_HOST meanings of their own.
    const { PORT } = this.addresses;
    const chosenPort = this.port === undefined && PORT !== undefined && { PORT };
    const own = ownAddress("0.0.0.0", this.settings.port ?? PORT);
    const env = {
      ...defaults,
      ...this.order.config.env,
      ...this.settings.hasPortVariables !== false && this.addresses,
      ...this.order.env,
      ...filledTemplates(this.order.env, { ...this.addresses, ...plainVariables(this.order.env), ...own }),
      ...chosenPort,
      ...ofRun,
    };
    return {
      view,
      hostname,
      workdir: this.#workdir,
      env,
      hasMemoryLimit: this.settings.limits.memoryBytes !== undefined,
    };
  }
}

/** Returns the place in the kept folder whose files a container gets. An instance takes it for itself. */
function placeFor({ keptFolder, scratchFolder }: ContainerOrder, settings: ContainerSettings): string | undefined {
  if (keptFolder === undefined) return undefined;
  if (settings.isTask) return settings.seesKeptFiles ? placesIn(keptFolder)[0] : undefined;
  const place = takePlace(keptFolder);
  linkPlace(scratchFolder, place);
  return place;
}
