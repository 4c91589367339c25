import { abbreviatedList, type CellError, notStartedError, toCellError } from "../../base/mod.ts";
import type { Directory, Endpoint, KeptSpecies } from "../../rpc/routing/mod.ts";
import type { NodeAgent } from "./local_agent_client.ts";

/** The dependencies and options of `LocalOnlyDirectory`. */
export interface LocalOnlyDirectoryOptions {
  readonly local: Directory;
  readonly agent: NodeAgent;
  readonly transport: "uds" | "shm";
}

/**
 * The directory for a client that requires a local transport. If the service runs only on other nodes, its error says
 * so. The agent is asked only if nothing is found here.
 */
export class LocalOnlyDirectory implements Directory {
  constructor(private readonly options: LocalOnlyDirectoryOptions) {}

  list(service: string): Promise<readonly Endpoint[]> {
    return this.options.local.list(service);
  }

  async find(service: string): Promise<Endpoint[]> {
    try {
      return await this.options.local.find(service);
    } catch (thrown) {
      const error = toCellError(thrown);
      throw error.code === "NOT_FOUND" ? await this.#elsewhere(service) ?? error : error;
    }
  }

  keptSpecies(service: string): KeptSpecies | undefined {
    return this.options.local.keptSpecies?.(service);
  }

  async wake(service: string, species: string): Promise<Endpoint[]> {
    return await this.options.local.wake?.(service, species) ?? [];
  }

  async #elsewhere(service: string): Promise<CellError | undefined> {
    const { agent, transport } = this.options;
    if (agent.state() !== "online") return undefined;
    const known = await agent.discover(service).catch(() => []);
    if (known.length === 0) return undefined;
    const nodes = abbreviatedList([...new Set(known.map(({ node }) => node))]);
    const message =
      `connecting to ${service}: the transport ${transport} reaches this machine only, and ${service} runs on ` +
      `${nodes}. Use the transport auto, quic or tls.`;
    return notStartedError("FAILED_PRECONDITION", message);
  }
}
