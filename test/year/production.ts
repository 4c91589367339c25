import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../lib/base/mod.ts";
import { until } from "../harness/mod.ts";
import { PACKAGES_FOLDER } from "../shop/shop_copy.ts";
import { type Application, applicationsOn, type NodeRed, type Shop } from "./applications.ts";
import { Client, type Visit } from "./client.ts";
import { installedExample } from "./examples.ts";
import { PATIENCE_MS, WEBHOOK_URL, type YearStage } from "./year_stage.ts";

/** The host names of the boards. */
export const BOARDS = ["attic", "cellar"] as const;
/** Node-RED's password at the start. */
export const FIRST_PASSWORD = "winter";

/** The four applications on a cluster of the stage, and their clients. */
export class Production implements AsyncDisposable {
  readonly applications: readonly Application[];
  readonly shop: Shop;
  readonly nodeRed: NodeRed;
  /** The promises that Cell has broken so far. The story goes on after each. */
  readonly faults: string[] = [];
  /** The confirmed writes that a check has missed. */
  readonly lost: Set<Visit> = new Set();
  clients: readonly Client[] = [];

  constructor(readonly stage: YearStage) {
    ({ all: this.applications, shop: this.shop, nodeRed: this.nodeRed } = applicationsOn(stage));
  }

  get hosts(): string[] {
    return this.applications.map(({ host }) => host);
  }

  /** Sets up the three machines and deploys the applications, as the manual says. Then it starts the clients. */
  async open(): Promise<void> {
    const { stage } = this;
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
    for (const { folder } of this.applications) await stage.cell(`deploy ./${folder}`);
    await stage.cell("scale web 3");
    await this.untilRedundant();
    await stage.type(stage.recipe("cluster/replacing-a-machine", "Before you lose a machine"));
    await stage.cell(`notify add ${WEBHOOK_URL}`);
    await this.shop.register();
    if (!await this.nodeRed.logIn(FIRST_PASSWORD)) throw new Error("Node-RED refuses its first password");
    this.clients = this.applications.map((application) => new Client(application));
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

  private setSecret(args: string, value: string): Promise<void> {
    return this.stage.cell(`secret set ${args} < ${this.stage.laptop.write("secret", value)}`);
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
      const folder = this.path("pulled");
      await this.stage.cell(`data pull ${application.service} ${folder}`);
      const stored = new Set(application.keysIn(folder));
      rmSync(folder, { recursive: true });
      // The shop gives the number of a lost order to the next one, so each key counts once.
      for (const visit of confirmed.toReversed()) if (!stored.delete(visit.key!)) this.lost.add(visit);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.clients.map((client) => client[Symbol.asyncDispose]()));
  }

  async #copyExamples(): Promise<void> {
    for (const { folder } of this.applications) {
      const installed = folder === "shop" ? PACKAGES_FOLDER : installedExample(folder);
      const example = join(import.meta.dir, "../../examples", folder);
      await Bun.$`cp -aT ${installed} ${this.path(folder)} && cp -aT ${example} ${this.path(folder)}`;
    }
    // npm would ask its registry for a newer npm.
    this.stage.laptop.write("shop/.npmrc", "update-notifier=false\n");
    appendFileSync(this.path("shop/orders/cell.toml"), `backup = "${this.stage.backupFolder}"\n`);
  }
}
