import { join } from "node:path";
import { CellError, logFailure, MINUTE, Notifier } from "../base/mod.ts";
import { dataDirectory, HERE_SUFFIX, NETWORK_DEFAULTS, nodeFile, readNodeFile } from "../host/home/mod.ts";
import type { Role, RoleHost } from "../service/role/mod.ts";
import { currentCall } from "../rpc/mod.ts";
import { clusterBootstrapNodes, type DhtSettings, MultihomedDht, openKeyFile, readDhtSettings } from "./network/mod.ts";
import { DhtService, noAnswer } from "./service/mod.ts";
import type { PublicServices } from "./federation/mod.ts";
import { InstanceFiles, readSavedTable, restoreQueryRate, saveQueryRate, saveTable } from "./persistence/mod.ts";
import type { Address } from "./core/mod.ts";
import type { OwnSubnets } from "./lan/mod.ts";
import type { PortMapper } from "./port_mapping/mod.ts";
import type * as Api from "./role_api.ts";

/** The interval for saving the routing table, and for adopting the publications of instances that have exited. */
const SAVE_MS = 5 * MINUTE;

/** The role `dht`: this machine as a node of the DHT. */
export class DhtRole implements Role, Pick<typeof Api, "expose"> {
  readonly #stopped = new AbortController();
  /** The cleanup steps that `stop` runs, in order. */
  readonly #endings: (() => unknown)[] = [];
  #mapper: PortMapper | undefined;
  #publicServices: PublicServices | undefined;
  #loadPublicServices!: () => Promise<PublicServices>;

  async start({ claim: { name, instance }, env, log }: RoleHost): Promise<readonly object[]> {
    const settings = await settingsOf(env);
    const key = openKeyFile();
    const who = { service: name, instance };
    const files = InstanceFiles.take(dataDirectory(name));
    const saved = readSavedTable(files.tableFile, settings.isPublic);
    const network = await MultihomedDht.open(settings, saved).catch((error: unknown) => {
      files[Symbol.dispose]();
      throw error;
    });
    if (settings.subnets !== undefined) await this.#findNeighbours(network, settings.subnets, log);
    let savedNodes = saved?.nodes ?? [];
    const dht = new DhtService(network, {
      key,
      sources: [() => Promise.resolve([...settings.bootstrapNodes, ...savedNodes]), () => clusterBootstrapNodes(who)],
      publicationsFile: files.publicationsFile,
      roleStats: () => this.#stats(),
      log,
    });
    const orWarn = (act: () => unknown): void => void logFailure(log, "warn", act);
    const save = () => orWarn(() => savedNodes = saveTable(files.tableFile, network, settings.isPublic, savedNodes));
    const adopt = () => orWarn(() => files.orphans().forEach((file) => dht.publications.adopt(file)));
    adopt();
    const timer = setInterval(() => {
      save();
      adopt();
      dht.publications.resume();
    }, SAVE_MS).unref();
    this.#endings.push(() => clearInterval(timer), save, () => dht.close(), () => files[Symbol.dispose]());
    log(`the DHT listens at UDP ${network.sockets.map(({ listen }) => listen).join(" and ")}`);
    if (saved?.hasLeftPublic) {
      log("warn: the last run was public. This node stays out of that network only at another port than it had then");
    }
    void dht.ready().then(() => {
      if (this.#stopped.signal.aborted) return;
      save();
      if (network.nodes === 0 && settings.bootstrapNodes.length > 0) {
        log(`warn: ${noAnswer(settings.bootstrapNodes).message}`);
      }
    });
    if (!settings.isReadOnly) this.#mapper = await mapPort(settings, "udp", network.port, log);
    this.#loadPublicServices = async () => {
      const { PublicServices } = await import("./federation/mod.ts");
      this.#stopped.signal.throwIfAborted();
      return this.#publicServices ??= new PublicServices({
        dht,
        who,
        mapPort: (port) => mapPort(settings, "tcp", port, log),
        log,
      });
    };
    return [dht, this];
  }

  async *expose({ clusters }: { clusters: string[] }): AsyncGenerator<boolean, void, void> {
    const { caller: { service }, signal } = currentCall()!;
    if (service === undefined) {
      throw new CellError("PERMISSION_DENIED", "a service exposes itself: write public = true in its cell.toml");
    }
    using _exposed = (await this.#loadPublicServices()).expose(service, clusters);
    yield true;
    await new Notifier().after(0, AbortSignal.any([signal, this.#stopped.signal]));
  }

  async stop(): Promise<void> {
    const closed = [this.#publicServices?.close(), this.#mapper?.close()];
    this.#stopped.abort();
    for (const end of this.#endings.splice(0)) end();
    await Promise.all(closed);
  }

  async #findNeighbours(network: MultihomedDht, subnets: OwnSubnets, log: RoleHost["log"]): Promise<void> {
    const socket = network.sockets.find(({ node }) => node.family === 4);
    if (socket === undefined) return log("warn: --lan finds neighbours only over IPv4. Add --host 0.0.0.0");
    const neighbours = new (await import("./lan/mod.ts")).LanNeighbours(network, socket, subnets, log);
    this.#endings.push(() => neighbours.close());
    await neighbours.greet();
  }

  #stats(): Pick<Api.Stats, "mapping" | "relays"> {
    const mapped = this.#mapper?.mapping;
    const relays = [...this.#publicServices?.relays ?? []];
    return { relays, ...(mapped && { mapping: `${mapped.host}:${mapped.port} by ${mapped.protocol}` }) };
  }
}

/** Asks the router to forward a port, but only with `--public`. */
async function mapPort(
  { isPublic }: DhtSettings,
  transport: "udp" | "tcp",
  port: number,
  log: RoleHost["log"],
): Promise<PortMapper | undefined> {
  if (!isPublic) return undefined;
  const { defaultGateway, PortMapper } = await import("./port_mapping/mod.ts");
  return new PortMapper({ transport, port, gateway: defaultGateway, log });
}

/**
 * Opens a read-only DHT node for a single command. It answers no queries and republishes nothing. The caller must close
 * it. Throws UNAVAILABLE if no bootstrap node answers.
 */
export async function openTemporaryNode(env: RoleHost["env"], log: RoleHost["log"]): Promise<DhtService> {
  const settings = { ...await settingsOf(env), port: 0, isReadOnly: true };
  const key = openKeyFile();
  const sources = [() => Promise.resolve(settings.bootstrapNodes)];
  const queryRateFile = join(dataDirectory("dht"), `pace${HERE_SUFFIX}`);
  const network = await MultihomedDht.open(settings);
  restoreQueryRate(queryRateFile, network);
  const service = new DhtService(network, { key, sources, log, onClose: () => saveQueryRate(queryRateFile, network) });
  await service.ready();
  if (service.network.nodes > 0) return service;
  service.close();
  throw noAnswer(settings.bootstrapNodes);
}

async function settingsOf(
  env: RoleHost["env"],
): Promise<DhtSettings & { subnets?: OwnSubnets; admits?: (address: Address) => boolean }> {
  const settings = readDhtSettings(env, (readNodeFile(nodeFile())?.network ?? NETWORK_DEFAULTS).host);
  if (!settings.isLan) return settings;
  const subnets = new (await import("./lan/mod.ts")).OwnSubnets();
  return { ...settings, subnets, admits: (address) => subnets.has(address) };
}
