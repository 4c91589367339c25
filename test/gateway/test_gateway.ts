import type { Status } from "../../lib/gateway/role_api.ts";
import type { ClusterNode, Running } from "../harness/mod.ts";

/** Options that put every listener on a free port of loopback. */
export const FREE_PORTS = ["--http", "127.0.0.1:0", "--consul", "127.0.0.1:0", "--dns", "127.0.0.1:0"];

/**
 * `cell gateway` on a node of a test, with or without an agent. It ends with the node.
 *
 *     await using cluster = await TestCluster.start(1);
 *     const gateway = await TestGateway.start(cluster.nodes[0]!);
 *     await gateway.fetch("/healthz");
 */
export class TestGateway {
  private constructor(readonly node: ClusterNode, readonly running: Running, readonly status: Status) {}

  /** `args` win over the free ports. The gateway asks for tokens only with `--tokens`. */
  static async start(node: ClusterNode, args: string[] = [], env: Record<string, string> = {}): Promise<TestGateway> {
    const running = node.start(["gateway", ...FREE_PORTS, ...args], { env: { GATEWAY_TOKENS: "false", ...env } });
    await running.serving();
    return new TestGateway(node, running, await node.call<Status>("gateway", "status"));
  }

  /** Such as http://127.0.0.1:40123, without a slash. */
  get url(): string {
    return `http://${this.status.http}`;
  }

  portOf(listener: "http" | "consul" | "dns"): number {
    return Number(this.status[listener]?.split(":").at(-1));
  }

  /** A request to the HTTP listener. */
  fetch(path: string, init: RequestInit = {}): Promise<Response> {
    return fetch(`${this.url}${path}`, init);
  }

  /** Calls a method: `body` is sent as it is, with the Content-Type that curl gives it. */
  post(path: string, body: RequestInit["body"] = "", headers: Record<string, string> = {}): Promise<Response> {
    const type = { "content-type": "application/x-www-form-urlencoded" };
    return this.fetch(path, { method: "POST", body, headers: { ...type, ...headers } });
  }

  /** A new token: `args` are those of `cell gateway token create`. */
  async token(...args: string[]): Promise<string> {
    return (await this.node.ok(["gateway", "token", "create", ...args])).stdout.trim();
  }
}
