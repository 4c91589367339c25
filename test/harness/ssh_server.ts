import { appendFileSync, chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { dirname, join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { ClusterNode } from "./cluster_node.ts";
import type { HomeMachine } from "./home_network.ts";
import type { HomeStage } from "./home_stage.ts";

const SSHD = "/usr/sbin/sshd";

/** Whether a test with an `SshServer` has to be skipped. */
export function lacksSsh(): boolean {
  return lacksTools(SSHD, "ssh");
}

/** The machine that an `SshServer` is. */
export interface SshServerOptions {
  /** The program that `~/.local/bin/cell` runs on the server. @default there is none */
  readonly cell?: readonly string[];
  /** The variables of a login, such as CELL_HOME. @default none */
  readonly env?: Readonly<Record<string, string>>;
  /** The options of nsenter(1) for the namespaces that sshd runs in. @default those of the test */
  readonly namespaces?: string;
  /** Whether sshd asks `cell` for the keys of grants. @default false */
  readonly asksCell?: boolean;
  /** Further lines of `sshd_config`. @default none */
  readonly settings?: readonly string[];
}

/**
 * OpenSSH's server and client, with keys and settings of their own. The test's user logs in, with an empty home folder. ssh starts
 * an sshd for each connection and talks to it through pipes, so no port is open and no other host can be reached.
 *
 *     using ssh = SshServer.of(node);                  or SshServer.onStage(stage)
 *     await laptop.cell(["status", "--remote", "vps"], { env: ssh.env });
 */
export class SshServer implements Disposable {
  /** Has the settings, and is the home folder of a login. */
  readonly folder = mkdtempSync(join(tmpdir(), "cell-test-"));
  /** With these variables, `ssh` reaches this server as "vps", and under the names of `addKey`. */
  readonly env = { PATH: `${this.#path("client")}:${process.env["PATH"]}` };
  /** The settings with which ssh reaches this server. */
  readonly clientConfig = this.#path("ssh_config");

  constructor({ cell, env = {}, namespaces, asksCell = false, settings = [] }: SshServerOptions) {
    // As root, sshd demands the empty folder that its service makes.
    if (userInfo().uid === 0) mkdirSync("/run/sshd", { recursive: true, mode: 0o755 });
    const variables = Object.entries({ HOME: this.folder, PATH: "/usr/bin:/bin", ...env });
    this.#write("known_hosts", [`server ${this.#makeKey("host")}`]);
    this.#write("sshd_config", [
      `HostKey ${this.#path("host.key")}`,
      `AuthorizedKeysFile ${this.#path("authorized_keys")}`,
      `SetEnv ${variables.map(([name, value]) => `"${name}=${value}"`).join(" ")}`,
      "StrictModes no\nPasswordAuthentication no\nKbdInteractiveAuthentication no\nPermitUserRC no",
      "KexAlgorithms curve25519-sha256",
      ...asksCell ? keysCommand(cell!, variables) : [],
      ...settings,
    ]);
    const enter = namespaces === undefined ? "" : `nsenter ${namespaces} `;
    this.#write("ssh_config", [
      `ProxyCommand ${enter}${SSHD} -i -E ${this.#path("sshd.log")} -f ${this.#path("sshd_config")}`,
      `UserKnownHostsFile ${this.#path("known_hosts")}`,
      `IdentityFile ${this.#path("%h.key")}`,
      "HostKeyAlias server\nGlobalKnownHostsFile none\nIdentitiesOnly yes\nIdentityAgent none\nBatchMode yes",
    ]);
    this.#script("client/ssh", [Bun.which("ssh")!, "-F", this.clientConfig]);
    if (cell !== undefined) this.#script(".local/bin/cell", cell);
    this.addKey("vps");
  }

  /** The server of a node on loopback. */
  static of(node: ClusterNode, options: Pick<SshServerOptions, "asksCell"> = {}): SshServer {
    return new SshServer({ cell: node.command, env: { CELL_HOME: node.home }, ...options });
  }

  /** The server of a machine of the home stage: root logs in, and the agent runs as another user. */
  static onStage(stage: HomeStage, machine: HomeMachine = "vps"): SshServer {
    const { command, home } = stage.node(machine);
    const namespaces = `--net=${stage.network.namespacePath(machine)}`;
    return new SshServer({ cell: command.slice(-1), env: { CELL_HOME: home }, namespaces });
  }

  /** Admits a new key, which ssh uses for the host `name`. `options` stand before it in `authorized_keys`. */
  addKey(name: string, options = ""): void {
    appendFileSync(this.#path("authorized_keys"), `${options} ${this.#makeKey(name)}`);
  }

  /** Admits a key that may only deploy. */
  addDeployKey(name: string): void {
    this.addKey(name, `restrict,command="${this.#path(".local/bin/cell")} ssh-server --deploy-only"`);
  }

  /** Makes a key that ssh uses for the host `name`, and that no file admits. Returns the path of the public key. */
  newKey(name: string): string {
    this.#makeKey(name);
    return this.#path(`${name}.key.pub`);
  }

  /** The number of logins so far. */
  logins(): number {
    return readFileSync(this.#path("sshd.log"), "utf8").split("Accepted publickey").length - 1;
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Returns the public key. */
  #makeKey(name: string): string {
    Bun.spawnSync(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", this.#path(`${name}.key`)]);
    return readFileSync(this.#path(`${name}.key.pub`), "utf8");
  }

  #script(name: string, command: readonly string[]): void {
    this.#write(name, ["#!/bin/sh", `exec ${command.map((word) => `'${word}'`).join(" ")} "$@"`]);
    chmodSync(this.#path(name), 0o755);
  }

  #write(name: string, lines: readonly string[]): void {
    mkdirSync(dirname(this.#path(name)), { recursive: true });
    writeFileSync(this.#path(name), `${lines.join("\n")}\n`);
  }

  #path(name: string): string {
    return join(this.folder, name);
  }
}

/** sshd runs only a program that root owns, so `env` stands for the installed binary. */
function keysCommand(cell: readonly string[], variables: readonly [string, string][]): string[] {
  const words = [...variables.map((pair) => pair.join("=")), ...cell].map((word) => `"${word}"`).join(" ");
  return [
    `AuthorizedKeysCommand /usr/bin/env ${words} ssh-keys %t %k`,
    `AuthorizedKeysCommandUser ${userInfo().username}`,
  ];
}
