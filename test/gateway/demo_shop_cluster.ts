/** A shop of five services on three nodes in two regions, for the picture of the dashboard. */
import { TestCluster } from "../harness/mod.ts";

const PAUSE = "const pause = (ms: number) => Bun.sleep(ms * (0.6 + Math.random() ** 4 * 2));";

/** Payments fail while this file is in their node's folder. */
const FAULT_FILE = "bank-is-down";

/** The shop's cluster, with customers who keep buying. */
export class SmallShop implements AsyncDisposable {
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

  /** Every second payment fails from now on. */
  failPayments(): void {
    this.cluster.node("vps-1").write(FAULT_FILE, "");
  }

  [Symbol.asyncDispose](): Promise<void> {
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
    await attic!.deploy(
      "orders",
      `import { count } from "cell:stock";
      import { charge } from "cell:payments";
      export async function place(order: number): Promise<boolean> {
        await count(order);
        const isPaid = await charge(order).then(() => true, () => false);
        if (order % 3 === 0) console.log("order " + order + (isPaid ? " is paid" : " waits for its payment"));
        return isPaid;
      }`,
      ["--instances", "2"],
    );
    await attic!.deploy(
      "storefront",
      `import { find } from "cell:search";
      import { place } from "cell:orders";
      let order = 1000;
      setInterval(() => {
        const busy = 0.6 + 0.25 * Math.sin(Date.now() / 23_000) + 0.15 * Math.sin(Date.now() / 7000);
        if (Math.random() < busy) void find(order).catch(() => {});
        if (Math.random() < busy / 3) void place(order++).catch(() => {});
      }, 25);
      export function orders(): number { return order - 1000; }`,
    );
  }
}
