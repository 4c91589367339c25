import { type Binary, PLATFORM_SCRIPT } from "../setup/find_binary.ts";
import { HostShell } from "../setup/host_shell.ts";
import { AGENT_BINARY, COMMAND_BINARY } from "../remote/setup_layout.ts";
import { CellError, MIB, shellText } from "../../lib/base/mod.ts";
import { say } from "../terminal/stderr.ts";

/** The output of `cell __upgrade install`. */
export type SshOutcome = "current" | "upgraded" | "needs-root";

/** The build that nodes are upgraded to. */
export interface Target {
  binaryFor(platform: string): Promise<Binary>;
  readonly allowsDowngrade: boolean;
}

/**
 * A script that prints the home of the login user's own agent, or else "setup" if `cell setup` has installed the
 * machine.
 */
const HOME_SCRIPT = `home=\${CELL_HOME:-$HOME/.cell}
if [ -S "$home/run/nucleus.sock" ]; then echo "$home"; elif [ -e ${AGENT_BINARY} ]; then echo setup; fi`;

/**
 * The upgrade script that runs as root. Root replaces only its own binary, and each step of the new binary (`$new`)
 * drops to the agent's user. If `make install` has already replaced the agent's binary, the script saves the previous
 * one from `/proc/PID/exe`. It first checks that this file was root's own `cell`, because the agent's user supplies the
 * pid.
 */
const ROOT_SCRIPT = `cell=${COMMAND_BINARY}
exec 9<"$(dirname $cell)"
flock -n 9 || { echo "another cell upgrade is at work on this node" >&2; exit 1; }
keep_previous() {
  rm -f $cell.previous
  running=/proc/$("$new" __upgrade pid 2>/dev/null 9<&- | tr -cd 0-9)/exe
  if [ -r "$running" ] && exec 8<"$running" && [ "$(readlink /proc/self/fd/8)" = "$cell (deleted)" ] &&
    [ "$(stat -L -c %u /proc/self/fd/8)" = 0 ]
  then cat <&8 >$cell.previous && chmod 755 $cell.previous; else ln $cell $cell.previous; fi
}
{ install -m 755 "$new" $cell.new && (keep_previous); } || { rm -f $cell.new $cell.previous; no_space "$(dirname $cell)"; }
sync; mv -f $cell.new $cell
if reason=$("$new" __upgrade switch 2>&1 9<&-); then rm $cell.previous; notes; echo upgraded; exit; fi
mv -f $cell.previous $cell
if back=$("$new" __upgrade back 2>&1 9<&-); then back="The node was put back, and is healthy\${back:+. $back}"
else back="Putting the node back failed, too: $back"; fi
echo "$reason. $back" | tr '\\n' ' ' >&2; exit 1`;

/** Upgrades the node of `host` over ssh, because its agent may not replace its own binary. */
export async function upgradeOverSsh(host: string, target: Target): Promise<void> {
  const shell = new HostShell(host);
  const [platform = "", ownHome] = (await shell.run(`${PLATFORM_SCRIPT}\n${HOME_SCRIPT}`)).trim().split("\n");
  if (ownHome === "setup") {
    throw new CellError("FAILED_PRECONDITION", `the agent of ${host} takes a binary itself: leave out --ssh ${host}`);
  }
  const { bytes, sha256 } = await target.binaryFor(platform);
  const sizeMib = Math.ceil(bytes.length / MIB);
  const script = `trap '' HUP PIPE
${ownHome === undefined ? "" : `export CELL_HOME=${shellText(ownHome, "sh")}`}
folder=$(mktemp -d /var/tmp/cell-upgrade.XXXXXX); trap 'rm -rf "$folder"' EXIT
no_space() {
  echo "writing to $1 has failed: the upgrade needs ${sizeMib} MiB there. Nothing was changed" >&2; exit 1
}
notes() { "$new" __upgrade notes 2>/dev/null || true; }
new=$folder/cell; gzip -d >"$new" || no_space /var/tmp; chmod 755 "$folder" "$new"
[ "$(sha256sum <"$new")" = "${sha256}  -" ] || { echo "the binary was damaged on its way" >&2; exit 1; }
"$new" __upgrade build 2>&1 | grep -q committedAtMs ||
  { echo "the new binary does not start, or is from before cell upgrade. Nothing was changed" >&2; exit 1; }
outcome=$("$new" __upgrade install "$new" ${target.allowsDowngrade})
if [ "$outcome" = upgraded ]; then notes; fi
if [ "$outcome" != needs-root ] || [ "$(id -u)" != 0 ]; then echo "$outcome"; exit; fi
${ROOT_SCRIPT}`;
  say(`${host}: sending the binary for ${platform}`);
  const input = Bun.gzipSync(bytes, { level: 1 });
  let outcome = ownHome === undefined ? "needs-root" : (await shell.run(script, input)).trim();
  if (outcome === "needs-root") outcome = (await shell.runAsRoot(script, input)).trim();
  for (const line of outcome.split("\n")) say(`${host}: ${line === "current" ? "up to date" : line}`);
}
