import { CellError, didYouMean, KeyedMutex } from "../base/mod.ts";
import type { MemberNode } from "../fleet/mod.ts";
import { type BundleApi, type BundlePiece, type BundleReport, isIdOf } from "../service/agent_api/mod.ts";
import { BundleExport } from "./export_bundle.ts";
import { BundleImport } from "./import_bundle.ts";
import type { BundlePorts } from "./ports.ts";

/** Implements the agent's methods for bundles. */
export class BundleService implements BundleApi {
  readonly #importing = new KeyedMutex();

  /** `open` throws if this node is in no cluster. `what` names the attempt for its error. */
  constructor(private readonly open: (what: string) => Promise<BundlePorts>) {}

  async *exportBundle(node: string, bytesMax: number | null): AsyncGenerator<BundlePiece, void, void> {
    const ports = await this.open("exporting a bundle");
    yield* new BundleExport(ports, findReceiver(ports, node), bytesMax ?? Infinity).pieces();
  }

  importBundle(bytes: AsyncIterable<Uint8Array>): Promise<BundleReport> {
    return this.#importing.run("", async () => new BundleImport(await this.open("importing a bundle")).run(bytes));
  }
}

/** Finds a member by its name or id. The fleet's records know it also if it has been away for months. */
function findReceiver({ fleet, view, cluster }: BundlePorts, node: string): MemberNode {
  const members = fleet.nodes().filter(({ id }) => !cluster.isRemoved(id));
  const [found, other] = members.filter(({ id, name }) => name === node || isIdOf(node, id));
  if (found === undefined) {
    const advice = didYouMean(node, members.map(({ name }) => name)) || " It has to join once over a link: cell join";
    throw new CellError("NOT_FOUND", `there is no node "${node}" in the cluster.${advice}`);
  }
  if (other !== undefined) throw new CellError("FAILED_PRECONDITION", `two nodes are named ${node}: write its id`);
  if (found.id === view.self.id) throw new CellError("INVALID_ARGUMENT", `--for: ${found.name} is this node`);
  if (found.spec === undefined) {
    const message = `this node does not know the key of ${found.name}. Import a bundle of ${found.name} first`;
    throw new CellError("FAILED_PRECONDITION", message);
  }
  return found;
}
