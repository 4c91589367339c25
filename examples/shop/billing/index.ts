import { method, step } from "cell";
import { attachReceipt, type Order, unbilled } from "cell:orders";

/** Makes the receipt of an order, in one run for each order. If `pdf` or `orders` is away, a step is tried again for hours. */
export const bill = method(
  { on: "order-placed", shardBy: "id", workflow: true, retries: 50 },
  async (order: Order): Promise<void> => {
    const pdf = await step("render", (_once, signal) => render(order, signal));
    await step("attach", async () => {
      await attachReceipt(order.id, pdf);
      console.log(`billed order ${order.id}`);
    });
  },
);

/** Each night, starts the runs of orders whose event a crash has prevented. An order that has a run gets no second one. */
export const catchUp = method(
  { cron: "0 3 * * *", timeoutMs: 600_000 },
  async (): Promise<void> => {
    const orders = await unbilled();
    for (const order of orders) await bill(order);
    console.log(`caught up on ${orders.length} orders`);
  },
);

async function render(order: Order, signal: AbortSignal): Promise<Uint8Array> {
  const response = await fetch(
    `http://${process.env.PDF_HOST}:${process.env.PDF_PORT}/`,
    { method: "POST", body: JSON.stringify(order), signal },
  );
  if (response.ok) return await response.bytes();
  throw new Error(`pdf answered ${response.status} for order ${order.id}`);
}
