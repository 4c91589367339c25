import type { Todo } from "../proposal/mod.ts";
import type { Entry } from "./entry.ts";

/** The meaning of the keys that are not carried over. The first matching row counts. */
const MEANINGS: readonly [keys: RegExp, meaning: string, isEssential?: true][] = [
  [/^(?:privileged|cap_add|runtime)$/, "an image gets no privileges", true],
  [/^use_api_socket$/, "the Docker socket is not supported", true],
  [/^(?:devices|device_cgroup_rules|gpus)$/, "an image gets only the devices whose paths are in devices", true],
  [/^network_mode$/, "each instance has its own network, and reaches other services by their names", true],
  [/^(?:pid|ipc|uts|cgroup|userns_mode)$/, "an image shares no namespace with the machine or another service", true],
  [/^(?:volumes_from|subpath)$/, "each service has only its own volumes", true],
  [
    /^(?:pre_start|post_start|pre_stop)$/,
    "these commands do not run. Use before_release, or the service's command",
    true,
  ],
  [/^(?:extra_hosts|external_links)$/, "these names do not resolve. Use an address, or a service in uses"],
  [/^dns/, "the image uses the node's name server"],
  [
    /^(?:mem_limit|cpus|pids_limit|limits)$/,
    "the service has no such limit until you set memory, cpu or processes below [cell.capsid]",
  ],
  [/^(?:mem|cpu|oom_|blkio_|ulimits$|sysctls$|shm_size$)/, "the node's defaults apply"],
  [/^(?:cap_drop|security_opt|group_add)$/, "an image always runs in Cell's sandbox, as one user without capabilities"],
  [
    /^(?:read_only|tmpfs)$/,
    "the image's files are writable, and changes outside of volumes stay on disk until a release",
  ],
  [/^(?:labels|label_file|annotations)$/, "nothing reads them, so a proxy's routes and logins in them do not apply"],
  [/^healthcheck$/, "Cell runs the check of a service's program, and none of a sidecar or a job"],
  [/^stop_(?:signal|grace_period)$/, "a sidecar has no such setting of its own"],
  [/^logging$/, "Cell keeps and rotates the output. See cell logs"],
  [/^(?:tty|stdin_open)$/, "the program has no terminal and no input. cell exec has both"],
  [/^init$/, "Cell always starts an init process"],
  [/^pull_policy$/, "each deploy asks the registry for the tag, with volumes only if it has --pull"],
  [/^develop$/, "use cell dev"],
  [/^domainname$/, "the host name is the service's name"],
  [/^(?:ipv[46]_address|ipam)$/, "a service has no fixed address. Call it by its name"],
  [/^platform$/, "each node runs the image for its own processor, and none emulates another"],
  [/^restart(?:_policy)?$/, "Cell starts the program again whenever it ends"],
  [/^(?:driver|driver_opts|external|name)$/, "a volume is a new folder in the service's data folder"],
];

/** Collects the choices and the remaining work of one import. */
export class Notes {
  readonly choices: string[] = [];
  readonly #todos = new Map<string, Todo>();

  /** The notes, each once. */
  get todos(): Todo[] {
    return [...this.#todos.values()];
  }

  /** Notes a difference from Compose with which the project can run. */
  mention(at: string | undefined, text: string, ...lines: string[]): void {
    this.#add({ text, isEssential: false, at }, lines);
  }

  /** Notes work without which the project fails, or lacks its data. */
  demand(at: string | undefined, text: string, ...lines: string[]): void {
    this.#add({ text, isEssential: true, at }, lines);
  }

  /** Asks the user to check the keys of a service whose values may be passwords. */
  plainValues(at: string, service: string, keys: readonly string[]): void {
    if (keys.length === 0) return;
    this.mention(
      at,
      `${service}: cell.toml has these values in plain text. Check that none is secret: ${keys.join(", ")}`,
    );
  }

  /** Withdraws the notes that have this among their lines to paste. */
  withdraw(line: string): void {
    for (const [key, { lines }] of this.#todos) if (lines?.includes(line)) this.#todos.delete(key);
  }

  /** Changes the lines to paste of the notes that have this among them. */
  rewriteWith(line: string, change: (line: string) => string): void {
    for (const [key, todo] of this.#todos) {
      if (todo.lines?.includes(line)) this.#todos.set(key, { ...todo, lines: todo.lines.map(change) });
    }
  }

  /** Withdraws the notes about a place. */
  withdrawAt(place: string): void {
    for (const [key, { at }] of this.#todos) if (at === place) this.#todos.delete(key);
  }

  /** Names each key of a mapping that is not among `carried`, with the consequence. */
  otherKeys(owner: string, entry: Entry, carried: readonly string[]): void {
    for (const [key, { at, value }] of entry.isMapping ? entry.fields() : []) {
      if (carried.includes(key) || key.startsWith("x-")) continue;
      const [, meaning = "Cell has no such setting", matters = false] = MEANINGS.find(([keys]) => keys.test(key)) ?? [];
      const isHarmless = (Array.isArray(value) ? value.map((item) => item.value) : [value]).every((one) =>
        HARMLESS.test(String(one ?? ""))
      );
      this.#add(
        { text: `${owner}: ${key} is not carried over: ${meaning}`, isEssential: matters && !isHarmless, at },
        [],
      );
    }
  }

  #add(todo: Todo, lines: readonly string[]): void {
    const key = `${todo.at} ${todo.text}`;
    this.#todos.set(key, { ...todo, ...lines.length > 0 && { lines } });
  }
}

/** Matches Docker's defaults, and the capabilities that a container with one user does not need. */
const HARMLESS =
  /^(?:|false|bridge|default|private|(?:CAP_)?(?:CHOWN|SETUID|SETGID|DAC_OVERRIDE|FOWNER|NET_BIND_SERVICE|SYS_NICE|SYS_PTRACE|IPC_LOCK))$/;
