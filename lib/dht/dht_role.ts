import { join } from "node:path";
import { CellError, MINUTE, Notifier, toCellError } from "../base/mod.ts";
import { dataDirectory, HERE_SUFFIX, home, NETWORK_DEFAULTS, readNodeFile } from "../host/home/mod.ts";
import type { Role, RoleHost } from "../service/role/mod.ts";
import { currentCall } from "../rpc/mod.ts";
import { clusterEntrances } from "./cluster_entrances.ts";
import { openKeyFile } from "./dht_keys.ts";
import { DhtNetwork } from "./dht_network.ts";
import { DhtService, noAnswer } from "./dht_service.ts";
import { type DhtSettings, readDhtSettings } from "./dht_settings.ts";
import type { PublicServices } from "./federation/mod.ts";
import { FileSlot } from "./file_slot.ts";
import type { PortMapper } from "./port_mapping/mod.ts";
import type * as Api from "./role_api.ts";
import { resumePace, savePace } from "./saved_pace.ts";
import { readSavedTable, saveTable } from "./saved_table.ts";

/** So often the table is saved, and what ended instances have published is taken over. */
const SAVE_MS = 5 * MINUTE;

/** The role `dht`: this machine as a node of the DHT. */
export class DhtRole implements Role, Pick<typeof Api, "expose"> {
  readonly #stopped = new AbortController();
  /** What `stop` does, in order. */
  readonly #endings: (() => unknown)[] = [];
  #mapper: PortMapper | undefined;
  #publicServices: PublicServices | undefined;
  #loadPublicServices!: () => Promise<PublicServices>;

  async start({ claim: { name, instance }, env, log }: RoleHost): Promise<readonly object[]> {
    const settings = settingsOf(env);
    const key = openKeyFile();
    const who = { service: name, instance };
    const slot = FileSlot.take(dataDirectory(name));
    const saved = readSavedTable(slot.tableFile, settings.isPublic);
    const network = await DhtNetwork.open(settings, saved).catch((error: unknown) => {
      slot[Symbol.dispose]();
      throw error;
    });
    let savedNodes = saved?.nodes ?? [];
    const dht = new DhtService(network, {
      key,
      sources: [() => Promise.resolve([...settings.entrances, ...savedNodes]), () => clusterEntrances(who)],
      publicationsFile: slot.publicationsFile,
      roleStats: () => this.#stats(),
      log,
    });
    const orWarn = (act: () => unknown): void => {
      try {
        act();
      } catch (error) {
        log(`warn: ${toCellError(error).message}`);
      }
    };
    const save = () => orWarn(() => savedNodes = saveTable(slot.tableFile, network, settings.isPublic, savedNodes));
    const adopt = () => orWarn(() => slot.orphans().forEach((file) => dht.publications.adopt(file)));
    adopt();
    const timer = setInterval(() => {
      save();
      adopt();
      dht.publications.resume();
    }, SAVE_MS).unref();
    this.#endings.push(() => clearInterval(timer), save, () => dht.close(), () => slot[Symbol.dispose]());
    log(`the DHT listens at UDP ${network.sockets.map(({ listen }) => listen).join(" and ")}`);
    if (saved?.hasLeftPublic) {
      log("warn: the last run was public. This node stays out of that network only at another port than it had then");
    }
    void dht.ready().then(() => {
      if (this.#stopped.signal.aborted) return;
      save();
      if (network.nodes === 0 && settings.entrances.length > 0) log(`warn: ${noAnswer(settings.entrances).message}`);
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

  #stats(): Pick<Api.Stats, "mapping" | "relays"> {
    const mapped = this.#mapper?.mapping;
    const relays = [...this.#publicServices?.relays ?? []];
    return { relays, ...(mapped && { mapping: `${mapped.host}:${mapped.port} by ${mapped.protocol}` }) };
  }
}

/** The router is asked only with `--public`. */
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
 * A node for one command: it asks and never answers, and republishes nothing. The caller closes it. Throws UNAVAILABLE if no
 * entrance answers.
 */
export async function visitDht(env: RoleHost["env"], log: RoleHost["log"]): Promise<DhtService> {
  const settings = { ...settingsOf(env), port: 0, isReadOnly: true };
  const key = openKeyFile();
  const sources = [() => Promise.resolve(settings.entrances)];
  const paceFile = join(dataDirectory("dht"), `pace${HERE_SUFFIX}`);
  const network = await DhtNetwork.open(settings);
  resumePace(paceFile, network);
  const service = new DhtService(network, { key, sources, log, onClose: () => savePace(paceFile, network) });
  await service.ready();
  if (service.network.nodes > 0) return service;
  service.close();
  throw noAnswer(settings.entrances);
}

function settingsOf(env: RoleHost["env"]): DhtSettings {
  return readDhtSettings(env, (readNodeFile(join(home(), "node.toml"))?.network ?? NETWORK_DEFAULTS).host);
}
