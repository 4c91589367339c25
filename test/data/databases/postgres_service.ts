import { postgresFolder } from "./tools.ts";

/** The files of the manual's PostgreSQL service. The table `[cell.data]` comes last. */
export function postgresService(): { "cell.toml": string; "start.sh": string } {
  return {
    "cell.toml": `[cell]
command = ["sh", "-e", "start.sh", "{data}/db"]
stop_signal = "SIGINT"
[cell.tcp]
[cell.data]
open_files = true
trust_fsync = true
`,
    "start.sh": `PATH=${postgresFolder()}:$PATH
[ -e "$1" ] || { rm -rf "$1.new"; initdb -D "$1.new" -U postgres --auth=trust --locale C; mv "$1.new" "$1"; }
exec postgres -D "$1" -h "$HOST" -p "$PORT" -k ""
`,
  };
}
