import { type ClusterNode, QUICK_HEARTBEAT, TestCluster, until, Wan } from "../../harness/mod.ts";
import { untilNodeSpecsKnown } from "../fleet/hello_fixture.ts";

/** The round trip between the two sites. */
export const FAR_MS = 80;

/** The source of `who`, and its cell.toml. */
export const WHO = "export const pid = (): number => process.pid;";
export const CONFIG = '[cell.cluster]\nkeep = 1\nnear = "20ms"\n[cell.biology]\nmax_replicas = 2\nidle_after = "3s"\n';
const CALLER = `import { pid } from "cell:who";
export async function calls(): Promise<{ pid: number; ms: number }[]> {
  const answers = [];
  for (const endMs = performance.now() + 500; performance.now() < endMs; await Bun.sleep(20)) {
    const startMs = performance.now();
    answers.push({ pid: await pid(), ms: performance.now() - startMs });
  }
  return answers;
}`;

/** Two nodes that are `FAR_MS` apart. The service `who` has `near`, and is kept on one. The other has its caller. */
export class FarCaller implements AsyncDisposable {
  private constructor(
    readonly home: ClusterNode,
    readonly far: ClusterNode,
    private readonly resources: AsyncDisposableStack,
  ) {}

  /** Resolves when both services are up. Nobody has called yet. */
  static async start(): Promise<FarCaller> {
    await using resources = new AsyncDisposableStack();
    const wan = resources.use(await Wan.start([[0, FAR_MS], [FAR_MS, 0]]));
    const [fsn, tokyo] = wan.hosts.map((host) => (
      { host, node: [QUICK_HEARTBEAT], network: [`addresses = ["${host.address}"]`, "multicast = false"] }
    ));
    const { nodes } = resources.use(TestCluster.ofHomes({ fsn: fsn!, tokyo: tokyo! }));
    const first = nodes[0]!;
    const second = nodes[1]!;
    await Promise.all(nodes.map((node) => node.up()));
    await second.join(await first.token());
    await untilNodeSpecsKnown(nodes);
    first.write("who/cell.toml", CONFIG);
    await first.ok(["deploy", first.write("who/who.ts", WHO)]);
    const { node } = await until(async () => (await first.discover("who"))[0], "an instance of who");
    const [home, far] = node === first.name ? [first, second] : [second, first];
    await until(async () => (await far.discover("who")).length > 0, "the far node to hear of who");
    await far.deploy("caller", CALLER);
    return new FarCaller(home, far, resources.move());
  }

  /** The far node's service calls `who` for half a second, always with the same client. Throws if a call fails. */
  calls(): Promise<{ pid: number; ms: number }[]> {
    return this.far.json(["call", "caller", "calls"]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.resources.disposeAsync();
  }
}
