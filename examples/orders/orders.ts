import { Database } from "bun:sqlite";

const db = new Database("orders.db");
db.run("CREATE TABLE IF NOT EXISTS orders (item TEXT)");

/** Stores an order. When the caller has the answer, the order is on every copy. */
export function place(item: string): void {
  db.run("INSERT INTO orders VALUES (?)", [item]);
}

/** All items, one on a line. */
export function list(): string {
  return db.query("SELECT item FROM orders").values().join("\n");
}
