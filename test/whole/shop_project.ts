/** The teammate's project: `web` from a Dockerfile passes each request on to `orders`, which has PostgreSQL and a workflow. */
import { chmodSync, copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { IMAGES_FOLDER } from "../import/add/images.ts";
import type { Reader } from "../tutorials/fixtures/reader.ts";
import { PROVIDER } from "./provider.ts";

/** The host of `web`. */
export const SHOP_HOST = "shop.example.com";
/** The service of PostgreSQL. */
export const DATABASE = "shop-postgres";

const PROVIDER_URL = `http://${PROVIDER.host}:${PROVIDER.port}`;

/** A run, an event and a schedule each charge a customer. They retry for longer than the story holds an answer back. */
const ORDERS = `import { context, event, method, step } from "cell";

async function charge(id: string, once: string, signal: AbortSignal): Promise<void> {
  const url = \`${PROVIDER_URL}/\${id}?once=\${once}&stage=\${process.env.CELL_STAGE ?? ""}\`;
  const response = await fetch(url, { method: "POST", signal });
  if (!response.ok) throw new Error(await response.text());
}
const chargeForEvent = (id: string) => charge(id, context().event!.id, context().signal);

export const order = method({ shardBy: "id", workflow: true, retries: 20 }, async (id: string): Promise<void> => {
  await step("charge", (once, signal) => charge(id, once, signal));
});
export const { state } = order;

const renewal = event<{ id: string }>("renewal");
export const renew = async (id: string): Promise<void> => void await renewal({ id });
export const onRenewal = method({ on: "renewal", retries: 20 }, ({ id }: { id: string }) => chargeForEvent(id));
export const dues = method({ cron: "0 0 29 2 *", retries: 20 }, () => chargeForEvent("dues"));

export default {
  async fetch(request: Request): Promise<Response> {
    const { searchParams } = new URL(request.url);
    const [placed, asked] = [searchParams.get("place"), searchParams.get("has")];
    if (asked !== null) return Response.json((await Bun.sql\`SELECT 1 FROM orders WHERE id = \${asked}\`).length > 0);
    if (placed === null) return new Response("the orders");
    await Bun.sql\`INSERT INTO orders VALUES (\${placed}) ON CONFLICT DO NOTHING\`;
    await order(placed);
    return new Response("placed");
  },
};
`;

const PASS_ON = String.raw`#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
exec wget -qO- "http://$ORDERS_HOST:$ORDERS_PORT/?$QUERY_STRING" 2>&1
`;

/** Writes the project into the folder `shop`, and adds PostgreSQL with `cell add`. */
export async function writeShop(laptop: Reader): Promise<void> {
  laptop.write("shop/cell.toml", '[app]\nname = "shop"\n');
  laptop.write("shop/orders/cell.toml", "[cell.http]\n");
  laptop.write("shop/orders/orders.ts", ORDERS);
  const web = `[cell]\nimage = "dockerfile:Dockerfile"\nuses = ["orders"]\n[cell.http]\nhosts = ["${SHOP_HOST}"]\n`;
  laptop.write("shop/web/cell.toml", web);
  chmodSync(laptop.write("shop/web/orders.sh", PASS_ON), 0o755);
  copyFileSync(Bun.which("busybox")!, join(laptop.folder, "shop/web/busybox"));
  writeDockerfile(laptop, "winter");
  await laptop.type("env -C shop cell add postgres orders");
  // The stand-in for the official image is local, because confined code pulls only from registries with HTTPS.
  const path = join(laptop.folder, "shop/postgres/cell.toml");
  const image = `image = "oci:${join(IMAGES_FOLDER, "postgres-18")}"`;
  writeFileSync(path, readFileSync(path, "utf8").replace(/^image = .*/m, image));
}

/** Writes a Dockerfile whose build asks the provider for `/SEASON`, and makes the answer the shop's page. */
export function writeDockerfile(laptop: Reader, season: string): void {
  laptop.write(
    "shop/web/Dockerfile",
    `FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
COPY orders.sh /www/cgi-bin/orders
RUN wget -qO /www/index.html ${PROVIDER_URL}/${season}
EXPOSE 8080
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
`,
  );
}
