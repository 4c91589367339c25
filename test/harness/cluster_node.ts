import { chownSync, mkdirSync } from "node:fs";
import { retryWithin, toCellError } from "../../lib/base/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import {
  AGENT_SCHEMA,
  type CatalogInstance,
  type ClusterStatus,
  type Member,
  type NodeStatus,
} from "../../lib/service/agent_api/mod.ts";
import { createClient } from "../../lib/rpc/mod.ts";
import { COMMAND, CommandMachine } from "./cli_test_machine.ts";
import { processesOf } from "./kill_home_processes.ts";
import type { LanHost } from "./emulated_lan.ts";
import type { CommandOptions } from "./isolated_machine.ts";
import type { Running } from "./running_process.ts";
import type { Finished } from "./run_to_end.ts";
import { until } from "./until.ts";

/** How a node of a test's cluster is laid out. */
export interface ClusterNodeOptions {
  /** @default what node.toml has when it says nothing */
  region?: string;
  /** @default what node.toml has when it says nothing */
  zone?: string;
  /** Further lines for [node]: `capacity = 2`. */
  node?: string[];
  /** Lines for [network], beside or instead of those that keep the node on loopback: `port = 20001`. */
  network?: string[];
  /** What its agent finds in its environment. */
  env?: Record<string, string>;
  /** The machine of a LAN that it is; then nothing is said of its network but `network`. */
  host?: LanHost;
  /** The program that `cell` is there. @default the one under test */
  command?: string[];
}

/**
 * A line for [node], for stories that wait for a worker to report its load or to notice a canary. With it, the instances
 * of a busy machine may count as degraded.
 */
export const QUICK_HEARTBEAT = 'heartbeat = "500ms"';

/** The ports are the kernel's choice, and nobody is looked for beyond the addresses in a token. */
const NETWORK = {
  host: '"127.0.0.1"',
  addresses: '["127.0.0.1"]',
  port: "0",
  gossip_port: "0",
  multicast: "false",
};

/** Even an agent that shares a core with fifty others answers within this. */
const ASK_MS_MAX = 180_000;

/** A machine of its own as far as its home goes: all nodes of a cluster share the loopback interface. */
export class ClusterNode extends CommandMachine {
  /** The program that `cell` is from now on; what runs already goes on with its own. */
  command: string[];

  constructor(readonly name: string, private readonly options: ClusterNodeOptions = {}) {
    super();
    this.command = options.command ?? options.host?.command ?? COMMAND;
    mkdirSync(this.home, { mode: 0o700 });
    this.#giveToUser(this.folder, this.home);
    this.configure();
  }

  override write(name: string, text: string): string {
    const path = super.write(name, text);
    this.#giveToUser(path);
    return path;
  }

  override cell(args: string[], options: CommandOptions = {}): Promise<Finished> {
    return super.cell(args, { command: this.command, ...options });
  }

  override start(args: string[], options: CommandOptions = {}): Running {
    return super.start(args, { command: this.command, ...options });
  }

  /** Writes node.toml anew; the agent reads it when it starts. */
  configure({ region, zone, node = [], network = [] }: ClusterNodeOptions = this.options): void {
    const place = Object.entries({ region, zone }).filter(([, value]) => value !== undefined);
    const given = new Set(network.map((line) => line.split("=")[0]!.trim()));
    const loopback = this.options.host === undefined ? NETWORK : {};
    const defaults = Object.entries(loopback).filter(([key]) => !given.has(key));
    const lines = [
      "[node]",
      `id = "${this.name}"`,
      ...place.map(([key, value]) => `${key} = "${value}"`),
      ...node,
      "[network]",
      ...defaults.map(([key, value]) => `${key} = ${value}`),
      ...network,
    ];
    this.write("home/node.toml", `${lines.join("\n")}\n`);
  }

