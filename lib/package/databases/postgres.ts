import { STAND_IN_ROLE } from "../../service/proxy_protocol/mod.ts";
import { type Database, SQL_VARIABLES } from "./database.ts";
import { UPGRADE_ROOT } from "./postgres_upgrade.ts";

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

/** Defines `sql`, which runs its input with :'user' and :'next'. The server's log gets none of these statements. */
const ADMIN = String.raw`
  user=$PGUSER
  quiet='-c log_statement=none -c log_min_error_statement=panic -c log_min_duration_statement=-1 -c client_min_messages=error'
  sql() {
    { printf '\\set next %s\n' "$next"; cat; } | PGOPTIONS=$quiet psql -XwqAt -v ON_ERROR_STOP=1 -v user="$user"
  }`;

/**
 * Defines `alone DATABASE`, which runs each line of its input in the stopped server. Single-user mode checks no password.
 * Without exit_on_error, it exits with 0 after a failed statement. The script ends here if there is no database yet.
 */
const STOPPED = String.raw`
  if [ ! -e "$PGDATA/PG_VERSION" ]; then
    other=$(find / \( -path /proc -o -path /sys \) -prune -o -path '*/global/pg_control' -print 2>/dev/null | head -n 1)
    [ -n "$other" ] || exit 0
    echo "the database is in $(dirname "$(dirname "$other")"), but PGDATA is $PGDATA" >&2
    exit 1
  fi
  chmod 700 "$PGDATA"
  alone() {
    exec postgres --single -c exit_on_error=on -c log_min_error_statement=panic -c log_statement=none -- "$1" >/dev/null
  }`;

/** Deletes what `cell db upgrade` leaves: the dump, and the folders of other versions. One may be a mount point. */
const DELETE_OTHER_VERSIONS = String.raw`
  live=$(cd "$PGDATA" && pwd -P)
  if [ -d ${UPGRADE_ROOT} ]; then
    root=$(cd ${UPGRADE_ROOT} && pwd -P)
    find "$root" -name lost+found -prune -o -type d -name cell-upgrade -prune -exec rm -r {} +
    controls=$(find "$root" -name lost+found -prune -o -path '*/global/pg_control' -print)
    printf '%s\n' "$controls" | sed -n 's|/global/pg_control$||p' | while read -r folder; do
      [ "$folder" != "$live" ] || continue
      for entry in "$folder"/*; do
        case "$live/" in "$entry"/*) ;; *) rm -rf "$entry" ;; esac
      done
    done
  fi`;

/**
 * Takes the addresses and logins from the foreign servers of the databases that the file `$databases` lists in the format
 * of COPY. Their tables and views stay, and fail. With a mapping, a server without an address would be this one.
 */
const CUT_FOREIGN_SERVERS = String.raw`
  while IFS= read -r database; do
    (alone "$(printf %b "$database")") <<'SQL'
UPDATE pg_catalog.pg_foreign_server SET srvoptions = NULL
DO $$ DECLARE one record; BEGIN FOR one IN TABLE pg_catalog.pg_user_mappings LOOP \
EXECUTE format('DROP USER MAPPING FOR %I SERVER %I', one.usename, one.srvname); END LOOP; END $$
SQL
  done <"$databases"`;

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
  resetPassword: String.raw`${STOPPED}
    printf 'ALTER ROLE %s PASSWORD %s\nDROP ROLE IF EXISTS ${STAND_IN_ROLE}\n' \
      "$(quoted '"' "$PGUSER")" "$(quoted "'" "$password")" | alone template1`,
  // The lock file names a process of production. A subscription that kept the name of its slot would drop
  // production's slot when it is dropped. The limit -2 marks a database that is half dropped.
  isolateCopy: String.raw`${STOPPED}${DELETE_OTHER_VERSIONS}
    rm -f "$PGDATA/postmaster.pid"
    settings=$PGDATA/postgresql.auto.conf
    touch "$settings"
    sed -i -E '/^(archive_(mode|command|library)|primary_conninfo|cron\.launch_active_jobs)[ =]/d' "$settings"
    printf '\n%s' "archive_mode = 'off'" "archive_command = 'true'" "cron.launch_active_jobs = 'off'" '' >>"$settings"
    databases=$(mktemp)
    printf '%s\n' "UPDATE pg_subscription SET subenabled = false, subslotname = NULL, subconninfo = ''" \
      "UPDATE pg_authid SET rolpassword = NULL" \
      "COPY (SELECT datname FROM pg_database WHERE datname <> 'template0' AND datconnlimit <> -2) TO '$databases'" |
      alone template1${CUT_FOREIGN_SERVERS}`,
  rotation: {
    // A hash of MD5 has the name that the client believes to use. The role's settings of each database are copied.
    acceptNext: String.raw`${ADMIN}
      obstacle=$(echo "SELECT 'uses TLS' WHERE current_setting('ssl') = 'on' UNION ALL
        SELECT 'has a line for this user in pg_hba.conf' FROM pg_hba_file_rules
        WHERE type <> 'local' AND (:'user' = ANY(user_name) OR 'sameuser' = ANY(database)) LIMIT 1" | sql)
      [ -z "$obstacle" ] || { echo "the server $obstacle, so stop the application first: cell stop ." >&2; exit 1; }
      sql <<'SQL'
        BEGIN;
        SELECT format('CREATE ROLE ${STAND_IN_ROLE} IN ROLE %I', :'user') WHERE to_regrole('${STAND_IN_ROLE}') IS NULL \gexec
        SET LOCAL password_encryption = 'scram-sha-256';
        SELECT format('ALTER ROLE ${STAND_IN_ROLE} LOGIN PASSWORD %L',
          CASE WHEN rolpassword LIKE 'md5%' THEN 'md5' || md5(:'next' || rolname) ELSE :'next' END)
          FROM pg_authid WHERE rolname = :'user' \gexec
        DELETE FROM pg_db_role_setting WHERE setrole = '${STAND_IN_ROLE}'::regrole;
        INSERT INTO pg_db_role_setting SELECT setdatabase, '${STAND_IN_ROLE}'::regrole, setconfig
          FROM pg_db_role_setting JOIN pg_roles ON pg_roles.oid = setrole WHERE rolname = :'user';
        ALTER ROLE ${STAND_IN_ROLE} SET role = :'user';
        COMMIT;
SQL
      printf %s "$PGUSER"`,
    // Where the socket asks for a password too, only the second role has the new one yet.
    dropOld: `${ADMIN}
      psql -Xwc '' 2>/dev/null || PGUSER=${STAND_IN_ROLE}
      echo "ALTER ROLE :\\"user\\" PASSWORD :'next'" | sql`,
    // A session whose role is gone fails in odd ways, so the role stays for it, without a password.
    dropStandIn: String.raw`${ADMIN}
      sql <<'SQL'
        SELECT 'ALTER ROLE ${STAND_IN_ROLE} NOLOGIN PASSWORD NULL' WHERE to_regrole('${STAND_IN_ROLE}') IS NOT NULL \gexec
        SELECT 'DROP ROLE IF EXISTS ${STAND_IN_ROLE}'
          WHERE NOT EXISTS (SELECT FROM pg_stat_activity WHERE usename = '${STAND_IN_ROLE}') \gexec
SQL`,
  },
};
