/** A shop of five services on three nodes in two regions, for the picture of the dashboard. */
import { randomBytes } from "node:crypto";
import { mkdirSync } from "node:fs";
import { TestCluster, until } from "../harness/mod.ts";
import { OwnAuthority } from "../https/fixtures/own_authority.ts";
import { commitFolder } from "./commit_folder.ts";
import { PUBLIC_OPTIONS } from "./public/public_setup.ts";
import { TestGateway } from "./test_gateway.ts";

const HOST = "shop.example.com";
const VISIT_EVERY_MS = 100;

const PAUSE = "const pause = (ms: number) => Bun.sleep(ms * (0.6 + Math.random() ** 4 * 2));";

/** Payments fail while this file is in their node's folder. */
const FAULT_FILE = "bank-is-down";

/** The shop's cluster, with customers who keep buying. */
export class SmallShop implements AsyncDisposable {
  #customers: ReturnType<typeof setInterval> | undefined;

  private constructor(readonly cluster: TestCluster) {}

  static async open(): Promise<SmallShop> {
    const cluster = await TestCluster.start({
      "pi-attic": { region: "home" },
      "pi-cellar": { region: "home" },
      "vps-1": { region: "frankfurt" },
    });
    const shop = new SmallShop(cluster);
    await shop.#deploy().catch(async (error: unknown) => {
      await cluster[Symbol.asyncDispose]();
      throw error;
    });
    return shop;
  }

  /** Commits and deploys a new release of the site. */
  async releaseStorefront(subject: string): Promise<void> {
    const attic = this.cluster.node("pi-attic");
    attic.write("storefront/cell.toml", `[cell.http]\nhosts = ["${HOST}", "www.example.com"]`);
    attic.write(
      "storefront/index.ts",
      `import { find } from "cell:search";
      import { place } from "cell:orders";
      let order = 1000;
      export default { async fetch({ method }: Request) {
        await find(order);
        const isDone = method === "GET" || await place(order++);
        return new Response(${JSON.stringify(subject)}, { status: isDone ? 200 : 502 });
      } };`,
    );
    await commitFolder(`${attic.folder}/storefront`, subject);
    await attic.ok(["deploy", "./storefront"]);
  }

  /** Every second payment fails from now on. */
  failPayments(): void {
    this.cluster.node("vps-1").write(FAULT_FILE, "");
  }

  [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#customers);
    return this.cluster[Symbol.asyncDispose]();
  }

  get #faultFile(): string {
    return `${this.cluster.node("vps-1").folder}/${FAULT_FILE}`;
  }

  async #deploy(): Promise<void> {
    const [attic, cellar, vps] = ["pi-attic", "pi-cellar", "vps-1"].map((name) => this.cluster.node(name));
    const stock = "export function count(item: number): number { return item % 7; }";
    await cellar!.deploy("stock", stock, ["--instances", "2"]);
    await attic!.deploy("stock", stock);
    await cellar!.deploy(
      "search",
      `import { count } from "cell:stock";
      ${PAUSE}
      export async function find(item: number): Promise<number> { await pause(3); return await count(item); }`,
    );
    await vps!.deploy(
      "payments",
      `import { existsSync } from "node:fs";
      import { CellError } from "cell";
      ${PAUSE}
      export async function charge(order: number): Promise<void> {
        await pause(22);
        if (order % 2 === 0 && existsSync(${JSON.stringify(this.#faultFile)})) {
          console.error("order " + order + ": the bank does not answer");
          throw new CellError("UNAVAILABLE", "the bank does not answer", { retryable: false });
        }
      }`,
      ["--instances", "2"],
    );
    mkdirSync(`${attic!.folder}/backup`);
    attic!.write("orders/cell.toml", `[cell.data]\ncopies = 3\nbackup = "${attic!.folder}/backup"`);
    attic!.write(
      "orders/index.ts",
      `import { count } from "cell:stock";
      import { charge } from "cell:payments";
      export async function place(order: number): Promise<boolean> {
        await count(order);
        const isPaid = await charge(order).then(() => true, () => false);
        if (order % 3 === 0) console.log("order " + order + (isPaid ? " is paid" : " waits for its payment"));
        return isPaid;
      }`,
    );
    await attic!.ok(["secret", "set", "orders", "CELL_BACKUP_KEY", "--new"], { stdin: randomBytes(24).toHex() });
    await attic!.ok(["deploy", "./orders"]);
    await this.releaseStorefront("Open the shop");
    await this.#admitCustomers();
  }

  async #admitCustomers(): Promise<void> {
    const vps = this.cluster.node("vps-1");
    const gateway = await TestGateway.start(vps, PUBLIC_OPTIONS);
    await until(async () => await vps.ask("publicNode") !== null, "a public gateway");
    const { cert, key } = await (await OwnAuthority.create()).issue("*.example.com");
    await vps.ok(["domains", "cert", "*.example.com", vps.write("chain.pem", cert + key)]);
    this.#customers = setInterval(() => {
      if (Math.random() > 0.6 + 0.25 * Math.sin(Date.now() / 23_000) + 0.15 * Math.sin(Date.now() / 7000)) return;
      const method = Math.random() < 1 / 3 ? "POST" : "GET";
      gateway.fetch("/", { method, headers: { Host: HOST } }).then((answer) => answer.text()).catch(console.error);
    }, VISIT_EVERY_MS);
  }
}
