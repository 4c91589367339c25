import { type Database, SQL_VARIABLES } from "./database.ts";

/** Defines `identify`, which gives the ways to log in to all accounts of the user, and of root if it shares the password. */
const IDENTIFY = String.raw`
  hashed() { printf 'mysql_native_password USING PASSWORD(%s)' "$(text "$1")"; }
  as_root() { MYSQL_PWD=$root_password "$client" -u root --batch --raw --skip-column-names; }
  identify() {
    users=$(text "$user")
    [ "$root_password" != "$password" ] || users="$users, 'root'"
    accounts=$(printf "SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) FROM mysql.global_priv WHERE User IN (%s)" "$users" | as_root)
    printf '%s\n' "$accounts" | while read -r account; do
      printf 'ALTER USER %s IDENTIFIED VIA %s;\n' "$account" "$1"
    done | as_root
  }`;

/**
 * Defines `reset`, which prints the statements that give all accounts of a user a password, and `alone`, which runs its
 * input in the stopped server without a login. MySQL has neither the bootstrap mode nor the table of MariaDB. There
 * `alone QUERY` first runs the statements that the query selects. The script ends here if there is no database yet.
 */
const STOPPED = String.raw`
  [ -e /var/lib/mysql/mysql ] || exit 0
  if command -v mariadbd >/dev/null; then
    reset() {
      printf "UPDATE mysql.global_priv SET Priv = JSON_SET(JSON_REMOVE(Priv, '$.auth_or'), '$.plugin', %s, %s) WHERE User = %s;\n" \
        "'mysql_native_password'" "'$.authentication_string', PASSWORD($(text "$2"))" "$(text "$1")"
    }
    alone() { mariadbd --bootstrap; }
  else
    reset() {
      accounts="GROUP_CONCAT(QUOTE(User), '@', QUOTE(Host), ' IDENTIFIED BY ', QUOTE($(text "$2")))"
      printf '%s;\n' "SET group_concat_max_len = 1000000" \
        "SET @change = (SELECT IFNULL(CONCAT('ALTER USER ', $accounts), 'DO 0') FROM mysql.user WHERE User = $(text "$1"))" \
        'PREPARE alteration FROM @change' 'EXECUTE alteration'
    }
    alone() {
      work=$(mktemp -d)
      mysqld --user=root --daemonize --skip-grant-tables --socket="$work/socket" --pid-file="$work/pid" --skip-networking \
        --loose-mysqlx=OFF --skip-log-bin --event-scheduler=DISABLED --loose-skip-slave-start --loose-skip-replica-start \
        --loose-federated
      status=0 pid=$(cat "$work/pid")
      ask() { mysql -S "$work/socket" -u root --default-character-set=utf8mb4 --batch --raw --skip-column-names; }
      selected=$(printf %s "$1" | ask) || status=$?
      { printf '%s\n' 'FLUSH PRIVILEGES;' "$selected"; cat; } | ask >/dev/null || status=$?
      kill "$pid"
      while [ -e "$work/pid" ]; do kill -0 "$pid" || [ ! -e "$work/pid" ]; sleep 0.1; done
      return "$status"
    }
  fi`;

/** The SQL for the quoted name of the table or event in a row of `information_schema`. */
function nameOf(kind: "table" | "event"): string {
  const quoted = (column: string): string => `CHAR(96), REPLACE(${column}, CHAR(96), CHAR(96, 96)), CHAR(96)`;
  return `CONCAT(${quoted(`${kind}_schema`)}, '.', ${quoted(`${kind}_name`)})`;
}

/**
 * Drops the tables whose rows are on another server, since each may have its own address and password. MariaDB names an
 * engine that it has not loaded only in the comment.
 */
const DROP_REMOTE_TABLES = String.raw`
SET group_concat_max_len = 1000000;
SET @drop = (SELECT IFNULL(CONCAT('DROP TABLE ', GROUP_CONCAT(${nameOf("table")})), 'DO 0')
  FROM information_schema.tables
  WHERE IFNULL(engine, table_comment) RLIKE '^(Unknown storage engine .)?(FEDERATED|SPIDER|CONNECT)');
PREPARE dropping FROM @drop;
EXECUTE dropping;
DELETE FROM mysql.servers;`;

