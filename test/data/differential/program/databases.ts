import { Database } from "bun:sqlite";
import { chmodSync, copyFileSync, existsSync, mkdirSync, renameSync, rmSync, statSync } from "node:fs";
import type { Dice } from "./dice.ts";

/** The settings of each database, by its name. "default" sets no mode, and so would not undo a switch to WAL. */
const PRAGMAS = {
  default: "",
  truncate: "PRAGMA journal_mode = TRUNCATE;",
  persist: "PRAGMA auto_vacuum = FULL; PRAGMA journal_mode = PERSIST;",
  memory: "PRAGMA journal_mode = MEMORY;",
  off: "PRAGMA journal_mode = OFF;",
  wal: "PRAGMA journal_mode = WAL;",
  exclusive: "PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = OFF;",
};
type Name = keyof typeof PRAGMAS;
const NAMES = Object.keys(PRAGMAS) as Name[];
const CREATE = "CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY, body)";
/** With this many rows, Cell follows a database's journals. */
const MANY_ROWS = 1200;

/** Random work on SQLite databases in each journal mode. No connection has a busy timeout. */
export class Databases {
  readonly #connections = new Map<Name, Database>();

  constructor(private readonly folder: string) {
    mkdirSync(folder, { recursive: true });
  }

  /** Makes one change, and returns its description and its result. */
  step(dice: Dice): string {
    const name = dice.pick<Name>([...NAMES, "default", "default", "default"]);
    const path = this.#path(name);
    const copy = this.#path("copy");
    const database = this.#connect(name);
    const write = (): unknown => database.run(insertion(dice, 1 + dice.below(12))).changes;
    const actions: Record<string, () => unknown> = {
      grow: () => database.run(insertion(dice, name === "default" ? MANY_ROWS : 100)).changes,
      delete: () => database.run(`DELETE FROM t WHERE id % 9 = ${dice.below(9)}`).changes,
      rollback: () => name !== "off" && void database.run(`BEGIN; ${insertion(dice, 40)}; ROLLBACK`),
      vacuum: () => void database.run("VACUUM"),
      close: () => this.#close(name),
      chmod: () => chmodSync(path, dice.pick([0o600, 0o640, 0o664])),
      copy: () => {
        // Closing any descriptor of a file drops the locks that the process has on it.
        if (name === "wal" || name === "exclusive") this.#close(name);
        copyFileSync(path, copy);
        return describeFile(copy);
      },
      rotate: () => {
        this.#close(name);
        renameSync(path, copy);
      },
      replace: () => {
        const next = new Database(this.#path("next"));
        next.run(`${CREATE}; ${insertion(dice, name === "default" ? MANY_ROWS : 3)}`);
        next.close();
        if (name === "wal") this.#close(name);
        renameSync(this.#path("next"), path);
        this.#close(name);
        return describe(this.#connect(name));
      },
      "remove the copy": () => rmSync(copy, { force: true }),
    };
    const [title, action] = dice.below(3) > 0 ? ["write", write] : dice.pick(Object.entries(actions));
    return `${path} ${title}: ${action()}`;
  }

  /** Returns a line for each database. */
  describe(): string[] {
    return [...NAMES, "copy" as const].filter((name) => existsSync(this.#path(name))).map((name) => {
      const path = this.#path(name);
      const contents = name === "copy" ? describeFile(path) : describe(this.#connect(name));
      return `${path} ${statSync(path).mode.toString(8)} ${contents}`;
    });
  }

  #path(name: Name | "copy" | "next"): string {
    return `${this.folder}/${name}.db`;
  }

  #connect(name: Name): Database {
    let database = this.#connections.get(name);
    if (database !== undefined) return database;
    this.#connections.set(name, database = new Database(this.#path(name)));
    // The small cache makes transactions write before they commit.
    database.run(`PRAGMA cache_size = 10; ${PRAGMAS[name]} ${CREATE}`);
    return database;
  }

  #close(name: Name): void {
    this.#connections.get(name)?.close();
    this.#connections.delete(name);
  }
}

function insertion(dice: Dice, count: number): string {
  return `WITH n(i) AS (SELECT ${dice.below(200)} UNION ALL SELECT i + 1 FROM n LIMIT ${count})
    REPLACE INTO t SELECT i, printf('%${3000 + dice.below(2000)}d', i + ${dice.below(1e9)}) FROM n`;
}

function describe(database: Database): string {
  const [rows, check, mode] = ["SELECT * FROM t", "PRAGMA integrity_check", "PRAGMA journal_mode"]
    .map((sql) => database.query(sql).values());
  return `${check} ${mode} ${rows!.length} rows ${Bun.hash(rows!.join())}`;
}

function describeFile(path: string): string {
  using database = new Database(path);
  return describe(database);
}