  /** Runs `cell ...args`, which has to succeed. Its answer may lack the parts of nodes, since many tests stop some. */
  async ok(args: string[], options: CommandOptions = {}): Promise<Finished> {
    const finished = await this.cell(args, options);
    const isPartial = finished.exit === 1 && /^incomplete: /m.test(finished.stderr) &&
      !/^(?:error: |\{)/m.test(finished.stderr);
    if (finished.exit === 0 || isPartial) return finished;
    const command = `cell ${args.join(" ")}`;
    throw new Error(`${this.name}: ${command} exited with ${finished.exit}:\n${finished.stdout}${finished.stderr}`);
  }

  /** The result of a command that prints JSON; undefined where it prints nothing. */
  async json<T>(args: string[]): Promise<T> {
    const { stdout } = await this.ok(args);
    return (stdout === "" ? undefined : JSON.parse(stdout)) as T;
  }

  /** What `cell call` prints, as a value. */
  call<T>(service: string, method: string, ...args: string[]): Promise<T> {
    return this.json<T>(["call", service, method, ...args]);
  }

  /** Starts the agent. */
  async up(): Promise<void> {
    await this.ok(["up"], { env: this.options.env ?? {} });
  }

  /** Writes `source` as NAME.ts and deploys it, which has to succeed. */
  deploy(name: string, source: string, args: string[] = []): Promise<Finished> {
    return this.ok(["deploy", this.write(`${name}.ts`, source), ...args]);
  }

  /**
   * What the agent says, asked from this process: a command for each poll would take the processor from what a test waits
   * for. Where no agent answers, a command asks, which waits for one that starts.
   */
  async ask<T>(method: string, ...args: (string | object)[]): Promise<T> {
    try {
      const client = createClient(await dialUnix(`${this.home}/run/nucleus.sock`), { schema: AGENT_SCHEMA });
      try {
        // The greeting has a short timeout of its own, which a starved agent misses.
        await retryWithin(ASK_MS_MAX, () => client.hello(), (error) => toCellError(error).code === "DEADLINE_EXCEEDED");
        return await client.call(method, args, { timeoutMs: ASK_MS_MAX }) as T;
      } finally {
        await client.close();
      }
    } catch (error) {
      if (toCellError(error).code !== "UNAVAILABLE") throw error;
      return this.call<T>("nucleus", method, ...args.map((arg) => typeof arg === "string" ? arg : JSON.stringify(arg)));
    }
  }

  status(): Promise<NodeStatus> {
    return this.ask("status");
  }

  cluster(): Promise<ClusterStatus> {
    return this.ask("cluster");
  }

  members(): Promise<Member[]> {
    return this.ask("members");
  }

  /** The instances of a service, of all nodes, that this node knows. */
  discover(service: string): Promise<CatalogInstance[]> {
    return this.ask("discover", service);
  }

  /** Makes a token that `uses` nodes may join with. */
  async token(uses = 1): Promise<string> {
    return (await this.call<{ token: string }>("nucleus", "createToken", `{"uses":${uses}}`)).token;
  }

  /** Becomes a member of the cluster that the token is of. */
  async join(token: string): Promise<void> {
    await this.call("nucleus", "join", token);
  }

  /** Pids of the agent, its workers, and whatever else runs with this home. */
  pids(): number[] {
    return processesOf(this.home);
  }

  async agentPid(): Promise<number> {
    return (await this.status()).pid;
  }

  /** SIGKILL to the agent alone; its workers go on. Resolves when it is gone. */
  async killAgent(): Promise<void> {
    const pid = await this.agentPid();
    process.kill(pid, "SIGKILL");
    await until(() => !this.pids().includes(pid), `the agent of ${this.name} to end`);
  }

  /** SIGKILL to everything at once, as when the power goes. Resolves when nothing is left. */
  async kill(): Promise<void> {
    await until(() => {
      const pids = this.pids();
      for (const pid of pids) signal(pid, "SIGKILL");
      return pids.length === 0;
    }, `everything of ${this.name} to end`);
  }

  /** Stops the agent and its workers in their tracks: to others the machine hangs. */
  freeze(): void {
    for (const pid of this.pids()) signal(pid, "SIGSTOP");
  }

  /** Lets them go on. */
  thaw(): void {
    for (const pid of this.pids()) signal(pid, "SIGCONT");
  }

  #giveToUser(...paths: string[]): void {
    const user = this.options.host?.user;
    if (user !== undefined) { for (const path of paths) chownSync(path, user, user); }
  }
}

/** Signals a process that may have ended. */
export function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch {
    // It has ended by itself.
  }
}
