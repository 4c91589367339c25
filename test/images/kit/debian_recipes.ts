/** One layer of an image, and its settings. */
export interface Recipe {
  readonly packages: readonly string[];
  /** A shell script that runs in the layer's folder. It stands in for the packages' own scripts, which would need root. */
  readonly setUp: string;
  /** The program /entrypoint.sh. */
  readonly entrypoint?: string;
  /** The options of `umoci config`, without "--config.". */
  readonly config: readonly string[];
}

/** The lowest layer of all images. It has the tools that the entrypoints of official images call. */
export const BASE: Recipe = {
  packages: [
    "bash",
    "coreutils",
    "dash",
    "findutils",
    "grep",
    "gosu",
    "libc-bin",
    "libnss-wrapper",
    "mawk",
    "sed",
    "util-linux",
  ],
  setUp: String.raw`
    mkdir -p run var && mkdir -pm 1777 tmp && rm -rf var/run && ln -s /run var/run && ln -s mawk usr/bin/awk
    for folder in bin sbin lib lib64; do [ -e $folder ] || ln -s usr/$folder $folder; done
    for user in root:0 www-data:33 redis:998 postgres:999; do
      echo $user | sed -E 's|(.*):(.*)|\1:x:\2:\2::/:/bin/sh|' >>etc/passwd
      echo $user | sed -E 's|(.*):(.*)|\1:x:\2:|' >>etc/group
    done`,
  config: ["env=PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "env=LANG=C.UTF-8"],
};

/** The images. Their ports, volumes and stop signals are those of the official images of these names. */
export const RECIPES = {
  nginx: {
    packages: ["nginx"],
    setUp: `
      ln -s /dev/stdout var/log/nginx/access.log && ln -s /dev/stderr var/log/nginx/error.log
      echo 'server { listen 80; root /usr/share/nginx/html; }' >etc/nginx/conf.d/default.conf`,
    config: ["cmd=nginx", "cmd=-g", "cmd=daemon off;", "exposedports=80/tcp", "stopsignal=SIGQUIT"],
  },
  redis: {
    packages: ["redis-server"],
    setUp: "mkdir data",
    entrypoint: `
      [ "$(id -u)" != 0 ] || { chown -R redis /data; exec gosu redis "$0" "$@"; }
      exec "$@"`,
    config: [
      "cmd=redis-server",
      "cmd=--protected-mode",
      "cmd=no",
      "exposedports=6379/tcp",
      "volume=/data",
      "workingdir=/data",
    ],
  },
  postgres: {
    packages: ["postgresql"],
    setUp: `
      rm -rf usr/lib/postgresql/*/lib/bitcode usr/lib/postgresql/*/lib/llvmjit*
      mkdir -p usr/local/bin run/postgresql var/lib/postgresql/data
      for program in usr/lib/postgresql/*/bin/*; do ln -s /$program usr/local/bin; done
      for sample in usr/share/postgresql/*/postgresql.conf.sample; do echo "listen_addresses = '*'" >>$sample; done`,
    // Like the official image, it trusts connections from loopback, and asks all others for the password.
    entrypoint: `
      [ "$(id -u)" != 0 ] || { chown -R postgres "$PGDATA"; exec gosu postgres "$0" "$@"; }
      if [ "$1" = postgres ]; then
        chmod 700 "$PGDATA"
        if [ ! -e "$PGDATA/PG_VERSION" ]; then
          echo "$POSTGRES_PASSWORD" >/tmp/password
          initdb --username postgres --auth trust --pwfile /tmp/password --no-sync
          echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
        fi
      fi
      exec "$@"`,
    config: [
      "cmd=postgres",
      "env=PGDATA=/var/lib/postgresql/data",
      "exposedports=5432/tcp",
      "volume=/var/lib/postgresql/data",
      "stopsignal=SIGINT",
    ],
  },
  php: {
    packages: ["php-fpm"],
    // Like WordPress's image, it brings the site's files in a volume.
    setUp: String.raw`
      mkdir -p usr/local/bin var/www/html && ln -s /usr/sbin/$(cd usr/sbin && echo php-fpm*) usr/local/bin/php-fpm
      for folder in etc/php/*/fpm; do
        printf '[global]\nerror_log = /proc/self/fd/2\n[www]\nuser = www-data\nlisten = 9000\n' >$folder/php-fpm.conf
        printf 'pm = static\npm.max_children = 2\n' >>$folder/php-fpm.conf
      done
      echo '<?php echo "PHP says ", 6 * 7;' >var/www/html/index.php
      echo 'body { color: green }' >var/www/html/style.css`,
    config: [
      "cmd=php-fpm",
      "cmd=--nodaemonize",
      "exposedports=9000/tcp",
      "volume=/var/www/html",
      "workingdir=/var/www/html",
      "stopsignal=SIGQUIT",
    ],
  },
  python: { packages: ["python3"], setUp: "", config: ["cmd=python3"] },
} as const satisfies Record<string, Recipe>;
