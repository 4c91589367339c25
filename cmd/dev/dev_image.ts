import { CellError } from "../../lib/base/mod.ts";
import type { Reporter } from "../../lib/deploy/model/mod.ts";
import { namesDockerfile } from "../../lib/image/format/mod.ts";
import {
  type FoundImage,
  ownPlatform,
  REGISTRY_LOGIN_SECRET,
  type ServiceIdentity,
  sourceFolder,
} from "../../lib/package/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";

/** Gets a service's image for `cell dev`. A registry is asked once in a session, and not at each save. */
export class DevImage {
  readonly #ofRegistries = new Map<string, FoundImage>();

  constructor(private readonly agent: AgentClient, private readonly tell: (line: string) => void) {}

  /** Finds an image, and makes it ready to run. Throws FAILED_PRECONDITION if this machine cannot run images. */
  async obtain(reference: string, source: ServiceIdentity, secrets: Record<string, string>): Promise<FoundImage> {
    const login = secrets[REGISTRY_LOGIN_SECRET];
    const request = { service: source.name, reference, ...login !== undefined && { login } };
    const problem = (await import("../../lib/image/container/mod.ts")).imageProblem();
    if (problem !== undefined) {
      const advice = "The other services run, and cell deploy --remote takes this one to a server";
      throw new CellError("FAILED_PRECONDITION", `cell dev cannot run ${reference} here: ${problem}\n${advice}`);
    }
    const { buildImage, findImage, showingProgress } = await import("../../lib/deploy/images/mod.ts");
    const { agent } = this;
    const nodes = [{ nodes: [(await agent.status()).node], platform: ownPlatform() }];
    const found = namesDockerfile(reference)
      ? await buildImage({ ...this.#reporter(), agent, remote: undefined }, source, { nodes, pulls: false, secrets })
      : this.#ofRegistries.get(reference) ?? await findImage(agent, request, sourceFolder(source));
    if (found.path === undefined) this.#ofRegistries.set(reference, found);
    await showingProgress(this.#reporter(), `pulling ${reference}`, this.agent.pullImage(request, found.pinned.digest));
    return found;
  }

  #reporter(): Reporter {
    let lastKey: string | undefined;
    return {
      emit: (event) => {
        if (event.kind === "finding") return this.tell(event.text);
        if (event.kind !== "progress" || event.key === lastKey) return;
        lastKey = event.key;
        this.tell(event.text);
      },
    };
  }
}
