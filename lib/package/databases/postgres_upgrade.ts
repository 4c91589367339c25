/**
 * The scripts of `cell db upgrade`. The dump and the load run while the service is stopped, each against a server that
 * has no port. So no client can write a row that the new folder lacks, or see half of the rows.
 *
 * The old folder has the dump and the command's journal, so that both have copies, and outlast the command.
 */

/** The volume that has the folders of all versions. */
export const UPGRADE_ROOT = "/var/lib/postgresql";

/** `$work` is the folder of an unfinished upgrade, if there is one. */
const FIND_WORK = `work=$(find ${UPGRADE_ROOT} -maxdepth 3 -type d -name cell-upgrade | head -n 1)`;

/** `serve` starts a server with the options in `$options`. Its own `pg_hba.conf` admits the script. */
const SERVER = String.raw`
  export PGHOST=$(mktemp -d) PGPORT=5432
  echo 'local all all trust' >"$PGHOST/hba"
  serve() {
    chmod 700 "$1"
    pg_ctl start --silent --wait --timeout 86400 -D "$1" -l "$PGHOST/log" \
      -o "$options -c listen_addresses= -k $PGHOST -p $PGPORT -c hba_file=$PGHOST/hba $2" ||
      { tail -n 5 "$PGHOST/log" >&2; exit 1; }
  }
  end() { pg_ctl stop --silent --wait --timeout 86400 -D "$1"; }
  export PGOPTIONS='-c statement_timeout=0'`;

/** The scripts. Those that start a server read its options from stdin, quoted for a shell. */
export const UPGRADE_SCRIPTS = {
  /** Prints lines with the image's version, its folder, whether that is filled, and the journal. */
  look: `${FIND_WORK}
    postgres --version
    echo "$PGDATA"
    if [ -e "$PGDATA/cell-upgraded" ]; then echo loaded; else echo; fi
    [ ! -e "$work/journal" ] || cat "$work/journal"`,

  /** Stores stdin as the journal. */
  begin: `
    mkdir -p "$PGDATA/cell-upgrade" && cd "$PGDATA/cell-upgrade"
    cat >journal.new && sync journal.new && mv journal.new journal && sync .`,

  /** The checksum shows whether the old server has run since the dump. */
  dump: `options=$(cat)${SERVER}
    work=$PGDATA/cell-upgrade
    rm -f "$work/checksum"
    serve "$PGDATA"
    pg_dumpall --clean --if-exists --file "$work/dump.sql" || { end "$PGDATA"; exit 1; }
    end "$PGDATA"
    cksum <"$PGDATA/global/pg_control" >"$work/checksum"`,

  /**
   * The file in the new folder keeps the image from making an empty database there, until the full one replaces it. The
   * dump drops and makes the role that loads it, which would fail. `read` shows that psql got all of it. The settings
   * of the old `postgresql.conf` go along, except those that would lead back to the old folder.
   */
  load: String.raw`options=$(cat)${SERVER}
    ${FIND_WORK}
    old=$(dirname "$work") new=$PGDATA.new
    [ ! -e "$PGDATA/PG_VERSION" ] || { echo "$PGDATA has another database" >&2; exit 1; }
    mkdir -p "$PGDATA" && touch "$PGDATA/upgrade-unfinished"
    [ "$(cksum <"$old/global/pg_control")" = "$(cat "$work/checksum")" ] || { echo "the dump is outdated" >&2; exit 1; }
    rm -rf "$new"
    trap 'pg_ctl stop --silent -m immediate -D "$new" 2>/dev/null || :; rm -rf "$new"' EXIT
    eval "initdb --username \"\$PGUSER\" --auth trust --no-sync $POSTGRES_INITDB_ARGS \"\$new\"" >/dev/null
    cp "$old/pg_hba.conf" "$old/pg_ident.conf" "$old/postgresql.auto.conf" "$new"
    sed -E '/^[[:space:]]*(#|$|(data_directory|hba_file|ident_file)[[:space:]=])/d' "$old/postgresql.conf" >>"$new/postgresql.conf"
    serve "$new"
    role=$(psql -XAtd postgres -c 'SELECT quote_ident(current_user)')
    head=$(grep -anm 1 '^\\connect' "$work/dump.sql" | cut -d: -f1)
    {
      head -n "$head" "$work/dump.sql" | grep -avxF -e "DROP ROLE IF EXISTS $role;" -e "CREATE ROLE $role;" &&
        tail -n "+$((head + 1))" "$work/dump.sql" && touch "$PGHOST/read"
    } | psql -Xq -v ON_ERROR_STOP=1 -d postgres >/dev/null
    [ -e "$PGHOST/read" ]
    vacuumdb --quiet --all --analyze-only
    end "$new"
    touch "$new/cell-upgraded"
    sync -f "$new"
    mv "$PGDATA" "$PGDATA.empty" && mv "$new" "$PGDATA" && rm -r "$PGDATA.empty"`,

  /** Deletes the dump, which has the data and the hashes of passwords, and the journal. */
  end: `${FIND_WORK}
    [ -z "$work" ] || rm -r "$work"`,
} as const;
