import { abridged, orElse } from "../../lib/base/mod.ts";
import { home, nameOwners, systemHomes } from "../../lib/host/home/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { escapeControls } from "../terminal/escape_controls.ts";

/** More homes than this do not help. */
const LISTED_MAX = 3;

/**
 * Says that the user's own home is meant where nothing runs in that and an agent of the system runs in another home, which may
 * have been meant.
 */
export function noteDefaultHome(): void {
  const others = systemHomes();
  if (others.length === 0 || isInUse()) return;
  const listed = abridged(others, LISTED_MAX).join(", ");
  const text = `note: using ${home()}, since CELL_HOME is not set; an agent runs in ${listed}`;
  say(stderrStyle().dim(escapeControls(text)));
}

/** A home that cannot be looked into is for the command to complain of. */
function isInUse(): boolean {
  return orElse(() => nameOwners().length > 0, false);
}
