import { CellError } from "../../base/mod.ts";
import { parseHostPort } from "../../host/home/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import {
  type Advertisement,
  type CatalogInstance,
  type ClusterApi,
  type ClusterStatus,
  type Coordinates,
  type CredentialsRequest,
  findMember,
  type IssuedCredentials,
  type LogPage,
  type LogQuery,
  type LogsApi,
  type LogSearch,
  type Member,
  type RemoteLogLine,
  type RequestLogLine,
} from "../../service/agent_api/mod.ts";
import { measureRtt, NO_COORDINATES } from "../coordinates/mod.ts";
import { latestPackage, packageManifest } from "../../package/mod.ts";
import { receivePackage } from "./receive_package.ts";
import { logGroups } from "../../host/logs/mod.ts";
import { logLines, logPages, requestLines } from "./serve_node_logs.ts";
import type { Cluster } from "../lifecycle/mod.ts";
import type { MembershipApi } from "../authorities/mod.ts";
import { issueCredentials, ProcessAttestor } from "../credentials/mod.ts";
import { assertStageReaches } from "../../service/mod.ts";

/** A page of the longest names still fits into a message. */
const FILES_PER_PAGE = 2000;

/** Implements the agent's cluster methods, except the membership methods, which are in `AuthorityService`. */
export class ClusterService implements Omit<ClusterApi, keyof MembershipApi | "leave" | "lookup">, LogsApi {
  /** `disk.makeRoom` prepares for a new package, and spares the package `base`. */
  constructor(
    private readonly clusterOfNode: Cluster,
    private readonly disk: { makeRoom(base?: string, isShort?: boolean): Promise<void> },
  ) {}

  cluster(): Promise<ClusterStatus> {
    return this.clusterOfNode.overview.status();
  }

  members(): Promise<Member[]> {
    return this.clusterOfNode.overview.members();
  }

  discover(service?: string): Promise<CatalogInstance[]> {
    if (service !== undefined) assertStageReaches(service);
    return this.clusterOfNode.overview.instances(service);
  }

  services(): Promise<string[]> {
    return Promise.resolve(this.clusterOfNode.overview.services());
  }

  watch(service?: string): AsyncGenerator<CatalogInstance[], void, void> {
    if (service !== undefined) assertStageReaches(service);
    return this.clusterOfNode.overview.watch(service, currentCall()!.signal);
  }

  coordinates(): Promise<Coordinates> {
    return Promise.resolve(this.clusterOfNode.network?.coordinates?.report() ?? NO_COORDINATES);
  }

  async measureRtt(node: string): Promise<number> {
    const { id, isSelf } = findMember(await this.members(), node);
    if (isSelf) return 0;
    const { remoteNodes } = this.clusterOfNode.networkFor(`measuring the round trip to ${node.slice(0, 64)}`);
    return await measureRtt(remoteNodes.agentOf(id));
  }

  async join(token?: string, address?: string): Promise<ClusterStatus> {
    await this.clusterOfNode.join(token, address);
    return await this.clusterOfNode.overview.status();
  }

  dialMember(address: string): Promise<void> {
    const what = `dialing ${address.slice(0, 64)}`;
    const at = parseHostPort(address);
    if (at === undefined) {
      throw new CellError("INVALID_ARGUMENT", `${what}: expected HOST:PORT, such as 192.0.2.7:9043`);
    }
    this.clusterOfNode.networkFor(what).dial(at.host, at.port);
    return Promise.resolve();
  }

  async *credentialsWithRoots(request: CredentialsRequest): AsyncGenerator<IssuedCredentials, void, void> {
    const { service, instance } = request;
    const process = ProcessAttestor.calling(`certifying ${instance.slice(0, 128)}`);
    process.identify(service, instance);
    const { signal } = currentCall()!;
    const network = await this.clusterOfNode.whenOn(signal);
    if (network === undefined) return;
    yield* issueCredentials(request, process, network, AbortSignal.any([signal, network.ended]));
  }

  async *advertise(advertisement: Advertisement): AsyncGenerator<boolean, void, void> {
    const { service, instance } = advertisement;
    const what = `offering ${instance.slice(0, 128)} to others`;
    const network = this.clusterOfNode.networkFor(what);
    ProcessAttestor.calling(what).assertInstance(service, instance);
    const { signal } = currentCall()!;
    const takeBack = network.advertisements.add(advertisement);
    try {
      yield true;
      await network.untilEnded(signal);
    } finally {
      takeBack();
    }
  }

  speciesSchema(species: string): Promise<string> {
    return this.clusterOfNode.overview.speciesSchema(species);
  }

  tunnel(node: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    return this.clusterOfNode.networkFor(`reaching the agent of ${node.slice(0, 64)}`).tunnel(node, bytes);
  }

  async storePackage(sha256: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
    await this.disk.makeRoom();
    await receivePackage(sha256, archive, undefined, () => this.disk.makeRoom(undefined, true));
  }

  async packageFiles(sha256: string): Promise<Record<string, string>> {
    return packageManifest(sha256).files;
  }

  async *packageFilePages(sha256: string): AsyncGenerator<Record<string, string>, void, void> {
    const { files } = packageManifest(sha256);
    const names = Object.keys(files);
    for (let at = 0; at < names.length; at += FILES_PER_PAGE) {
      yield Object.fromEntries(names.slice(at, at + FILES_PER_PAGE).map((name) => [name, files[name]!]));
    }
  }

  async packageImports(sha256: string): Promise<string> {
    return JSON.stringify(packageManifest(sha256).imports);
  }

  async storePackageChanges(sha256: string, base: string, archive: AsyncIterable<Uint8Array>): Promise<void> {
    await this.disk.makeRoom(base);
    await receivePackage(sha256, archive, base, () => this.disk.makeRoom(base, true));
  }

  async latestPackage(service: string): Promise<string | null> {
    return await latestPackage(service) ?? null;
  }

  makeRoom(): Promise<void> {
    return this.disk.makeRoom();
  }

  logs(query: LogQuery): AsyncGenerator<RemoteLogLine, void, void> {
    return logLines(query, currentCall()!.signal);
  }

  logsWithRequests(query: LogQuery): AsyncGenerator<RequestLogLine, void, void> {
    return logLines(query, currentCall()!.signal);
  }

  requestLines(service: string, request: string): AsyncGenerator<RequestLogLine, void, void> {
    return requestLines(service, request);
  }

  logNames(): Promise<string[]> {
    return Promise.resolve(logGroups());
  }

  searchLogs(search: LogSearch): AsyncGenerator<LogPage, void, void> {
    return logPages(search);
  }
}
