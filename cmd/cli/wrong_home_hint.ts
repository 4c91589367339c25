import { abridged, orElse } from "../../lib/base/mod.ts";
import { home, nameOwners, systemHomes } from "../../lib/host/home/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { escapeControls } from "../terminal/escape_controls.ts";

/** The maximum number of other agents' home directories that `noteDefaultHome` lists. */
const LISTED_MAX = 3;

/**
 * Prints a note if the command uses the default home, nothing runs there, and a system agent runs in another home that
 * the user may have meant.
 */
export function noteDefaultHome(): void {
  const others = systemHomes();
  if (others.length === 0 || isInUse()) return;
  const listed = abridged(others, LISTED_MAX).join(", ");
  const text = `note: using ${home()}, since CELL_HOME is not set; an agent runs in ${listed}`;
  say(stderrStyle().dim(escapeControls(text)));
}

/** Whether a service runs in the home. Ignores an unreadable home, which the command itself reports. */
function isInUse(): boolean {
  return orElse(() => nameOwners().length > 0, false);
}
