import type { AgentMethods } from "../../service/agent_api/mod.ts";
import { CellError, SPECIES_PATTERN } from "../../base/mod.ts";
import { storedSandboxes } from "../../host/sandbox/mod.ts";
import { assertServiceName, home, parseInstanceId, socketFile } from "../../host/home/mod.ts";
import type { Peer } from "../../net/mod.ts";
import type { Endpoint } from "../../rpc/routing/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import {
  assertStageReaches,
  chooseDirectory,
  isOpenName,
  isSandboxed,
  originOf,
  readKeptSpecies,
} from "../../service/mod.ts";
import type { BridgeProcesses } from "./bridge_processes.ts";
import { instancesForConnection } from "./instances_for_connection.ts";
import { canaryFor } from "./canary_proxy.ts";
import { bestFirst } from "./best_instance.ts";

/** Implements `reach`, which returns a local Unix socket through which a client can call any service of the cluster or the open network. */
export class ReachRpcHandler implements Pick<AgentMethods, "reach"> {
  constructor(private readonly bridges: BridgeProcesses, private readonly open: Pick<AgentMethods, "resolveOpen">) {}

  async reach(service: string, species?: string): Promise<string> {
    const peer = currentCall()?.peer;
    if (isOpenName(service)) {
      // The bridge runs outside the caller's sandbox, so the caller's own right to this name is checked here.
      const { name } = await this.open.resolveOpen(service, false);
      return await this.#bridgeFor(peer, name, undefined, []);
    }
    assertServiceName(service);
    assertStageReaches(service);
    if (species !== undefined && !SPECIES_PATTERN.test(species)) {
      throw new CellError("INVALID_ARGUMENT", `reaching ${service}: expected a species of 16 hexadecimal digits`);
    }
    const found = await find(service, species);
    const ranked = bestFirst(found, species);
    const here = ranked.find(({ distance }) => distance === 0);
    const bridge = (): Promise<string> => this.#bridgeFor(peer, service, species, found);
    if (here === undefined) return await bridge();
    const direct = socketFile(here.id);
    // During a canary, use a bridge to split the calls. Fall back to the direct socket for a caller that cannot have a
    // bridge, such as a sandbox without a network.
    if (canaryFor(readKeptSpecies(home(), service), species) !== undefined) return await bridge().catch(() => direct);
    return here === ranked[0] ? direct : await bridge();
  }

  async #bridgeFor(
    peer: Peer | undefined,
    service: string,
    species: string | undefined,
    found: readonly Endpoint[],
  ): Promise<string> {
    const caller = peer?.kind === "process" ? originOf(peer)?.service() : undefined;
    if (caller === undefined) {
      throw new CellError(
        "PERMISSION_DENIED",
        `reaching ${service}: the caller has ended, or its service is forgotten`,
      );
    }
    if (isSandboxed(peer!) && hasNoNetwork(caller)) {
      throw new CellError(
        "PERMISSION_DENIED",
        `reaching ${service}: it runs on other nodes only, and ${caller} has network = "none" in [cell.capsid]. ` +
          'Write "cluster" there to let it call them.',
      );
    }
    // Clients whose species (API version) no instance serves all reach the same instances, so they share one bridge.
    const isServed = found.some((endpoint) => endpoint.species === species);
    return await this.bridges.socketOf({ caller, service, species: isServed ? species : undefined });
  }
}

/**
 * Whether any running sandbox of a service has no network. The strictest release counts, because the kernel reveals
 * only a process's service.
 */
function hasNoNetwork(service: string): boolean {
  return storedSandboxes().some(({ plan }) =>
    plan.network === "none" && parseInstanceId(plan.instance)?.service === service
  );
}

/** Finds instances like any other client, so that the same services are woken and the errors are the same. */
async function find(service: string, species: string | undefined): Promise<Endpoint[]> {
  const directory = chooseDirectory(service, "auto");
  try {
    return await instancesForConnection(directory, service, species);
  } finally {
    directory.close?.();
  }
}
