/** Stands in for `bun:sqlite`. Every statement is prepared once. */
import { DatabaseSync } from "node:sqlite";

export class Database extends DatabaseSync {
  #statements = new Map();

  query(sql) {
    if (!this.#statements.has(sql)) this.#statements.set(sql, this.prepare(sql));
    return this.#statements.get(sql);
  }

  run(sql, values) {
    return values === undefined ? this.exec(sql) : this.query(sql).run(...values);
  }
}
