import { bill } from "shop/billing/index.ts";
import { serve } from "./json_over_http.mjs";

const RETRY_MS = 1000;

function enqueue(order) {
  bill(order).catch((error) => {
    console.error(error);
    setTimeout(enqueue, RETRY_MS, order);
  });
}

serve(process.env.BILLING_PORT, { "order-placed": enqueue });
