import { db } from "shop/orders/database.ts";
import * as orders from "shop/orders/index.ts";
import { serve } from "./json_over_http.mjs";
import * as password from "./password.mjs";

globalThis.Bun = { password };
db.run(`PRAGMA synchronous = ${process.env.SYNCHRONOUS}`);
serve(process.env.ORDERS_PORT, {
  ...orders,
  attachReceipt: (id, base64) => orders.attachReceipt(id, Buffer.from(base64, "base64")),
});
