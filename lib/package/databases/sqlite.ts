/** Its arguments are the folders to search. Hidden folders hold Cell's own files, and caches. */
const SCRIPT = String.raw`
  files=$(find "$@" -name '.?*' -prune -o -type f \( -name '*.db' -o -name '*.sqlite' -o -name '*.sqlite3' \) -print)
  fail() { printf 'cell: %s\n' "$1" >&2; exit 1; }
  [ -n "$files" ] || fail "$0 is no database server, and has no file *.db, *.sqlite or *.sqlite3"
  [ "$(printf '%s\n' "$files" | wc -l)" -eq 1 ] ||
    fail "$0 has several SQLite files. Open one with: cell exec $0 -- sqlite3 FILE
$(printf '%s\n' "$files" | sort | head -n 20)"
  command -v sqlite3 >/dev/null || fail "$0 finds no sqlite3. Install it on its node, or in its image"
  if [ -t 0 ]; then set --; else set -- -bail; fi
  exec sqlite3 "$@" -cmd '.timeout 5000' "$files"`;

/** Returns the command that opens the only SQLite file of a service: in its `volumes`, or else in its working folder. */
export function sqliteCommand(service: string, volumes: readonly string[] | null): string[] {
  const outermost = volumes?.filter((path) => !volumes.some((other) => path.startsWith(`${other}/`))) ?? [];
  return ["sh", "-c", SCRIPT, service, ...outermost.length > 0 ? outermost : ["."]];
}
