import { SEALED_VARIABLE } from "../agent_api/mod.ts";
import { type Labels, unmetCondition } from "../base/mod.ts";
import { Cargo, HOME_PACKAGES, type Reader, SealKey, type SettingsChange } from "../cargo/mod.ts";
import type { CargoPeer } from "../cluster/mod.ts";
import type { CargoSeam, Shipment } from "../fleet/mod.ts";
import { keysDirectory, sealedFolder } from "../home/mod.ts";

/** A member that has published its record. */
export interface CargoNode extends Reader {
  readonly isLive: boolean;
  /** With the built-in ones. */
  readonly labels: Labels;
}

/** The cluster, as `FleetCargo` needs it. */
export interface FleetCargoOptions {
  self(): { readonly id: string; readonly name: string };
  /** With this node. */
  nodes(): readonly CargoNode[];
  /** The release that runs, or is being rolled out. */
  current(service: string): Shipment | undefined;
  peer(node: string): CargoPeer;
  log(line: string): void;
}

/** Connects the fleet, which knows releases and conditions, with `lib/cargo`, which moves and seals. */
export class FleetCargo implements CargoSeam {
  readonly key = SealKey.load(keysDirectory());
  readonly cargo: Cargo;

  constructor(private readonly options: FleetCargoOptions) {
    const { self, nodes, current, peer, log } = options;
    const around = {
      self: () => ({ ...self(), sealKey: this.key.publicKey }),
      others: () => nodes().filter(({ id, isLive }) => isLive && id !== self().id),
      readersOf: (service: string) => {
        const shipment = current(service);
        return shipment === undefined ? [] : this.#readersOf(shipment);
      },
      peer,
      log,
    };
    this.cargo = new Cargo({ around, packages: HOME_PACKAGES, folder: sealedFolder(), key: this.key });
  }

  prepare(shipment: Shipment, { env, current }: Parameters<CargoSeam["prepare"]>[1]): Promise<string | undefined> {
    const envOf = shipment.settings === current ? undefined : shipment;
    return this.change({ ...shipment, settings: current }, { env, envOf });
  }

  /** Seals a change of a release's settings, and has three nodes hold the result. Returns the hash of the new settings. */
  async change(
    before: Shipment,
    change: Pick<SettingsChange, "env" | "envOf" | "secret">,
  ): Promise<string | undefined> {
    const { service } = before;
    const isFirst = this.options.current(service) === undefined;
    const readers = this.#readersOf(before);
    const settings = await this.cargo.settings.seal({
      ...change,
      service,
      before: isFirst ? undefined : before,
      readers,
    });
    const { refusals } = await this.cargo.spread({ ...before, settings });
    for (const { node, reason } of refusals) this.options.log(`warn: ${service}: ${node} holds no copy: ${reason}`);
    return settings;
  }

  async obtain(shipment: Shipment): Promise<Readonly<Record<string, string>>> {
    await this.cargo.obtain(shipment);
    return shipment.settings === undefined ? {} : { [SEALED_VARIABLE]: shipment.settings };
  }

  retain(shipments: readonly Shipment[]): void {
    this.cargo.retain(shipments.map((shipment) => {
      const current = this.options.current(shipment.service);
      return {
        ...shipment,
        isCurrent: current?.package === shipment.package && current.settings === shipment.settings,
      };
    }));
  }

  #readersOf({ where }: Shipment): CargoNode[] {
    return this.options.nodes().filter(({ labels }) => unmetCondition(where, labels) === undefined);
  }
}
