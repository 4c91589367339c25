import { context, method } from "cell";
import { attachReceipt, type Order, unbilled } from "cell:orders";

/** Makes the receipt of an order. If `pdf` or `orders` is away, Cell tries again for over three hours. */
export const bill = method(
  { on: "order-placed", retries: 50 },
  async (order: Order): Promise<void> => {
    const response = await fetch(
      `http://${process.env.PDF_HOST}:${process.env.PDF_PORT}/`,
      {
        method: "POST",
        body: JSON.stringify(order),
        signal: context().signal,
      },
    );
    if (!response.ok) {
      throw new Error(
        `pdf answered ${response.status} for order ${order.id}`,
      );
    }
    await attachReceipt(order.id, await response.bytes());
    console.log(`billed order ${order.id}`);
  },
);

/** Each night, bills the orders whose retries ran out, or whose event a crash has prevented. */
export const catchUp = method(
  { cron: "0 3 * * *", timeoutMs: 600_000 },
  async (): Promise<void> => {
    const orders = await unbilled();
    for (const order of orders) await bill(order);
    console.log(`caught up on ${orders.length} orders`);
  },
);
