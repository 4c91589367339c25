import { chmodSync } from "node:fs";
import { join } from "node:path";
import type { ClusterBackupStatus } from "../../lib/service/agent_api/mod.ts";
import { DnsServers, zoneLines } from "../delegation/fixtures/dns_servers.ts";
import { ZONE } from "../delegation/fixtures/dns_stage.ts";
import {
  ADDRESSES,
  type Finished,
  type HomeMachine,
  INTERNET_ADDRESS,
  Machine,
  type Running,
  until,
} from "../harness/mod.ts";
import { startNamespaceRelay } from "../harness/namespace_relay.ts";
import { connectSsh } from "../tutorials/fixtures/connect_reader.ts";
import { Reader } from "../tutorials/fixtures/reader.ts";
import type { Server } from "../year/server.ts";
import { PATIENCE_MS, YearStage } from "../year/year_stage.ts";
import { PROVIDER, Provider } from "./provider.ts";
import { SHOP_HOST } from "./shop_project.ts";

/** The host of the site that the earlier release has deployed. */
export const NOTES_HOST = "notes.example.com";

/** Gives a blank server what Debian's packages would: a resolver, sshd's settings, buildah's policy, and a tun device for all. */
const PROVISION = `mkdir /etc/ssh /etc/containers
echo nameserver ${INTERNET_ADDRESS} > /etc/resolv.conf
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
echo 'Include /etc/ssh/sshd_config.d/*.conf' > /etc/ssh/sshd_config
echo '{ "default": [{ "type": "insecureAcceptAnything" }] }' > /etc/containers/policy.json
echo 'mount -n -t tmpfs tmpfs /dev/net; mknod -m 666 /dev/net/tun c 10 200' > /etc/rc.local
sh -e /etc/rc.local
`;

/** The stage of the year, with real DNS servers, a payment provider, and the laptop of a teammate. */
export class WholeStage implements AsyncDisposable {
  readonly dns: DnsServers;
  readonly provider: Provider;
  /** The teammate's laptop. The owner's is that of `year`. */
  readonly laptop: Reader;
  /** The teammate's private ssh key. */
  readonly keyFile: string;
  readonly #resolverFile: string;
  readonly #providerSocket: string;

  private constructor(readonly year: YearStage, private cleanup: AsyncDisposableStack) {
    const internet = cleanup.use(new Machine());
    this.dns = new DnsServers(year.network, internet);
    this.#resolverFile = internet.write("resolv.conf", `nameserver ${INTERNET_ADDRESS}\n`);
    this.#providerSocket = join(internet.folder, "provider.sock");
    this.provider = cleanup.use(new Provider(this.#providerSocket));
    this.laptop = cleanup.use(new Reader());
    this.keyFile = join(this.laptop.folder, "key");
    // Without an engine on the laptop, a node builds the Dockerfile.
    for (const name of ["docker", "podman"]) chmodSync(this.laptop.write(`bin/${name}`, "#!/bin/sh\nexit 1"), 0o755);
  }

  /** The stage has no servers at first, and a plain DNS record for `NOTES_HOST`. */
  static async start(): Promise<WholeStage> {
    await using building = new AsyncDisposableStack();
    const year = building.use(await YearStage.start({ resolver: INTERNET_ADDRESS }));
    const stage = new WholeStage(year, building);
    const route = { from: PROVIDER, to: { path: stage.#providerSocket } };
    building.use(await startNamespaceRelay(year.network.namespacePath("datacenter"), [route]));
    await stage.dns.publish([`${NOTES_HOST}. A ${ADDRESSES.vps}`]);
    await stage.laptop.type(`ssh-keygen -q -t ed25519 -N '' -f ${stage.keyFile}`);
    stage.cleanup = building.move();
    return stage;
  }

  /** Boots a machine without Cell, which both laptops reach under its host name. */
  async install(hostname: string, place: HomeMachine): Promise<Server> {
    const { year } = this;
    const server = await year.install(hostname, place);
    await year.laptop.type(`ssh root@${hostname} sh -e < ${year.laptop.write("provision.sh", PROVISION)}`);
    connectSsh(this.laptop, year.running, this.keyFile);
    return server;
  }

  /** Runs a command line on the owner's laptop. It has to succeed. */
  ownerTypes(line: string): Promise<Finished> {
    return succeeded(this.year.laptop.startShell(line), line);
  }

  /** Runs `cell` as the owner, through the first VPS. It has to succeed. */
  owner(args: string): Promise<Finished> {
    return this.ownerTypes(`env CELL_REMOTE=root@vps cell ${args}`);
  }

  /** Starts `cell` as the teammate, in the project's folder. */
  startAsTeammate(args: string): Running {
    return this.laptop.startShell(`env -C shop CELL_REMOTE=cell@vps cell ${args}`);
  }

  /** Like `startAsTeammate`, for a command that has to succeed. */
  teammate(args: string): Promise<Finished> {
    return succeeded(this.startAsTeammate(args), `cell ${args}`);
  }

  /** Requests a URL from the internet, with its resolver and its authority. Throws for an error status. */
  async curl(url: string): Promise<string> {
    const { network, authority } = this.year;
    const command = [
      ...["nsenter", `--net=${network.namespacePath("datacenter")}`, "unshare", "--mount"],
      ...["sh", "-c", 'mount -n --bind "$0" /etc/resolv.conf && exec "$@"', this.#resolverFile],
      ...["curl", "--fail", "--no-progress-meter", "--max-time", "20", "--cacert", authority.rootFile],
    ];
    const { exit, stdout, stderr } = await this.dns.client.cell([url], { command });
    if (exit !== 0) throw new Error(stderr.trim());
    return stdout;
  }

  /** Delegates `ZONE` as the manual says, and points both sites at it. */
  async delegate(): Promise<void> {
    const run = async () =>
      JSON.parse((await this.ownerTypes(`ssh root@vps cell domains delegate ${ZONE} --json`)).stdout);
    await this.dns.publish([
      ...zoneLines(await run()),
      ...[NOTES_HOST, SHOP_HOST].map((host) => `${host}. CNAME ${ZONE}.`),
    ]);
    let problems: string[] = [];
    await until(async () => ({ problems } = await run()).problems.length === 0, () => problems.join("\n"));
  }

  /** The addresses that a visitor gets for the shop. */
  async shopAddresses(): Promise<string[]> {
    return ((await this.dns.dig("datacenter", INTERNET_ADDRESS, `+short ${SHOP_HOST}`)).match(/^[\d.]+$/gm) ?? [])
      .sort();
  }

  /** Waits until `cell status` says that the backup has everything from before this call. */
  async untilBackedUp(): Promise<void> {
    const now = new Date();
    let backup: ClusterBackupStatus | undefined;
    const isComplete = async (): Promise<boolean> => {
      ({ backup } = JSON.parse((await this.owner("status --json")).stdout));
      return new Date(backup?.written?.completeAt ?? 0) > now;
    };
    await until(isComplete, () => `the backup: ${JSON.stringify(backup)}`, PATIENCE_MS);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cleanup.disposeAsync();
  }
}

async function succeeded(running: Running, line: string): Promise<Finished> {
  const exit = await running.exited();
  const { stdout, stderr } = running;
  if (exit !== 0) throw new Error(`${line} exited with ${exit}:\n${stdout}${stderr}`);
  return { exit, stdout, stderr };
}
