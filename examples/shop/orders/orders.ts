import { EventEmitter, on } from "node:events";
import { CellError, context, event, type u32 } from "cell";
import { db } from "./database.ts";

/** A purchase, with the title and the price of that moment. */
export interface Order {
  id: u32;
  customer: string;
  title: string;
  cents: u32;
  status: "placed" | "billed";
}

/** The part of an order that every visitor sees. */
export type Sale = Pick<Order, "title" | "cents">;

const COLUMNS = "id, customer, title, cents, iif(receipt IS NULL, 'placed', 'billed') AS status";

const orderPlaced = event<Order>("order-placed");
/** A service with `[cell.data]` has exactly one instance, so this emitter sees every change. */
const changes = new EventEmitter().setMaxListeners(0);

/** Places an order. The service `billing` makes its receipt afterwards. */
export async function buy(customer: string, productId: u32): Promise<Order> {
  const order = db.query<Order, [string, number]>(
    `INSERT INTO orders (customer, title, cents) SELECT ?, title, cents FROM products WHERE id = ? RETURNING ${COLUMNS}`,
  ).get(customer, productId);
  if (!order) throw new CellError("NOT_FOUND", "There is no such product.");
  changes.emit("change");
  await orderPlaced(order);
  return order;
}

/** A customer's latest orders, newest first. */
export function ordersOf(customer: string): Order[] {
  return db.query<Order, [string]>(
    `SELECT ${COLUMNS} FROM orders WHERE customer = ? ORDER BY id DESC LIMIT 20`,
  ).all(
    customer,
  );
}

/** The oldest orders that have no receipt. */
export function unbilled(): Order[] {
  return db.query<Order, []>(
    `SELECT ${COLUMNS} FROM orders WHERE receipt IS NULL ORDER BY id LIMIT 1000`,
  ).all();
}

/** Stores a receipt. A step can run twice, so the first receipt stays. */
export function attachReceipt(orderId: u32, pdf: Uint8Array): void {
  db.run("UPDATE orders SET receipt = ? WHERE id = ? AND receipt IS NULL", [
    pdf,
    orderId,
  ]);
  changes.emit("change");
}

/** The receipt of one of the customer's own orders, as a PDF. */
export function receipt(customer: string, orderId: u32): Uint8Array {
  const order = db.query<{ receipt: Uint8Array | null }, [string, number]>(
    "SELECT receipt FROM orders WHERE customer = ? AND id = ?",
  ).get(customer, orderId);
  if (!order?.receipt) {
    throw new CellError("NOT_FOUND", "There is no such receipt.");
  }
  return order.receipt;
}

/** The latest sales: now, and again whenever an order changes. */
export async function* sales(): AsyncGenerator<Sale[]> {
  const latest = db.query<Sale, []>(
    "SELECT title, cents FROM orders ORDER BY id DESC LIMIT 5",
  );
  const updates = on(changes, "change", { signal: context().signal });
  yield latest.all();
  for await (const _ of updates) yield latest.all();
}
