/** Ports 80 and 443 for an agent that is not root, in a network namespace of its own. */
import { expect, test } from "bun:test";
import { chownSync, copyFileSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { Status } from "../../lib/gateway/role_api.ts";
import { allPids, processEntry } from "../../lib/host/sys/mod.ts";
import type { InstanceStatus, NodeStatus } from "../../lib/service/agent_api/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { lacksLevel } from "../agent/sandbox/skip_unsupported_levels.ts";
import { tenant } from "../agent/sandbox/tenant_service.ts";
import { type CommandOptions, type Finished, until, whyNoLan } from "../harness/mod.ts";
import { ip, uniqueNamespacePrefix } from "../harness/network_namespaces.ts";

const USER = 4711;
const AS_USER = ["setpriv", `--reuid=${USER}`, `--regid=${USER}`, "--clear-groups"];
/** As `AmbientCapabilities=CAP_NET_BIND_SERVICE` of systemd. */
const GRANT = ["--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service"];
const isSkipped = whyNoLan() !== undefined || lacksTools("setpriv", "curl");

/** A machine whose commands run as a normal user without capabilities. */
class UserMachine extends NodeMachine {
  readonly #namespace = uniqueNamespacePrefix();
  readonly #binary = join(this.folder, "cell");
  readonly inNamespace = ["ip", "netns", "exec", this.#namespace];

  constructor() {
    super();
    ip("netns", "add", this.#namespace);
    ip("-n", this.#namespace, "link", "set", "lo", "up");
    chownSync(this.folder, USER, USER);
    this.installBinary();
  }

  installBinary(): void {
    copyFileSync(this.binary, `${this.#binary}.new`);
    renameSync(`${this.#binary}.new`, this.#binary);
  }

  command(grant: readonly string[] = []): string[] {
    return [...this.inNamespace, ...AS_USER, ...grant, this.#binary];
  }

  override cell(args: string[], options: CommandOptions = {}): Promise<Finished> {
    return super.cell(args, { command: this.command(), ...options });
  }

  async publishShop(): Promise<void> {
    this.write("shop/cell.toml", '[cell.http]\nhosts = ["shop.internal"]\n');
    await this.ok(["deploy", this.write("shop/shop.ts", 'export default { fetch: () => new Response("open") };')]);
    await this.ok(["deploy", "gateway", "--no-tokens", "--public", "--acme-url", "https://127.0.0.1:1/dir"]);
  }

  visit(address = "127.0.0.1"): Promise<string> {
    return Bun.$`${this.inNamespace} curl -s --noproxy '*' -H 'Host: shop.internal' ${`http://${address}/`}`.nothrow()
      .text();
  }

  /** The pid of the only gateway, once that is not `before`. */
  gatewayPid(before?: number): Promise<number> {
    return until(async () => {
      const [one, other] = (await this.call<InstanceStatus[]>("nucleus", "instances")).filter(({ service }) =>
        service === "gateway"
      );
      return other === undefined && one?.state === "up" && one.pid !== before ? one.pid : undefined;
    }, "a gateway");
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    ip("netns", "delete", this.#namespace);
  }
}

function capableDescendants(parent: number): number[] {
  return allPids().filter((pid) => processEntry(pid)?.parent === parent).flatMap((pid) => [
    .../^Cap(?:Inh|Prm|Eff|Amb):\s+0*[^0\s]/m.test(readFileSync(`/proc/${pid}/status`, "utf8")) ? [pid] : [],
    ...capableDescendants(pid),
  ]);
}

test.skipIf(isSkipped || lacksLevel("bubblewrap"))(
  "only the gateway inherits the capability, also after an upgrade",
  async () => {
    await using machine = new UserMachine();
    await machine.ok(["up"], {
      command: machine.command(GRANT),
      env: { CELL_TRANSPORT: "shm", CELL_LOW_PORTS: "gateway" },
    });
    const { pid: agent } = await machine.call<NodeStatus>("nucleus", "status");
    await machine.publishShop();
    await machine.ok(["deploy", "vivaldi"]);
    let gateway: number | undefined;
    for (const round of ["first", "second"]) {
      gateway = await machine.gatewayPid(gateway);
      await machine.ok(tenant(machine, `${round}-bare`, ['sandbox = "off"']));
      await machine.ok(tenant(machine, round));
      expect(await machine.call<string>(round, "sh", "echo $CELL_SANDBOX")).toBe("bubblewrap");
      expect(capableDescendants(agent)).toEqual([gateway]);
      expect([await machine.visit(), await machine.visit("[::1]")]).toEqual(["open", "open"]);
      // The kernel hides the gateway's descriptors from a worker with fewer capabilities. Shared memory works all the same.
      expect(await Bun.$`${machine.inNamespace} curl -s --noproxy '*' -d '{}' 127.0.0.1:8080/${round}-bare/pid`.text())
        .toMatch(/^\d+/);
      await until(async () => (await machine.cell(["health"])).exit === 0, "a healthy node");
      machine.installBinary();
      await machine.ok(["restart", "nucleus"]);
    }

    // An agent without the capability cannot see which binary the gateway runs. It replaces the gateway, and the ports stay open.
    gateway = await machine.gatewayPid(gateway);
    process.kill(agent, "SIGKILL");
    await until(() => processEntry(agent)?.isZombie !== false, "the end of the agent");
    await machine.ok(["up"]);
    await machine.gatewayPid(gateway);
    expect(await machine.visit()).toBe("open");
  },
);

test.skipIf(isSkipped)("without the capability, the warning has a setting that opens the ports", async () => {
  await using machine = new UserMachine();
  await machine.ok(["up"]);
  await machine.publishShop();
  const warnings = async (): Promise<string> => (await machine.call<Status>("gateway", "status")).warnings.join("\n");
  const [, key, value] = /\[::\]:443: this user may not open ports below 1024.*`echo (\S+)=(\d+) /.exec(
    await warnings(),
  )!;
  await Bun.$`${machine.inNamespace} sh -c ${`echo ${value} > /proc/sys/${key!.replaceAll(".", "/")}`}`;
  await until(async () => await warnings() === "", "both ports");
  expect(await machine.visit()).toBe("open");
});

test.skipIf(isSkipped)("with CELL_LOW_PORTS=all, a service without a sandbox opens port 80", async () => {
  await using machine = new UserMachine();
  await machine.ok(["up"], { command: machine.command(GRANT), env: { CELL_LOW_PORTS: "all" } });
  machine.write("own/cell.toml", '[cell.capsid]\nsandbox = "off"\n');
  const code = `Bun.serve({ port: 80, fetch: () => new Response("own") });
    export function ping(): void {}`;
  await machine.ok(["deploy", machine.write("own/own.ts", code)]);
  expect(await machine.visit()).toBe("own");
});

test.skipIf(isSkipped)("without CELL_LOW_PORTS, no service inherits the capability", async () => {
  await using machine = new UserMachine();
  await machine.ok(["up"], { command: machine.command(GRANT) });
  await machine.ok(tenant(machine, "bare", ['sandbox = "off"']));
  expect(await machine.call<string>("bare", "sh", "grep CapAmb /proc/self/status")).toMatch(/\s0+$/);
});
