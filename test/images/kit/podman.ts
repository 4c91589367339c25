/** podman as the judge of what a container may expect. It runs as root, in namespaces without a route to the outside. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { canMount } from "../../../lib/host/sys/mod.ts";

const SET_UP = "ip link set lo up && mount -t tmpfs none /run && mkdir /run/lock && echo ready && exec cat";

/** Whether tests are skipped because podman cannot run here. */
export function lacksPodman(): boolean {
  return lacksTools("podman", "runc", "/usr/lib/podman/netavark", "iptables", "ip", "nsenter") ||
    (!canMount() && skipsWithout("root that may mount"));
}

/** A podman with a storage of its own. */
export class Podman implements AsyncDisposable {
  readonly #folder = mkdtempSync(join(tmpdir(), "podman-"));
  /** A script that runs podman with that storage. */
  readonly #program = join(this.#folder, "podman");
  /** Keeps the namespaces alive. */
  readonly #holder = Bun.spawn(["unshare", "-nm", "--propagation", "private", "sh", "-c", SET_UP], { stdin: "pipe" });

  #api: Bun.Subprocess | undefined;

  static async start(): Promise<Podman> {
    const podman = new Podman();
    const networks = join(podman.#folder, "networks");
    mkdirSync(networks);
    // Debian's podman 4.3 leaves ping sockets closed, and Docker opens them.
    const settings = `[containers]
      default_ulimits = []
      default_sysctls = ["net.ipv4.ping_group_range=0 2147483647", "net.ipv4.ip_unprivileged_port_start=0"]
      [network]
      network_backend = "netavark"
      network_config_dir = "${networks}"
      [engine]
      runtime = "runc"
      cgroup_manager = "cgroupfs"
      events_logger = "none"`;
    writeFileSync(join(podman.#folder, "containers.conf"), settings);
    const places = `--root ${podman.#folder}/root --runroot /run/storage --tmpdir /run/libpod`;
    writeFileSync(podman.#program, `#!/bin/sh\nexec podman ${places} "$@"\n`, { mode: 0o755 });
    await podman.#holder.stdout.getReader().read();
    return podman;
  }

  /** Runs a command of podman, which has to succeed. Returns its standard output. */
  ok(...args: string[]): Promise<string> {
    return this.#inside(this.#program, ...args);
  }

  /** Runs the `program` podman-compose on the project in a folder. */
  compose(program: string, folder: string, ...args: string[]): Promise<string> {
    return this.#inside("env", `--chdir=${folder}`, program, "--podman-path", this.#program, ...args);
  }

  /** Serves Docker's API at /run/docker.sock, until this object is disposed of. */
  serveDockerSocket(): void {
    this.#api = this.#spawn(this.#program, "system", "service", "--time=0", "unix:///run/docker.sock");
  }

  /** Stores the image of an OCI folder as localhost/NAME. */
  async load(name: string, image: string): Promise<void> {
    // podman names an image after its path, and a name has no capital letters.
    await this.#inside("sh", "-c", 'mkdir -p "$2" && mount --bind "$1" "$2"', "-", image, `/run/images/${name}`);
    const id = await this.ok("pull", "--quiet", `oci:/run/images/${name}:latest`);
    await this.ok("tag", id.trim(), `localhost/${name}`);
  }

  /** Starts a container of an OCI folder. The host name is the container's name, as it is the service's under Cell. */
  async run(name: string, image: string, ...options: string[]): Promise<void> {
    await this.load(name, image);
    // Docker grants raw sockets, and podman 5 does not.
    await this.ok(
      "run",
      "--detach",
      "--cap-add=NET_RAW",
      "--name",
      name,
      "--hostname",
      name,
      ...options,
      `localhost/${name}`,
    );
  }

  /** Kills and removes all containers and pods. */
  async removeAll(): Promise<void> {
    await this.ok("pod", "rm", "--all", "--force", "--time", "0");
    await this.ok("rm", "--all", "--force", "--time", "0");
  }

  #spawn(...command: string[]): Bun.Subprocess<"ignore", "pipe", "pipe"> {
    const env = { PATH: process.env["PATH"], CONTAINERS_CONF: join(this.#folder, "containers.conf") };
    return Bun.spawn(["nsenter", `--target=${this.#holder.pid}`, "--net", "--mount", ...command], {
      env,
      stderr: "pipe",
    });
  }

  async #inside(...command: string[]): Promise<string> {
    const child = this.#spawn(...command);
    const [stdout, stderr, exit] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited]);
    if (exit === 0) return stdout;
    throw new Error(`${command.join(" ")} exited with ${exit}:\n${stderr}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.removeAll();
    this.#api?.kill();
    this.#holder.kill();
    await this.#holder.exited;
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
