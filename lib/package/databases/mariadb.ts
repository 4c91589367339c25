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
 * Defines `reset`, which prints the statements that give all accounts of a user a password, and `alone`, which runs them
 * in the stopped server without a login. MySQL has neither the bootstrap mode nor the table of MariaDB.
 */
const STOPPED = String.raw`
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
        --loose-mysqlx=OFF --skip-log-bin --event-scheduler=DISABLED --loose-skip-slave-start --loose-skip-replica-start
      status=0 pid=$(cat "$work/pid")
      { echo 'FLUSH PRIVILEGES;'; cat; } | mysql -S "$work/socket" -u root || status=$?
      kill "$pid"
      while [ -e "$work/pid" ]; do kill -0 "$pid" || [ ! -e "$work/pid" ]; sleep 0.1; done
      return "$status"
    }
  fi`;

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
    [ -e /var/lib/mysql/mysql ] || exit 0
    { reset "$user" "$password"; [ -z "$root_password" ] || reset root "$root_password"; } | alone`,
  rotation: {
    acceptNext: `${IDENTIFY}\nidentify "$(hashed "$password") OR $(hashed "$next")"`,
    dropOld: `${IDENTIFY}\nidentify "$(hashed "$next")"`,
    // An account of MySQL has one way to log in.
    except: /mysql(?:-server)?$/,
  },
};
