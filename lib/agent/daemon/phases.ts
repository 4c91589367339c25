import { SECOND } from "../../base/mod.ts";
import type { AgentParts } from "./agent_parts.ts";
import type { Phases } from "./lifecycle.ts";

/** How long an agent that is about to restart waits for the renewal of its leases. Relayed calls wait meanwhile. */
const LAST_RENEWAL_MS_MAX = 2 * SECOND;
/** How long a new agent waits to renew inherited leases. After this time, their workers are drained anyway. */
const FIRST_RENEWAL_MS_MAX = 10 * SECOND;
/**
 * How long a restart waits for a slow relayed call. The whole drain takes up to 13 s more (`RelayTable.drain`), and must
 * fit the guard's `OLD_AGENT_MS_MAX`.
 */
const RELAYED_CALLS_MS_MAX = 25 * SECOND;

/**
 * Declares the order of the agent's parts. The agent starts and resumes from the first phase to the last; it pauses,
 * stops and gives way from the last to the first. So a part can rely on the phases that are listed before its own.
 */
export function phasesOf(parts: AgentParts): Phases {
  const { services, cluster, gatewayFeed, events, bridges, kept, workers, notify, roleRenewal, images, history } =
    parts;
  const { leases, fleet } = kept;
  const { inProcessRoles } = services.supervisor.processes;
  return {
    // The permits are written last before an `exec`, so that they have the latest renewal.
    state: [{ pause: () => leases.manager.persistPermits(), close: () => services.store.close() }],

    files: [
      // The copies of data load before the workers are adopted. Nothing may wait for I/O between the adoption and
      // `start`, because a tick of the supervisor would then drain the workers.
      { open: () => leases.prepare() },
      // The results of deliveries arrive until the network is off.
      { pause: () => events.flushed() },
      parts.logArchiver,
    ],

    network: [
      // The other agent needs the ports of both, so neither waits for the other.
      { giveWay: () => inProcessRoles.pause() },
      {
        settle: () => cluster.begin(),
        pause: () => cluster.pause(),
        resume: () => cluster.resume(),
        stop: () => cluster.end(),
        // Without a goodbye, since the node stays.
        giveWay: () => cluster.pause(),
      },
    ],

    // The streams end before the network does, so that a gateway keeps the whole cluster as its last state.
    gateways: [{
      pause: () => gatewayFeed.endStreams(),
      resume: () => gatewayFeed.allowStreams(),
      stop: () => gatewayFeed.endStreams(),
      giveWay: () => gatewayFeed.endStreams(),
    }],

    // Workers publish and handle events until they have ended.
    events: [{ start: () => events.begin(), stop: () => events.end(), giveWay: () => events.end() }],

    // The last calls of the workers may use the bridges to other nodes.
    bridges: [
      { stop: () => bridges.end() },
      // The host's port passes the last answers on, within the same time limit. An `exec` closes its pipe, which drains it.
      { start: () => parts.openHost.begin(), stop: () => parts.openHost.end(), giveWay: () => parts.openHost.end() },
    ],

    // The other nodes get this node's last statuses when its workers have ended, and its network is still on.
    handOver: [{ stop: () => fleet.handOver() }],

    workers: [
      // The leases start first, because a leased worker starts only with its fencing token.
      {
        start: () => leases.begin(),
        settle: () => leases.manager.renewAll(FIRST_RENEWAL_MS_MAX),
        giveWay: () => leases.close(),
      },
      workers,
      // Roles in this process do not survive an `exec`, and their last calls may need the network.
      { pause: () => inProcessRoles.pause(), resume: () => inProcessRoles.resume() },
      // The fleet must know whether the network is on. It stops first, so that it gives no orders during the drain.
      { settle: () => kept.begin(), stop: () => kept.end(), giveWay: () => kept.end() },
    ],

    changes: [
      { start: () => services.prune() },
      { stop: () => images.close(), giveWay: () => images.close(), close: () => images.close() },
      { start: () => notify.begin() },
      { start: () => parts.grants.begin() },
      { start: () => parts.expiry.begin() },
      parts.lend,
      parts.backup,
      // The history ends before the drain, whose effects are no faults.
      { start: () => history.begin(), stop: () => history.end(true), giveWay: () => history.end(false) },
      // A gateway's port is closed while it is replaced, and an agent that is busy with its network would prolong that.
      // A lease survives a restart of the agent or of the store's member, but not both without a renewal in between.
      roleRenewal,
      {
        // The leases must outlast the `exec`. Their renewal needs the network and the store, which may be a role here.
        async pause(): Promise<void> {
          await services.changesDone();
          await leases.manager.beforeRestart(LAST_RENEWAL_MS_MAX);
          // A deploy may have begun during the renewal.
          await services.changesDone();
        },
        resume: () => leases.manager.resume(),
      },
    ],

    requests: [
      // Relayed calls may take seconds, which must not be taken from the renewed leases.
      {
        pause: async () => await cluster.network?.drainRelays(RELAYED_CALLS_MS_MAX),
        resume: () => cluster.network?.resumeRelays(),
      },
      // However the agent ends, it refuses further changes before anything drains.
      { stop: () => services.close(), giveWay: () => services.close(), close: () => services.close() },
    ],

    // Resolvers send visitors here for some seconds after the node has left the answers, so all else must still work.
    visitors: [parts.delegation.part],
  };
}
