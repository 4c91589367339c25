import { TestCluster, until } from "../harness/mod.ts";
import { TestGateway } from "./test_gateway.ts";

/** A service for any name. */
export const GREETER = "export function greet(name: string) { return { greeting: `Hello, ${name}!` }; }\n";

/** On a busy machine, quick nodes would call each other suspect and their instances degraded, and so change the lists. */
const PATIENT = { node: ['heartbeat = "30s"'], network: ['preset = "wan"'] };

/** An entry of /v1/health/service/NAME, as far as tests read it. */
export interface HealthEntry {
  Node: { Node: string };
  Service: { Address: string; Port: number; Meta: { instances: string } };
}

/**
 * Three nodes for the tests of the catalogue. `pi` and `vps` have gateways, at two addresses of loopback, and run `hello`.
 * `bare` has no gateway and runs `lonely`.
 */
export class ListedCluster implements AsyncDisposable {
  private constructor(readonly cluster: TestCluster, readonly pi: TestGateway, public vps: TestGateway) {}

  static async start(): Promise<ListedCluster> {
    const cluster = await TestCluster.start({
      pi: { ...PATIENT, region: "eu" },
      vps: { ...PATIENT, region: "us" },
      bare: PATIENT,
    });
    try {
      const [pi, vps] = await Promise.all([
        TestGateway.start(cluster.node("pi")),
        TestGateway.start(cluster.node("vps"), ["--http", "127.0.0.2:0"]),
        cluster.node("pi").deploy("hello", GREETER),
        cluster.node("bare").deploy("lonely", GREETER),
      ]);
      await cluster.node("pi").deploy("hello", GREETER, ["--on", "vps"]);
      const listed = new ListedCluster(cluster, pi, vps);
      await listed.untilListed("hello", ["pi", "vps"]);
      await listed.untilListed("lonely", ["pi"]);
      return listed;
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
  }

  /** A request to the Consul-compatible API of `pi`. */
  consul(path: string, init: RequestInit = {}): Promise<Response> {
    return fetch(`http://${this.pi.status.consul}${path}`, init);
  }

  /** The passing entries of a service, as `pi` lists them. */
  async passing(service: string): Promise<HealthEntry[]> {
    return await (await this.consul(`/v1/health/service/${service}?passing`)).json() as HealthEntry[];
  }

  /** Waits until a service passes at exactly these nodes. */
  async untilListed(service: string, nodes: readonly string[]): Promise<void> {
    let found: string[] = [];
    const isListed = async () =>
      String(found = (await this.passing(service)).map(({ Node }) => Node.Node)) === String(nodes);
    await until(isListed, () => `${service} to be listed at [${nodes}], not at [${found}]`);
  }

  /** Runs `during` while `hello` is stopped on `vps`. */
  async withoutHelloOnVps(during: () => Promise<void>): Promise<void> {
    await this.vps.node.ok(["stop", "hello", "--on", "vps"]);
    try {
      await during();
    } finally {
      await this.vps.node.ok(["restart", "hello", "--on", "vps"]);
      await this.untilListed("hello", ["pi", "vps"]);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cluster[Symbol.asyncDispose]();
  }
}
