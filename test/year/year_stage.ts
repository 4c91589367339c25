import { chmodSync, mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import type { NotifyStatus } from "../../lib/service/agent_api/mod.ts";
import { HomeNetwork } from "../harness/home_network.ts";
import { ADDRESSES, type HomeMachine, INTERNET_ADDRESS, until } from "../harness/mod.ts";
import { startNamespaceRelay } from "../harness/namespace_relay.ts";
import { Pebble, type PebbleOptions } from "../https/fixtures/pebble.ts";
import { Receiver } from "../notify/receiver.ts";
import { recipe } from "../recipes/manual.ts";
import { connectSsh } from "../tutorials/fixtures/connect_reader.ts";
import { Reader } from "../tutorials/fixtures/reader.ts";
import { Server } from "./server.ts";

const RTT_MS = 30;
/** Cell renews each certificate several times in the story. */
const CERTIFICATE_LIFE_MS = 15 * MINUTE;
const HTTPS_PORT = 443;
const WEBHOOK_PORT = 8080;
/** A request waits a minute at the gateway for a service that starts. */
const REQUEST_MS_MAX = 65 * SECOND;
/** The story waits so long for what should take seconds, so that it can report the time that it took. */
export const PATIENCE_MS = 5 * MINUTE;

/** The TCP port at which the VPS is reachable besides HTTPS. */
export const PUBLIC_PORT = 6379;

/** The URL at which the nodes reach `YearStage.webhook`. */
export const WEBHOOK_URL = `http://${INTERNET_ADDRESS}:${WEBHOOK_PORT}/`;

/** A laptop, blank servers on the home network, and the internet around them: a certificate authority, DNS and a webhook. */
export class YearStage implements AsyncDisposable {
  readonly laptop: Reader;
  readonly webhook: Receiver;
  /** Every machine that was ever installed, oldest first. */
  readonly servers: Server[] = [];
  /** A network disk that all machines have mounted. */
  readonly backupFolder: string;
  /** The public node, at which the domains point. */
  vps!: Server;

  private constructor(
    readonly network: HomeNetwork,
    readonly authority: Pebble,
    private cleanup: AsyncDisposableStack,
  ) {
    this.laptop = cleanup.use(new Reader());
    this.webhook = cleanup.use(new Receiver(this.#socket("webhook")));
    this.backupFolder = join(this.laptop.folder, "backups");
    mkdirSync(this.backupFolder);
    chmodSync(this.backupFolder, 0o777);
    chmodSync(this.laptop.folder, 0o711);
  }

  /** The stage has no servers at first. `options` are those of its certificate authority. */
  static async start(options: PebbleOptions = { lifeMs: CERTIFICATE_LIFE_MS }): Promise<YearStage> {
    await using building = new AsyncDisposableStack();
    const network = building.use(await HomeNetwork.build([], RTT_MS, false));
    const internet = network.namespacePath("datacenter");
    const authority = building.use(await Pebble.start(internet, INTERNET_ADDRESS, options));
    const stage = new YearStage(network, authority, building);
    const toWebhook = { from: { host: INTERNET_ADDRESS, port: WEBHOOK_PORT }, to: { path: stage.#socket("webhook") } };
    const toSites = (["vps", "vps2"] as const)
      .flatMap((place) =>
        [HTTPS_PORT, PUBLIC_PORT].map((port) => ({
          from: { path: stage.#socket(`${place}-${port}`) },
          to: { host: ADDRESSES[place], port },
        }))
      );
    building.use(await startNamespaceRelay(internet, [toWebhook, ...toSites]));
    stage.cleanup = building.move();
    return stage;
  }

  /** The machines that are switched on. */
  get running(): Server[] {
    return this.servers.filter(({ pidNamespace }) => pidNamespace !== undefined);
  }

  /** The newest machine with this host name. */
  server(hostname: string): Server {
    return this.servers.findLast((server) => server.hostname === hostname)!;
  }

  /** Boots a machine without Cell. The laptop's ssh reaches it under its host name. */
  async install(hostname: string, place: HomeMachine): Promise<Server> {
    const server = this.cleanup.use(new Server(hostname, this.network, place, this.authority));
    await server.install();
    this.servers.push(server);
    connectSsh(this.laptop, this.running);
    return server;
  }

  /** Changes the DNS records, for the certificate authority and for `request`. */
  async pointDomainsAt(vps: Server, hosts: readonly string[]): Promise<void> {
    this.vps = vps;
    for (const host of hosts) await this.authority.setAddresses(host, ADDRESSES[vps.place]);
  }

  /** Requests a URL from the internet, over a new connection that verifies the certificate. */
  request(url: string, init: RequestInit = {}): Promise<Response> {
    return fetch(url, {
      ...init,
      unix: this.#socket(`${this.vps.place}-${HTTPS_PORT}`),
      tls: { ca: readFileSync(this.authority.rootFile, "utf8") },
      keepalive: false,
      signal: AbortSignal.timeout(REQUEST_MS_MAX),
    });
  }

  /** Sends text from the internet to `PUBLIC_PORT`. Returns all that arrives until the connection ends. */
  sendToPublicPort(request: string): Promise<string> {
    const socket = connect(this.#socket(`${this.vps.place}-${PUBLIC_PORT}`));
    socket.setTimeout(REQUEST_MS_MAX, () => socket.destroy(new Error("the public port is silent")));
    socket.write(request);
    return text(socket);
  }

  /** Makes this binary the `cell` of the laptop. */
  installOnLaptop(binary: string): void {
    const link = join(this.laptop.bin, "cell");
    rmSync(link);
    symlinkSync(binary, link);
  }

  /** Runs `cell` on the laptop, through the public node. It has to succeed, and to print the lines `shown`. */
  cell(args: string, shown: readonly string[] = []): Promise<void> {
    return this.laptop.type(`cell ${args} --remote root@${this.vps.hostname}`, shown);
  }

  /** The name of the node that owns a service's data. */
  async ownerOf(service: string): Promise<string | undefined> {
    const { stdout } = await this.laptop.run(`cell data ${service} --remote root@${this.vps.hostname}`);
    return /^(\S+) +owner/m.exec(stdout)?.[1];
  }

  /** Moves the owner of a service's data to a node, unless it is there. */
  async moveData(service: string, node: string): Promise<void> {
    const owner = await this.ownerOf(service);
    if (owner !== node) await this.cell(`move ${service} ${owner} ${node}`);
  }

  /** Removes the webhook and adds it again, so that Cell forgets what it has reported there. */
  async replaceWebhook(): Promise<void> {
    const { stdout } = await this.laptop.run(`cell notify ls --json --remote root@${this.vps.hostname}`);
    await this.cell(`notify rm ${(JSON.parse(stdout) as NotifyStatus).targets[0]!.id}`);
    await this.cell(`notify add ${WEBHOOK_URL}`);
  }

  /** The commands of a section of the manual, for servers that have no user but root. `names` replaces its examples. */
  recipe(page: string, heading: string, names: Readonly<Record<string, string>> = {}): string[] {
    const replacements = Object.entries({ "pi@": "root@", "sudo -u cell": "runuser -u cell --", ...names });
    return recipe(page, heading).map((line) => replacements.reduce((typed, [a, b]) => typed.replaceAll(a, b), line));
  }

  /** Types command lines on the laptop. Each has to succeed. */
  async type(lines: readonly string[]): Promise<void> {
    for (const line of lines) await this.laptop.type(line);
  }

  /** How long the first instance of a service that came up after `sinceMs` has taken to start; 0 if none has. */
  startMsOf(service: string, sinceMs: number): number {
    const pattern = new RegExp(`^(\\S+) s ${service}@\\d+: is up after (\\d+) ms`);
    const starts = this.running.flatMap((server) => server.logLines()).sort().map((line) => pattern.exec(line));
    return Number(starts.find((found) => found !== null && Date.parse(found[1]!) > sinceMs)?.[2] ?? 0);
  }

  /** Waits until any one machine may be lost again. */
  async untilRedundant(services: readonly string[]): Promise<void> {
    await this.#untilPrinted("health --all", /healthy/, 1);
    await this.#untilPrinted("consensus members", /(leader|voter) +answers/, 3);
    for (const service of services) await this.#untilPrinted(`data ${service}`, / in sync /, 2);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cleanup.disposeAsync();
  }

  async #untilPrinted(args: string, pattern: RegExp, lines: number): Promise<void> {
    let output = "";
    const hasPrinted = async (): Promise<boolean> => {
      const { exit, stdout, stderr } = await this.laptop.run(`cell ${args} --remote root@${this.vps.hostname}`);
      output = stdout + stderr;
      return exit === 0 && output.split("\n").filter((line) => pattern.test(line)).length >= lines;
    };
    await until(hasPrinted, () => `cell ${args} to print ${pattern} in ${lines} lines:\n${output}`, PATIENCE_MS);
  }

  #socket(name: string): string {
    return join(this.laptop.folder, `${name}.sock`);
  }
}
