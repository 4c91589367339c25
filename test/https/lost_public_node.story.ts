/**
 * The only public node burns, and its replacement has another address. Both boards are behind NAT. The user types what
 * `cell health` and the manual print, and curl judges the certificates.
 *
 * @not in CI
 */
import { describe, expect, test } from "bun:test";
import { chmodSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import type { Finding } from "../../lib/service/agent_api/mod.ts";
import { HomeNetwork } from "../harness/home_network.ts";
import { ADDRESSES, type HomeMachine, INTERNET_ADDRESS, lacksSsh, until } from "../harness/mod.ts";
import { advice, recipe } from "../recipes/manual.ts";
import { BlankServer } from "../tutorials/fixtures/blank_server.ts";
import { connectSsh } from "../tutorials/fixtures/connect_reader.ts";
import { Reader } from "../tutorials/fixtures/reader.ts";
import { OwnAuthority } from "./fixtures/own_authority.ts";
import { Pebble } from "./fixtures/pebble.ts";
import { lacksPublicStage } from "./fixtures/public_stage.ts";

const PAGE = "cluster/replacing-a-machine";
const ORDERED = "shop.example.com";
const OWN = "blog.example.com";
const PATIENCE_MS = 3 * MINUTE;
const STORY_MS_MAX = 15 * MINUTE;

/** Stores the query of each request, and answers with all that it has. */
const NOTES = `import { Database } from "bun:sqlite";
const db = new Database("notes.db");
db.run("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes (text TEXT)");
export default {
  fetch(request: Request): Response {
    const { search } = new URL(request.url);
    if (search !== "") db.run("INSERT INTO notes VALUES (?)", [search.slice(1)]);
    return new Response(db.query("SELECT text FROM notes").values().join());
  },
};`;
const HELLO = `export default { fetch: () => new Response("hello") };`;

/** A VPS with two sites, of which one has the user's own certificate, and the boards attic and cellar. */
class Home implements AsyncDisposable {
  private constructor(
    readonly laptop: Reader,
    readonly pebble: Pebble,
    private readonly network: HomeNetwork,
    private cleanup: AsyncDisposableStack,
    private readonly servers: Map<string, BlankServer> = new Map(),
  ) {}

  static async start(): Promise<Home> {
    await using building = new AsyncDisposableStack();
    const network = building.use(await HomeNetwork.build([], 30, false));
    const internet = network.namespacePath("datacenter");
    const pebble = building.use(await Pebble.start(internet, INTERNET_ADDRESS));
    const laptop = building.use(new Reader(["nsenter", `--net=${internet}`]));
    const home = new Home(laptop, pebble, network, building);
    for (const [name, place] of [["vps", "vps"], ["attic", "ann"], ["cellar", "bob"]] as const) {
      await home.boot(name, place);
    }
    await pebble.setAddresses(ORDERED, ADDRESSES.vps);
    await laptop.type("cell setup root@vps --public");
    await Promise.all(["attic", "cellar"].map((name) => laptop.type(`cell setup root@${name} --join root@vps`)));
    const own = await OwnAuthority.create();
    const { cert, key } = await own.issue(OWN);
    laptop.write(`${OWN}.root`, own.root);
    laptop.write(`${ORDERED}.root`, readFileSync(pebble.rootFile, "utf8"));
    await laptop.type(
      `cell domains cert ${OWN} ${laptop.write("c", cert)} ${laptop.write("k", key)} --remote root@vps`,
    );
    laptop.write("hello/index.ts", HELLO);
    laptop.write("hello/cell.toml", `[cell.http]\nhosts = ["${ORDERED}", "${OWN}"]\n`);
    await laptop.type("cell deploy hello --keep 1 --where node=cellar --remote root@vps");
    home.cleanup = building.move();
    return home;
  }

  async boot(name: string, place: HomeMachine): Promise<void> {
    const server = this.cleanup.use(new BlankServer(name, this.network, place, this.pebble));
    await server.boot();
    connectSsh(this.laptop, [...this.servers.set(name, server).values()]);
  }

  /** How many certificate records a machine has on its disk. */
  recordsOn(name: string): number {
    return readdirSync(join(this.servers.get(name)!.varLib, "cell/keys")).filter((one) => /^domain-.*sealed$/.test(one))
      .length;
  }

  async findings(node: string): Promise<Finding[]> {
    return JSON.parse((await this.laptop.run(`cell health --all --json --remote root@${node}`)).stdout).findings ?? [];
  }

  untilFinding(node: string, code: string): Promise<Finding> {
    return until(async () => (await this.findings(node)).find((one) => one.code === code), code, PATIENCE_MS);
  }

  /** Waits until curl trusts the certificate at a machine and gets an answer. Returns the body and the certificates. */
  async visit(host: string, place: HomeMachine, path = "/"): Promise<string> {
    const curl = `curl -fsS -m 20 --cacert ${host}.root --resolve ${host}:443:${ADDRESSES[place]} -w '\n%{certs}'`;
    let errors = "";
    const attempt = async (): Promise<string | undefined> => {
      const { exit, stdout, stderr } = await this.laptop.run(`${curl} 'https://${host}${path}'`);
      errors = stderr;
      return exit === 0 ? stdout : undefined;
    };
    return await until(attempt, () => `${host} at ${place}: ${errors}`, PATIENCE_MS);
  }

  /**
   * Burns the VPS, and boots the blank vps2. Once `replace` has got the commands of `cell health`, vps2 has to serve both
   * sites with their certificates.
   */
  async loseVps(replace: (advised: string[]) => Promise<void>): Promise<void> {
    const before = [await this.visit(ORDERED, "vps"), await this.visit(OWN, "vps")];
    for (const answer of before) expect(answer).toMatch(/^hello\n[^]*BEGIN CERTIFICATE/);
    expect((await this.findings("vps")).map(({ code }) => code)).not.toContain("public-node-irreplaceable");
    const orders = this.pebble.front.orders();
    await this.servers.get("vps")!.cutPower();
    const { text } = await this.untilFinding("attic", "no-public-node");
    await this.boot("vps2", "vps2");
    await this.pebble.setAddresses(ORDERED, ADDRESSES.vps2);
    const filled = text.replaceAll("NEW", "vps2").replaceAll("USER", "root").replace("FILE", "~/key.txt");
    await replace([...filled.matchAll(/: (cell .*?)(?=\. |$)/g)].map(([, line]) => line!));
    expect([await this.visit(ORDERED, "vps2"), await this.visit(OWN, "vps2")]).toEqual(before);
    await this.laptop.type("cell members --remote root@cellar", [`... alive ${ADDRESSES.vps2}...`]);
    expect((await this.findings("cellar")).map(({ code }) => code)).not.toContain("no-public-node");
    expect(this.pebble.front.orders()).toBe(orders);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cleanup.disposeAsync();
  }
}

/** The commands of a section of the manual, for servers that have no user but root. */
function commandsOf(heading: string): string[] {
  return recipe(PAGE, heading).map((line) => line.replace("pi@", "root@"));
}

/** Deploys the application `notes`: two databases that stay up on the VPS, and a page that runs only there. */
async function deployNotes(home: Home): Promise<void> {
  const { laptop } = home;
  const http = (name: string): string => `[cell.http]\nhosts = ["${OWN}"]\npath = "/${name}"\n`;
  laptop.write("notes/cell.toml", '[app]\nname = "notes"\n');
  for (const name of ["one", "two"]) {
    laptop.write(`notes/${name}/index.ts`, NOTES);
    laptop.write(`notes/${name}/cell.toml`, `${http(name)}[cell.data]\ncopies = 3\nstay_up = true\n`);
  }
  await laptop.type("cell deploy notes --remote root@vps");
  for (const name of ["one", "two"]) {
    const copies = ["vps owner ...", "... in sync ...", "... in sync ..."];
    await laptop.type(`cell data ${name} --remote root@vps`, copies);
    await home.visit(OWN, "vps", `/${name}?${name}`);
  }
}

async function expectNotes(home: Home): Promise<void> {
  for (const name of ["one", "two"]) expect(await home.visit(OWN, "vps2", `/${name}`)).toStartWith(`${name}\n`);
}

describe.skipIf(lacksPublicStage() || lacksSsh() || lacksTools("unshare"))("the only public node is replaced", () => {
  test("through another authority, and an application's data is taken over", async () => {
    await using home = await Home.start();
    const { laptop } = home;
    const { text } = await home.untilFinding("vps", "public-node-irreplaceable");
    expect(text).toMatch(/: cell members promote (attic|cellar)$/);
    expect([home.recordsOn("attic"), home.recordsOn("cellar")]).toEqual([0, 0]);
    await laptop.type("cell members promote attic --remote root@vps");
    await deployNotes(home);
    expect([home.recordsOn("attic"), home.recordsOn("cellar")]).toEqual([3, 0]);
    await laptop.type("cell data takeover vps --remote root@attic", ["error: ... vps is not lost..."]);
    await home.loseVps(async ([setup]) => {
      expect([setup]).toEqual(commandsOf("With another authority"));
      await laptop.type(setup!, ["...: cell data takeover vps --remote root@vps2"]);
    });
    await laptop.type("cell data takeover notes --remote root@vps2", ["error: ...nothing was changed..."]);
    await laptop.type("cell data takeover ./notes --yes --remote root@vps2", [
      "one: ... owns ...",
      "two: ... owns ...",
    ]);
    await expectNotes(home);
    await laptop.type("cell data takeover vps --remote root@vps2", ["no service needs a takeover"]);
    const [makeKey] = advice(PAGE, "Retiring the lost node", "Without a recovery key");
    await laptop.type(makeKey!.replace("pi@", "root@"));
    for (const line of commandsOf("Retiring the lost node")) await laptop.type(line);
    await laptop.type("cell health --all --remote root@vps2");
  }, STORY_MS_MAX);

  test("with the recovery key, and all that waits for it is taken over", async () => {
    await using home = await Home.start();
    const { laptop } = home;
    await laptop.type("cell members recovery ~/key.txt --remote root@vps");
    await deployNotes(home);
    for (
      const [name, code, options] of [["page", HELLO, "--keep 1 --where node=vps"], ["pinned", HELLO, ""], [
        "lone",
        NOTES,
        "",
      ]]
    ) {
      laptop.write(`${name}/index.ts`, code!);
      laptop.write(`${name}/cell.toml`, `[cell.http]\nhosts = ["${OWN}"]\npath = "/${name}"\n`);
      await laptop.type(`cell deploy ${name} ${options} --remote root@vps`);
      await home.visit(OWN, "vps", `/${name}?${name}`);
    }
    await home.loseVps(async ([setup, takeover]) => {
      expect([setup]).toEqual(commandsOf("With the recovery key"));
      expect(takeover).toBe("cell data takeover vps");
      await laptop.type(setup!);
    });
    const [takeover, ...retirement] = commandsOf("Retiring the lost node");
    const { exit, stdout, stderr } = await laptop.run(`${takeover} --yes --json`);
    const { services, left }: Record<"services" | "left", { service: string }[]> = JSON.parse(stdout);
    expect([services, left].map((list) => list.map(({ service }) => service).sort()), stderr)
      .toEqual([["one", "page", "two"], ["lone", "pinned"]]);
    expect(exit).toBe(1);
    await expectNotes(home);
    for (const line of retirement) await laptop.type(line);
    for (const name of ["lone", "pinned"]) {
      expect(stderr).toContain(`run cell rm ${name}, and deploy it again`);
      for (const verb of ["rm", "deploy"]) await laptop.type(`cell ${verb} ${name} --remote root@vps2`);
    }
    for (const path of ["/page", "/pinned"]) expect(await home.visit(OWN, "vps2", path)).toStartWith("hello\n");
    await laptop.type("cell health --all --remote root@vps2");
  }, STORY_MS_MAX);

  test("from the backup", async () => {
    await using home = await Home.start();
    const { laptop } = home;
    const place = join(laptop.folder, "backups");
    mkdirSync(place);
    chmodSync(place, 0o777);
    chmodSync(laptop.folder, 0o711);
    const { stdout, stderr } = await laptop.run(`cell backup --to ${place} --remote root@vps`);
    const [key] = /^(?:[0-9a-f]{8}-?){5}$/m.exec(stdout + stderr)!;
    const isComplete = async (): Promise<boolean> =>
      (await laptop.run("cell status --remote root@vps")).stdout.includes("is complete");
    await until(isComplete, "the backup", PATIENCE_MS);
    await home.loseVps(async ([restore, join]) => {
      await laptop.type(`env CELL_BACKUP_KEY=${key} ${restore} --yes`);
      await laptop.type(join!);
    });
  }, STORY_MS_MAX);
});
