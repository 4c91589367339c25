/** The paths and names that `cell setup` installs to. docs/operating/setup.md has the reasons. */

/** The user that the agent and its services run as. */
export const AGENT_USER = "cell";
/** The agent's `$CELL_HOME`. */
export const AGENT_HOME = "/var/lib/cell";
/** The binary that the systemd unit runs. The agent's user owns it and its folder, so no other user may execute it. */
export const AGENT_BINARY = "/usr/local/libexec/cell/cell";
/** The root-owned `cell` binary in every user's PATH. */
export const COMMAND_BINARY = "/usr/local/bin/cell";
/**
 * A folder with an empty marker file for each change that awaits a restart. A reboot, which is also a restart, clears
 * it.
 */
export const PENDING_FOLDER = "/run/cell-setup";
/** The name of the systemd unit. */
export const UNIT = "cell-nucleus";
/** The unit's file. */
export const UNIT_FILE = `/etc/systemd/system/${UNIT}.service`;
