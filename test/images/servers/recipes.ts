import { join } from "node:path";
import type { Recipe } from "../kit/mod.ts";

/** The folder with an OCI folder for each recipe. */
export const SERVERS_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-server-images");

/** Images whose programs depend on their container's surroundings. */
export const SERVER_RECIPES = {
  // Like s6-overlay, it has an /init, and stops its services in order. The application needs longer than its database.
  s6: {
    packages: ["s6"],
    setUp: String.raw`
      script() { mkdir -p "$(dirname $1)"; printf '#!/bin/sh\n%s\n' "$2" >$1; chmod +x $1; }
      service() { script sv/$1/run "trap '$2; echo $1 >>/data/stops; exit' TERM; touch /tmp/$1; while sleep 0.1; do :; done"; }
      service db : && service app 'sleep 1'
      script init 'exec s6-svscan /sv'
      script sv/.s6-svscan/SIGTERM 'for name in app db; do s6-svc -wd -d /sv/$name; done; s6-svscanctl -t /sv'`,
    config: ["entrypoint=/init", "volume=/data"],
  },
  java: {
    packages: ["default-jre-headless"],
    setUp: "",
    entrypoint: `
      /usr/lib/jvm/default-java/bin/java -XshowSettings:system -XX:+PrintFlagsFinal -version >/tmp/draft 2>&1
      mv /tmp/draft /tmp/settings
      exec sleep infinity`,
    config: [],
  },
  // The files of PAM are those that Debian's installation scripts would write.
  cron: {
    packages: ["cron"],
    setUp: String.raw`
      for kind in auth account password session session-noninteractive; do
        echo "$(echo $kind | cut -d- -f1) required pam_unix.so" >etc/pam.d/common-$kind
      done
      echo 'root:*:19000:0:99999:7:::' >etc/shadow
      echo '@reboot root echo "ran as $(id -un)" >/tmp/ran' >etc/cron.d/job`,
    config: ["cmd=cron", "cmd=-f"],
  },
  // It blocks an address after 3 connections without a login instead of 100, so that 9 idle minutes become 20 s.
  mariadb: {
    packages: ["mariadb-server-core", "mariadb-client-core"],
    setUp: "mkdir data",
    entrypoint: `
      exec mariadbd --no-defaults --user="$(id -un)" --datadir=/data --socket=/tmp/socket --skip-grant-tables --skip-innodb \
        --default-storage-engine=myisam --max-connect-errors=3`,
    config: ["exposedports=3306/tcp"],
  },
} as const satisfies Record<string, Recipe>;
