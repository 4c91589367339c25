import { type Setting, setting } from "../proposal/mod.ts";

/** A database that `cell add` writes. */
export interface Database {
  /** The operand of `cell add`, and the name of the service's folder. */
  readonly name: string;
  readonly title: string;
  /** Its tag pins a major version that the tests of `open_files` cover. */
  readonly image: string;
  readonly volume: string;
  /** The name of the generated password. It is unusual, because a deploy reuses an existing secret of the same name. */
  readonly secret: string;
  /** The settings that give the server its password, and make it sync each write before the answer. */
  readonly settings: (secret: string) => readonly Setting[];
  /** A command that needs an answer of the server. It logs in properly, or the server would log each check. */
  readonly check: readonly string[];
  /** Set if the server also syncs a change before it shows it to other clients. InnoDB does not. */
  readonly trustFsync?: true;
  /** The protocol, which is also the usual scheme of its URLs. */
  readonly scheme: "postgresql" | "mysql" | "redis";
  readonly user: string;
  /** The name of the database within the server. */
  readonly path: string;
  /** The variables in which programs expect the URL, the usual one first. */
  readonly variables: readonly [string, ...string[]];
}

const SQL_VARIABLES = [
  "DATABASE_URL",
  "DATABASE_URI",
  "SQLALCHEMY_DATABASE_URI",
  "DB_URL",
  "DB_URI",
  "DB_DSN",
] as const;

/**
 * The options of PostgreSQL. The last two shorten its recovery after a failover, which would otherwise replay up to 1 GB
 * of log, and sync a thousand files one by one.
 */
export const POSTGRES_OPTIONS: readonly string[] = [
  "fsync=on",
  "synchronous_commit=on",
  "full_page_writes=on",
  "max_wal_size=256MB",
  "recovery_init_sync_method=syncfs",
].flatMap((option) => ["-c", option]);

/** The table of databases. */
export const DATABASES: readonly Database[] = [
  {
    name: "postgres",
    title: "PostgreSQL",
    image: "postgres:18",
    volume: "/var/lib/postgresql",
    secret: "POSTGRES_APP_PASSWORD",
    settings: (secret) => [
      command("postgres", ...POSTGRES_OPTIONS),
      password("POSTGRES_PASSWORD", secret),
    ],
    // Its own timeout of 3 s is too short under load. That of [cell.health] applies instead.
    check: ["pg_isready", "-h", "127.0.0.1", "-U", "postgres", "-t", "0"],
    trustFsync: true,
    scheme: "postgresql",
    user: "postgres",
    path: "postgres",
    variables: [...SQL_VARIABLES, "POSTGRES_URL", "POSTGRES_URI", "POSTGRES_DSN"],
  },
  {
    name: "mariadb",
    title: "MariaDB",
    image: "mariadb:10.11",
    volume: "/var/lib/mysql",
    secret: "MARIADB_APP_PASSWORD",
    settings: (secret) => [
      command("mariadbd", "--innodb-flush-log-at-trx-commit=1"),
      ...setting("cell.env", "MARIADB_DATABASE", "app"),
      ...setting("cell.env", "MARIADB_USER", "app"),
      password("MARIADB_PASSWORD", secret),
      ...setting("cell.env", "MARIADB_ROOT_HOST", "localhost", "Only cell exec can log in as root."),
      password("MARIADB_ROOT_PASSWORD", secret),
    ],
    check: ["sh", "-c", 'MYSQL_PWD="$MARIADB_PASSWORD" exec mariadb -h 127.0.0.1 -u "$MARIADB_USER" -e "DO 1"'],
    scheme: "mysql",
    user: "app",
    path: "app",
    variables: [...SQL_VARIABLES, "MYSQL_URL", "MYSQL_DSN", "MARIADB_URL"],
  },
  {
    name: "redis",
    title: "Redis",
    image: "redis:7",
    volume: "/data",
    secret: "REDIS_APP_PASSWORD",
    settings: (secret) => [
      // Redis erases its arguments when it starts. With {secret:NAME}, the container's launcher would keep showing them.
      command("sh", "-c", `exec redis-server --appendonly yes --appendfsync always --requirepass "$${secret}"`),
      password("REDISCLI_AUTH", secret),
    ],
    // Without -e, it exits with 0 also if Redis answers that it cannot write to its disk.
    check: ["redis-cli", "-e", "ping"],
    scheme: "redis",
    user: "",
    path: "0",
    variables: ["REDIS_URL", "REDIS_URI", "REDIS_DSN"],
  },
];

function command(...words: string[]): Setting {
  return { table: "cell", key: "command", value: words, comment: "A write is answered only when it is in the copies." };
}

function password(key: string, secret: string): Setting {
  return { table: "cell.env", key, value: { template: `\${${secret}}` } };
}
