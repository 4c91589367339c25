/** Runs before each release. Append steps, and keep them compatible with the release that is still running. */
import { db } from "./database.ts";

const STEPS = [
  `CREATE TABLE customers (name TEXT PRIMARY KEY COLLATE NOCASE, passwordHash TEXT NOT NULL);
   CREATE TABLE photos (name TEXT PRIMARY KEY, type TEXT NOT NULL, bytes BLOB NOT NULL);
   CREATE TABLE products (id INTEGER PRIMARY KEY, title TEXT NOT NULL, cents INTEGER NOT NULL, photo TEXT NOT NULL,
     seller TEXT REFERENCES customers);
   CREATE TABLE orders (id INTEGER PRIMARY KEY, customer TEXT NOT NULL REFERENCES customers, title TEXT NOT NULL,
     cents INTEGER NOT NULL, receipt BLOB);
   CREATE INDEX ordersByCustomer ON orders (customer);`,
  `INSERT INTO products (title, cents, photo) VALUES
     ('Reading lamp', 6400, 'lamp.svg'), ('Rubber plant', 2450, 'plant.svg'), ('Stoneware mug', 1800, 'mug.svg');`,
];

db.transaction(() => {
  const done = db.query<{ user_version: number }, []>("PRAGMA user_version").get()!
    .user_version;
  for (let step = done; step < STEPS.length; step++) {
    db.run(`${STEPS[step]} PRAGMA user_version = ${step + 1}`);
    console.log(`migrated to version ${step + 1}`);
  }
}).immediate();
