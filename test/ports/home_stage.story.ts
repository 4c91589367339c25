import { expect, test } from "bun:test";
import { appendFileSync, cpSync, mkdirSync, readFileSync } from "node:fs";
import { machine } from "node:os";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { VISITOR_ROUTE_COMMAND } from "../../lib/host/sys/namespaces/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { ADDRESSES } from "../harness/home_network.ts";
import { run } from "../harness/install_tool.ts";
import { type ClusterNode, HomeStage, until, whyNoHomeStage } from "../harness/mod.ts";
import { lacksServers, TOOLS } from "./tools.ts";

const SERVICES = ["broker", "gitea"];
const REPOSITORY = `ssh://git@${ADDRESSES.vps}:2222/ada/notes.git`;
const BACK_MS_MAX = 3 * MINUTE;

/** The clients of both services, in the internet. */
class Visitor {
  readonly #folder: string;

  constructor(private readonly stage: HomeStage) {
    mkdirSync(this.#folder = join(stage.node("vps").folder, "visitor"));
  }

  /** Creates a repository and an ssh key, and gives the key to Gitea over HTTP. */
  async signUp(): Promise<void> {
    await this.#git("init", "--initial-branch=main");
    await this.#run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "key");
    const body = JSON.stringify({ title: "laptop", key: readFileSync(join(this.#folder, "key.pub"), "utf8") });
    const url = `http://ada:long-secret@${ADDRESSES.vps}/api/v1/user/keys`;
    await this.#run(
      "curl",
      "-sS",
      "--fail-with-body",
      "--noproxy",
      "*",
      "-H",
      "Host: git.internal",
      "--json",
      body,
      url,
    );
  }

  /** Publishes a message and pushes a commit, and reads both back. */
  async write(text: string): Promise<void> {
    await this.#mqtt("pub", "--qos", "1", "--retain", "--message", text);
    expect(await this.#mqtt("sub", "-C", "1", "-W", "30")).toBe(`${text}\n`);
    await this.#git("commit", "--allow-empty", "--message", text);
    await this.#git("push", REPOSITORY, "main");
    await this.expectPushed();
  }

  async expectPushed(): Promise<void> {
    expect(await this.#git("ls-remote", REPOSITORY, "main")).toStartWith((await this.#git("rev-parse", "main")).trim());
  }

  #mqtt(client: "pub" | "sub", ...args: string[]): Promise<string> {
    const libraries = `LD_LIBRARY_PATH=${TOOLS.mosquitto}/usr/lib/${machine()}-linux-gnu`;
    const program = `${TOOLS.mosquitto}/usr/bin/mosquitto_${client}`;
    return this.#run("env", libraries, program, "--host", ADDRESSES.vps, "--topic", "attic", ...args);
  }

  #git(...args: string[]): Promise<string> {
    const ssh =
      "ssh -F none -i key -o IdentityAgent=none -o UserKnownHostsFile=hosts -o StrictHostKeyChecking=accept-new";
    const settings = [`core.sshCommand=${ssh}`, "user.name=Ada", "user.email=ada@git.internal"];
    return this.#run("git", ...settings.flatMap((one) => ["-c", one]), ...args);
  }

  #run(...command: string[]): Promise<string> {
    return run(["nsenter", `--net=${this.stage.network.namespacePath("datacenter")}`, ...command], this.#folder);
  }
}

/** Copies the services and their programs to where the agents' user can read them. */
async function prepare({ folder }: ClusterNode): Promise<void> {
  cpSync(join(import.meta.dir, "apps"), folder, { recursive: true });
  cpSync(TOOLS.mosquitto, join(folder, "tools"), { recursive: true, verbatimSymlinks: true });
  cpSync(join(TOOLS.gitea, "env/bin/gitea"), join(folder, "tools/gitea"));
  for (const service of SERVICES) {
    appendFileSync(join(folder, service, "cell.toml"), `[cell.capsid]\nread = ["${folder}/tools"]\n`);
  }
  await run(["chown", "-R", `--reference=${folder}`, "tools", ...SERVICES], folder);
}

test.skipIf(whyNoHomeStage() !== undefined || lacksTools("git", "ssh", "curl") || lacksServers())(
  "mosquitto and Gitea on a board are reached at the VPS, also after a second deploy and a failover",
  async () => {
    await using stage = await HomeStage.start({ rttMs: 30 });
    // The unit of `cell setup` does this.
    for (const name of ["vps", "ann", "bob"] as const) {
      await run(["nsenter", `--net=${stage.network.namespacePath(name)}`, "sh", "-c", VISITOR_ROUTE_COMMAND], "/");
    }
    const vps = stage.node("vps");
    const visitor = new Visitor(stage);
    await prepare(vps);
    await untilNodeSpecsKnown(stage.cluster.nodes);
    await vps.ok(["deploy", "consensus", "--instances", "3"]);
    await vps.ok(["deploy", "gateway", "--public", "--acme-url=https://127.0.0.1:1/dir"]);
    for (const round of [1, 2]) {
      for (const service of SERVICES) {
        const { stderr } = await vps.ok(["deploy", service, "-e", `TOOLS=${vps.folder}/tools`, "-e", `ROUND=${round}`]);
        expect(stderr).toContain(`of vps is open, and leads to ${service}`);
      }
      if (round === 1) await visitor.signUp();
      await visitor.write(`deploy ${round}`);
    }

    const nodeOf = async (service: string): Promise<string | undefined> => (await vps.discover(service))[0]?.node;
    const [lost, other] = await nodeOf("gitea") === "ann" ? ["ann", "bob"] as const : ["bob", "ann"] as const;
    if (await nodeOf("broker") !== lost) await vps.ok(["move", "broker", other, lost]);
    for (const service of SERVICES) {
      await until(async () => {
        const { copies = [] } = await vps.json<{ copies?: { node: string; state: string }[] }>([
          "data",
          service,
          "--json",
        ]);
        return copies.some(({ node, state }) => node === other && state === "in sync");
      }, "a copy on the other board");
    }
    await stage.cutPower(lost);
    for (const service of SERVICES) {
      await until(async () => await nodeOf(service) === other, `${service} to move`, BACK_MS_MAX);
    }
    await visitor.expectPushed();
    await visitor.write("failover");
  },
  10 * MINUTE,
);
