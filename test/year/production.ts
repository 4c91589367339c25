import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../lib/base/mod.ts";
import { until } from "../harness/mod.ts";
import { NEWEST_RELEASE, releasedBinary } from "../release/fixtures/released_binary.ts";
import { PACKAGES_FOLDER } from "../shop/shop_copy.ts";
import type { Application, Site } from "./application.ts";
import { Client, type Visit } from "./client.ts";
import { Datasette, NodeRed, PocketBase, Shop } from "./example_sites.ts";
import { installedExample } from "./examples.ts";
import { Scans, Tickets } from "./tickets.ts";
import { PATIENCE_MS, WEBHOOK_URL, type YearStage } from "./year_stage.ts";

/** The host names of the boards. */
export const BOARDS = ["attic", "cellar"] as const;
/** Node-RED's password at the start. */
export const FIRST_PASSWORD = "winter";

/** The applications on a cluster of the stage, and their clients. */
export class Production implements AsyncDisposable {
  readonly shop: Shop;
  readonly nodeRed: NodeRed;
  readonly tickets: Tickets;
  readonly scans: Scans;
  /** The sites that run from the start. */
  readonly #examples: readonly Site[];
  /** The promises that Cell has broken so far. The story goes on after each. */
  readonly faults: string[] = [];
  /** The confirmed writes that a check has missed. */
  readonly lost: Set<Visit> = new Set();
  /** One for each application that is deployed. */
  readonly clients: Client[] = [];

  /** Datasette and PocketBase take turns from seed to seed, so that two cores carry the story. */
  constructor(readonly stage: YearStage, seed: number) {
    this.shop = new Shop(stage);
    this.nodeRed = new NodeRed(stage);
    this.tickets = new Tickets(stage);
    this.scans = new Scans(stage);
    this.#examples = [this.shop, this.nodeRed, seed % 2 === 0 ? new Datasette(stage) : new PocketBase(stage)];
  }

  get sites(): Site[] {
    return [...this.#examples, this.tickets];
  }

  /** The applications that are deployed. */
  get applications(): Application[] {
    return this.clients.map(({ application }) => application);
  }

  get hosts(): string[] {
    return this.sites.map(({ host }) => host);
  }

  /** Sets up the three machines with the newest release, deploys the examples, and starts their clients. */
  async open(): Promise<void> {
    const { stage } = this;
    stage.installOnLaptop(await releasedBinary(NEWEST_RELEASE));
    await stage.pointDomainsAt(await stage.install("vps", "vps"), this.hosts);
    await stage.install("attic", "ann");
    await stage.install("cellar", "bob");
    await stage.type([
      "cell setup root@vps --public",
      ...BOARDS.map((name) => `cell setup root@${name} --join root@vps`),
    ]);
    await this.#copyExamples();
    await this.setSecret("web SESSION_SECRET --new", crypto.randomUUID());
    await this.setSecret("orders CELL_BACKUP_KEY --new", crypto.randomUUID());
    await this.setPassword(FIRST_PASSWORD, "--new");
    for (const { folder } of this.#examples) await stage.cell(`deploy ./${folder}`);
    await stage.cell("scale web 3");
    await stage.untilRedundant(this.#examples.map(({ service }) => service));
    await stage.type(stage.recipe("cluster/replacing-a-machine", "Before you lose a machine"));
    await stage.cell(`notify add ${WEBHOOK_URL}`);
    await this.shop.register();
    if (!await this.nodeRed.logIn(FIRST_PASSWORD)) throw new Error("Node-RED refuses its first password");
    this.startClients(this.#examples);
  }

  startClients(applications: readonly Application[]): void {
    this.clients.push(...applications.map((application) => new Client(application)));
  }

  /** The path of a file on the laptop. */
  path(name: string): string {
    return join(this.stage.laptop.folder, name);
  }

  /** Gives Node-RED's administrator this password. */
  async setPassword(password: string, options = ""): Promise<void> {
    const hash = await Bun.password.hash(password, { algorithm: "bcrypt", cost: 4 });
    await this.setSecret(`flows ADMIN_PASSWORD_HASH ${options}`, hash);
  }

  setSecret(args: string, value: string): Promise<void> {
    return this.stage.cell(`secret set ${args} < ${this.stage.laptop.write("secret", value)}`);
  }

  /** The services whose data does not leave the VPS by itself: those that are there, and got `stay_up` from the import. */
  async reservedForVps(): Promise<string[]> {
    const imported = [this.tickets.service, this.scans.service];
    const owners = await Promise.all(imported.map((service) => this.stage.ownerOf(service)));
    return imported.filter((_, index) => owners[index] === this.stage.vps.hostname);
  }

  /** Waits until any one machine may be lost again. */
  untilRedundant(): Promise<void> {
    return this.stage.untilRedundant(this.applications.map(({ service }) => service));
  }

  /**
   * Waits until each application confirms a write. It is a fault if that takes longer than `limitMs` from `sinceMs`,
   * without the time that the application's program has taken to start.
   */
  async expectService(limitMs: number, after: string, sinceMs = Date.now()): Promise<void> {
    for (const client of this.clients) {
      const { host, service } = client.application;
      const what = (): string => `${host} after ${after}: ${client.history.at(-1)?.failure}`;
      const tookMs = await until(() => client.servedAfter(sinceMs), what, PATIENCE_MS) - sinceMs;
      const startMs = this.stage.startMsOf(service, sinceMs);
      if (tookMs - startMs <= limitMs) continue;
      this.faults.push(`${host} was back ${tookMs / SECOND} s after ${after}. It started in ${startMs / SECOND} s`);
    }
  }

  /** Compares the data of each application with the writes that it has confirmed. */
  async findLostWrites(): Promise<void> {
    for (const { application, history } of this.clients) {
      const confirmed = history.filter(({ key }) => key !== undefined);
      const stored = new Set(await application.storedKeys());
      // The shop gives the number of a lost order to the next one, so each key counts once.
      for (const visit of confirmed.toReversed()) if (!stored.delete(visit.key!)) this.lost.add(visit);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.clients.map((client) => client[Symbol.asyncDispose]()));
  }

  async #copyExamples(): Promise<void> {
    for (const { folder } of this.#examples) {
      const installed = folder === "shop" ? PACKAGES_FOLDER : installedExample(folder);
      const example = join(import.meta.dir, "../../examples", folder);
      await Bun.$`cp -aT ${installed} ${this.path(folder)} && cp -aT ${example} ${this.path(folder)}`;
    }
    // npm would ask its registry for a newer npm.
    this.stage.laptop.write("shop/.npmrc", "update-notifier=false\n");
    appendFileSync(this.path("shop/orders/cell.toml"), `backup = "${this.stage.backupFolder}"\n`);
  }
}
