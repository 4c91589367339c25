import { answerWithin, MS } from "../../base/mod.ts";
import { nodeFile } from "../../host/home/mod.ts";
import type { Finding, NodeStatus } from "../../service/agent_api/mod.ts";
import { type KnownFinding, withRule } from "../../service/findings/mod.ts";
import { type LocalServices, withError } from "../services/mod.ts";
import { crashFindings } from "./crash_reports.ts";
import { diskFindings } from "./disk_findings.ts";
import { DiskUse } from "./disk_use.ts";
import { FillingDisks } from "./filling_disks.ts";
import { hungDiskFindings } from "../hung_disks/mod.ts";
import { programFindings } from "./program_findings.ts";
import { GATEWAY, GatewayFindings, storeFindings } from "./role_findings.ts";
import { secretFindings } from "./secret_findings.ts";
import { deployedGateways, settingFindings } from "./setting_findings.ts";
import { stateFindings } from "./state_findings.ts";
import { runsBare, unsandboxedInstalls } from "./unsandboxed_installs.ts";
import { wideSandboxes } from "./wide_sandboxes.ts";
import { isLent } from "../../state/mod.ts";
import { hostPathFindings } from "./host_path_findings.ts";
import { lackInBackup, UnsavedDataFindings } from "./unsaved_data_findings.ts";

/** The timeout for reading sealed variables. A node that has lost them asks other nodes. */
const SEALED_MS_MAX = 750 * MS;
/** The wait for the search of the images' files. A slower search goes on, and answers a later check. */
const SEARCH_MS_MAX = 750 * MS;

/** The agent, with the findings of its parts. */
export interface AgentSource {
  status(): NodeStatus;
  /** The findings about the network, certificates, copies of data and events. */
  findings(): Promise<KnownFinding[]>;
  /** Whether the cluster has a backup, and the user has not excluded this folder from it. */
  isWantedInBackup(folder: string): boolean;
  /** Whether no node has this service, as far as this one knows, so that its files are left over. */
  isRemoved(service: string): Promise<boolean>;
}

/** Asks all sources of this node for their findings. */
export class NodeFindings {
  readonly #gateway = new GatewayFindings();
  readonly #disks = new FillingDisks();
  readonly #use = new DiskUse((service) => this.agent.isRemoved(service));
  readonly #unsaved: UnsavedDataFindings;

  constructor(private readonly local: LocalServices, private readonly agent: AgentSource) {
    this.#unsaved = new UnsavedDataFindings(local.supervisor);
  }

  /** All findings, in the order in which `cell health` prints them. */
  async all(): Promise<Finding[]> {
    const { supervisor, sites } = this.local;
    const { services, network } = this.agent.status();
    const instances = this.local.instances();
    const ofStates = stateFindings(services, instances.map(withError), network);
    const [ofGateway, ofStore, ofPrograms, ofAgent, ofSecrets = [], gateways, unsaved = [], ofHostPaths, ofDisks] =
      await Promise
        .all([
          this.#gateway.ask(instances),
          storeFindings(instances),
          programFindings(instances),
          this.agent.findings(),
          answerWithin(secretFindings(this.local), SEALED_MS_MAX),
          answerWithin(deployedGateways(this.local), SEALED_MS_MAX),
          answerWithin(this.#unsaved.of(services.map(({ name }) => name)), SEARCH_MS_MAX),
          hostPathFindings(instances),
          this.#diskFindings(),
        ]);
    // A stranger's code must not fail this machine's health, or block its upgrade. `cell lend` shows its state.
    const isOfOwner = ({ service }: Finding): boolean => {
      const stored = service === undefined ? undefined : supervisor.deployed.get(service);
      return stored === undefined || !isLent(stored);
    };
    const isNetworkOn = network.state === "on";
    return [
      ...ofStates,
      ...unsandboxedInstalls(supervisor),
      ...wideSandboxes(supervisor.deployed.all(), (service) => runsBare(supervisor, service)),
      ...ofPrograms.failing,
      ...crashFindings(supervisor, ofPrograms.programs),
      ...unsaved,
      ...unsaved.filter(({ subject }) => this.agent.isWantedInBackup(subject!)).map(lackInBackup),
      ...ofHostPaths,
      ...services.flatMap(({ name }) => supervisor.lostPorts.lossOf(name) ?? []),
      ...sites.owners().losses(),
      ...ofPrograms.exposed,
      ...ofGateway,
      ...ofAgent,
      ...ofStore,
      ...ofSecrets,
      ...ofDisks,
      ...gateways === undefined ? [] : await settingFindings(nodeFile(), { isNetworkOn, gateways, ofGateway }),
    ].filter(isOfOwner).map(withRule);
  }

  async #diskFindings(): Promise<KnownFinding[]> {
    const filling = await this.#disks.findings(performance.now());
    return await this.#use.explain([...diskFindings(), ...hungDiskFindings(), ...filling]);
  }

  /** See `AgentApi.portNews`. */
  async portNews(service: string): Promise<string | null> {
    const instances = this.local.instances().filter((one) => one.service === service);
    const ofGateway = service === GATEWAY ? await this.#gateway.ask(instances) : [];
    if (ofGateway.length > 0) return ofGateway.map(({ text }) => text).join(" ");
    const { exposed } = await programFindings(instances);
    return this.local.supervisor.lostPorts.warningOf(service) ?? exposed[0]?.text ?? null;
  }
}
