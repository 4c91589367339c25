import { CellError, ConnectionQuota, SECOND } from "../../base/mod.ts";
import { parseInstanceId } from "../../host/home/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import { refusalLogLine, staggeredDial } from "../../net/mod.ts";
import { listenTls, type TlsListener } from "../../net/tls/mod.ts";
import { createClient, createServer, currentCall, type Handler, type RpcServer } from "../../rpc/mod.ts";
import { loadRelay, loadTransports, localAgent, type ProcessCredentials } from "../../service/network/mod.ts";
import { agentRoutes } from "./instance_routes.ts";
import { networkOfAddress } from "../../service/access/mod.ts";

/** The maximum number of concurrent relayed connections, in total and for one cluster. */
const RELAYED_MAX = 256;
const CLUSTER_RELAYED_MAX = 64;
const DRAIN_MS_MAX = 1 * SECOND;

/** The port, credentials and access check of a `ForeignCallerRelay`. */
export interface ForeignCallerRelayOptions {
  readonly credentials: ProcessCredentials;
  /** The preferred TCP port. Another port is used if it is taken. */
  readonly port: number;
  /** Whether a cluster may call a public service; without `service`, any of them. */
  admits(clusterKey: string, service?: string): boolean;
  /** Whether an access list has the cluster's key. Other clusters count by address, since keys are free. */
  isNamed(clusterKey: string): boolean;
  log(line: string): void;
}

/**
 * Carries other clusters' connections to public instances, through the agents of their nodes. It sees only encrypted
 * bytes. A foreign caller can reach nothing but the instances whose access lists have its key.
 */
export class ForeignCallerRelay {
  private constructor(private readonly listener: TlsListener, private readonly server: RpcServer) {}

  /** Starts the relay. Throws like `listenTls`, or if this node's network is off. */
  static async open(options: ForeignCallerRelayOptions): Promise<ForeignCallerRelay> {
    const { credentials: own, admits, log } = options;
    const { trust, certification: { host } } = await own.ready();
    const quota = new ConnectionQuota({ max: RELAYED_MAX, nodeMax: CLUSTER_RELAYED_MAX });
    const fn = (node: string, instance: string, bytes: AsyncIterable<Uint8Array>) =>
      pass(options, quota, node, instance, bytes);
    const schema = (await loadRelay()).relaySchema("pass");
    const server = createServer({ schema, handlers: { pass: { fn } as Handler }, instance: "relay" });
    const listen = (port: number) =>
      listenTls({
        host,
        port,
        trust,
        credentials: () => own.certificate!.credentials,
        admitsCluster: (clusterKey) => admits(clusterKey),
        onLink: (link) => server.accept(link),
        onRefused: (error) => log(refusalLogLine(error)),
      });
    return new ForeignCallerRelay(await listen(options.port).catch(() => listen(0)), server);
  }

  get port(): number {
    return this.listener.port;
  }

  async close(): Promise<void> {
    await this.listener.close();
    await this.server.drain(DRAIN_MS_MAX);
  }
}

async function* pass(
  { credentials, admits, isNamed }: ForeignCallerRelayOptions,
  quota: ConnectionQuota,
  node: string,
  instance: string,
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, void> {
  const { peer } = currentCall()!;
  const what = `relaying to ${instance}`;
  const service = parseInstanceId(instance)?.service ?? instance;
  if (peer.kind !== "instance" || peer.clusterKey === undefined || !admits(peer.clusterKey, service)) {
    throw new CellError("PERMISSION_DENIED", `${what}: it is no public service that lets this cluster in`);
  }
  using _slot = quota.take(isNamed(peer.clusterKey) ? peer.clusterKey : networkOfAddress(peer.address), what);
  const known = (await localAgent().discover(service)).find((one) => one.nodeId === node && one.instance === instance);
  if (known === undefined) throw new CellError("NOT_FOUND", `${what}: it does not run any more`);
  const [{ dialAgentAt }, { relaySchema }] = await Promise.all([loadTransports(), loadRelay()]);
  const routes = agentRoutes(known, (await localAgent().members()).find(({ isSelf }) => isSelf));
  const { link, through } = await staggeredDial(routes, async (route, signal) => {
    const link = await dialAgentAt(route, node, credentials, signal);
    return { link, through: route.through, destroy: () => link.destroy() };
  }, { target: `the agent of node ${shortId(node)}` });
  const method = through === undefined ? "relay" : "pass";
  await using client = createClient(link, { schema: relaySchema(method) });
  const args = through === undefined ? [instance, bytes] : [node, instance, bytes];
  yield* client.stream(method, args) as AsyncGenerator<Uint8Array, void, void>;
}
