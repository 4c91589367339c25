import { CellError, type u32 } from "cell";
import { db } from "./database.ts";

/** A product as its seller describes it. */
export interface Offer {
  /** @minLength 1 @maxLength 40 */
  title: string;
  /** @minimum 1 @maximum 1000000 */
  cents: u32;
}

/** A product on the shelf. The shop's own products have no seller. */
export interface Product extends Offer {
  id: u32;
  seller: string | null;
  photo: string;
}

/** An uploaded picture. SVG is refused, because it can contain scripts. */
export interface Photo {
  /** @pattern ^image/(jpeg|png|webp)$ */
  type: string;
  bytes: Uint8Array;
}

/** The latest products, newest first. */
export function products(): Product[] {
  return db.query<Product, []>(
    "SELECT * FROM products ORDER BY id DESC LIMIT 60",
  ).all();
}

/** Puts a product on the shelf. */
export function offer(
  seller: string,
  { title, cents }: Offer,
  { type, bytes }: Photo,
): void {
  const name = crypto.randomUUID();
  db.transaction(() => {
    db.run("INSERT INTO photos VALUES (?, ?, ?)", [name, type, bytes]);
    db.run(
      "INSERT INTO products (title, cents, photo, seller) VALUES (?, ?, ?, ?)",
      [title, cents, name, seller],
    );
  })();
}

/** The photo that a product names. */
export function photo(name: string): Photo {
  const found = db.query<Photo, [string]>(
    "SELECT type, bytes FROM photos WHERE name = ?",
  ).get(name);
  if (!found) throw new CellError("NOT_FOUND", "There is no such photo.");
  return found;
}
