import { CellError } from "../../lib/base/mod.ts";
import type { Reporter } from "../../lib/deploy/model/mod.ts";
import type { FoundImage } from "../../lib/package/mod.ts";
import type { ImageRequest } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";

/** Gets a service's image for `cell dev`. A registry is asked once in a session, and not at each save. */
export class DevImage {
  readonly #ofRegistries = new Map<string, FoundImage>();

  constructor(private readonly agent: AgentClient, private readonly tell: (line: string) => void) {}

  /** Finds an image, and makes it ready to run. Throws FAILED_PRECONDITION if this machine cannot run images. */
  async obtain(request: ImageRequest, folder: string): Promise<FoundImage> {
    const { reference } = request;
    const problem = (await import("../../lib/image/container/mod.ts")).imageProblem();
    if (problem !== undefined) {
      const advice = "The other services run, and cell deploy --remote takes this one to a server";
      throw new CellError("FAILED_PRECONDITION", `cell dev cannot run ${reference} here: ${problem}\n${advice}`);
    }
    const { findImage, showingProgress } = await import("../../lib/deploy/images/mod.ts");
    const found = this.#ofRegistries.get(reference) ?? await findImage(this.agent, request, folder);
    if (found.path === undefined) this.#ofRegistries.set(reference, found);
    await showingProgress(this.#reporter(), `pulling ${reference}`, this.agent.pullImage(request, found.pinned.digest));
    return found;
  }

  #reporter(): Reporter {
    let lastKey: string | undefined;
    return {
      emit: (event) => {
        if (event.kind !== "progress" || event.key === lastKey) return;
        lastKey = event.key;
        this.tell(event.text);
      },
    };
  }
}
