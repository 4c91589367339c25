import { type Database, SQL_VARIABLES } from "./database.ts";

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

/** The row of PostgreSQL. */
export const POSTGRES: Database = {
  name: "postgres",
  title: "PostgreSQL",
  image: "postgres:18",
  images: /(?:postgres(?:ql)?|postgis|pgvector|pgvecto-rs|pgautoupgrade|paradedb|timescaledb(?:-ha)?)$/,
  port: 5432,
  volume: "/var/lib/postgresql",
  secret: "POSTGRES_APP_PASSWORD",
  command: ["postgres", ...POSTGRES_OPTIONS],
  env: [{ name: "POSTGRES_PASSWORD" }],
  // Its own timeout of 3 s is too short under load. That of [cell.health] applies instead.
  check: ["pg_isready", "-h", "127.0.0.1", "-U", "postgres", "-t", "0"],
  trustFsync: true,
  scheme: "postgresql",
  user: "postgres",
  path: "postgres",
  variables: [...SQL_VARIABLES, "POSTGRES_URL", "POSTGRES_URI", "POSTGRES_DSN"],
  passwordVariables: ["POSTGRES_PASSWORD", "POSTGRESQL_PASSWORD"],
  prelude: `
    PGUSER=$(setting postgres POSTGRES_USER POSTGRESQL_USERNAME)
    PGDATABASE=$(setting "$PGUSER" POSTGRES_DB POSTGRESQL_DATABASE)
    PGPASSWORD=$password
    export PGUSER PGDATABASE PGPASSWORD`,
  shell: "exec psql -v ON_ERROR_STOP=1",
  // Single-user mode checks no password. Without exit_on_error, it exits with 0 after a failed statement.
  resetPassword: String.raw`
    [ -e "$PGDATA/PG_VERSION" ] || exit 0
    chmod 700 "$PGDATA"
    printf 'ALTER ROLE %s PASSWORD %s\n' "$(quoted '"' "$PGUSER")" "$(quoted "'" "$password")" |
      postgres --single -c exit_on_error=on -c log_min_error_statement=panic -c log_statement=none template1 >/dev/null`,
};
