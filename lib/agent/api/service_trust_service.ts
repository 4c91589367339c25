import { orElse } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import { isUntrusted, storedPlansOf } from "../../host/sandbox/mod.ts";
import type { SandboxApi } from "../../service/agent_api/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";

/** Tells the members of the store which callers are untrusted code. Only the agent of a caller's node knows that. */
export class ServiceTrustService implements Pick<SandboxApi, "isUntrusted"> {
  constructor(
    private readonly supervisor: Supervisor,
    private readonly cluster: Cluster,
    private readonly ownNode: string,
  ) {
    cluster.answer({ isUntrusted: (_caller, service) => this.#isUntrustedHere(service) });
  }

  async isUntrusted(service: string, node: string): Promise<boolean> {
    if (node === this.ownNode) return this.#isUntrustedHere(service);
    return await this.cluster.networkFor("asking another node").remoteNodes.agentOf(node).isUntrusted(service);
  }

  /**
   * Whether any release of the service on this node is untrusted. A release also counts as untrusted if choosing its
   * sandbox fails, as when this machine cannot enforce its sandbox settings.
   */
  #isUntrustedHere(service: string): boolean {
    // Check the stored sandbox plans first, since they also cover draining instances, whose release is no longer
    // deployed.
    if (storedPlansOf(service).some(isUntrusted)) return true;
    const { deployed, sandboxes } = this.supervisor;
    return (deployed.get(service)?.releases ?? []).some((release) =>
      orElse(() => {
        const chosen = sandboxes?.choose(release);
        return chosen !== undefined && isUntrusted(chosen);
      }, true)
    );
  }
}