/** The account `healthcheck` of the official image has no rights, and its password is among the files. */
const ISOLATE_MARIADB = String.raw`
    alone <<'SQL'${DROP_REMOTE_TABLES}
UPDATE mysql.event SET status = 'DISABLED';
UPDATE mysql.global_priv
  SET Priv = JSON_SET(JSON_REMOVE(Priv, '$.auth_or'), '$.plugin', 'mysql_native_password', '$.authentication_string', 'invalid')
  WHERE User <> 'healthcheck' AND Priv RLIKE '"authentication_string": ?"(?!invalid"|")';
SQL`;

/** An event would otherwise get the script's user as its definer. */
const ISOLATE_MYSQL = String.raw`
    alone "SELECT 'RESET REPLICA ALL;' FROM mysql.slave_master_info LIMIT 1;
      SELECT CONCAT('ALTER DEFINER = ', QUOTE(LEFT(definer, CHAR_LENGTH(definer) - LOCATE('@', REVERSE(definer)))), '@',
        QUOTE(SUBSTRING_INDEX(definer, '@', -1)), ' EVENT ', ${
  nameOf("event")
}, ' DISABLE;') FROM information_schema.events;
      SELECT CONCAT('ALTER USER ', QUOTE(User), '@', QUOTE(Host), ' IDENTIFIED BY ', QUOTE(CONCAT('aA-', HEX(RANDOM_BYTES(14)))),
        '; /*!80014 ALTER USER ', QUOTE(User), '@', QUOTE(Host), ' DISCARD OLD PASSWORD */;')
        FROM mysql.user WHERE authentication_string <> '' AND plugin LIKE '%password' AND User NOT LIKE 'mysql.%'" <<'SQL'${DROP_REMOTE_TABLES}
SQL`;

/** The row of MariaDB. */
export const MARIADB: Database = {
  name: "mariadb",
  title: "MariaDB",
  image: "mariadb:10.11",
  images: /(?:mariadb|mysql(?:-server)?)$/,
  port: 3306,
  volume: "/var/lib/mysql",
  secret: "MARIADB_APP_PASSWORD",
  command: ["mariadbd", "--innodb-flush-log-at-trx-commit=1"],
  env: [
    { name: "MARIADB_DATABASE", value: "app" },
    { name: "MARIADB_USER", value: "app" },
    { name: "MARIADB_PASSWORD" },
    { name: "MARIADB_ROOT_HOST", value: "localhost", comment: "Only cell exec can log in as root." },
    { name: "MARIADB_ROOT_PASSWORD" },
  ],
  check: ["sh", "-c", 'MYSQL_PWD="$MARIADB_PASSWORD" exec mariadb -h 127.0.0.1 -u "$MARIADB_USER" -e "DO 1"'],
  scheme: "mysql",
  user: "app",
  path: "app",
  variables: [...SQL_VARIABLES, "MYSQL_URL", "MYSQL_DSN", "MARIADB_URL"],
  passwordVariables: ["MARIADB_PASSWORD", "MYSQL_PASSWORD", "MARIADB_ROOT_PASSWORD", "MYSQL_ROOT_PASSWORD"],
  prelude: String.raw`
    user=$(setting root MARIADB_USER MYSQL_USER)
    root_password=$(setting "" MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)
    client=$(command -v mariadb || echo mysql)
    text() { quoted "'" "$(printf %s "$1" | sed 's/\\/\\\\/g')"; }`,
  shell: `MYSQL_PWD=$password exec "$client" -u "$user" -D "$(setting "" MARIADB_DATABASE MYSQL_DATABASE)"`,
  // An empty password of root means that the image has chosen it by chance.
  resetPassword: `${STOPPED}
    { reset "$user" "$password"; [ -z "$root_password" ] || reset root "$root_password"; } | alone`,
  // A replica would take the place of production's at their source, since both have the same id.
  isolateCopy: `${STOPPED}
    rm -f /var/lib/mysql/*master*.info /var/lib/mysql/relay-log*.info
    if command -v mariadbd >/dev/null; then${ISOLATE_MARIADB}
    else${ISOLATE_MYSQL}
    fi`,
  rotation: {
    acceptNext: `${IDENTIFY}\nidentify "$(hashed "$password") OR $(hashed "$next")"`,
    dropOld: `${IDENTIFY}\nidentify "$(hashed "$next")"`,
    // An account of MySQL has one way to log in.
    except: /mysql(?:-server)?$/,
  },
};
