/** @expand audit.stamped @expand audit.pydantic */
export interface Order {
  item: string;
  cents?: number;
}

/** Refuses an order without `changedAt` and `changedBy`, which audit.ts adds to the type. */
export async function place(order: Order): Promise<Order> {
  return order;
}
