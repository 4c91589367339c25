import type { Application } from "../year/application.ts";
import { DATABASE, SHOP_HOST } from "./shop_project.ts";
import type { WholeStage } from "./whole_stage.ts";

/** The shop as its customers see it with curl, and as psql shows its table. */
export class ShopSite implements Application {
  readonly host: string = SHOP_HOST;
  readonly service: string = DATABASE;

  constructor(private readonly stage: WholeStage) {}

  /** Places an order. */
  async write(id: string = crypto.randomUUID()): Promise<string> {
    const answer = await this.get(`/cgi-bin/orders?place=${id}`);
    if (answer !== "placed") throw new Error(`the shop has not taken the order: ${answer}`);
    return id;
  }

  async shows(id: string): Promise<boolean> {
    return JSON.parse(await this.get(`/cgi-bin/orders?has=${id}`));
  }

  /** `options` may name a stage. */
  async storedKeys(options = ""): Promise<string[]> {
    const query = this.stage.year.laptop.write("orders.sql", "COPY orders TO STDOUT;\n");
    return (await this.stage.owner(`db shell ${DATABASE} ${options} < ${query}`)).stdout.split("\n").slice(0, -1);
  }

  get(path: string): Promise<string> {
    return this.stage.curl(`https://${this.host}${path}`);
  }
}
