/**
 * Tells from an image's files whether it starts a cron daemon that has jobs.
 *
 * Such a daemon needs root. A container's one user owns every file, and both busybox's crond and Debian's cron skip a crontab
 * of root's that another user owns. Nothing fails, so a missing backup would be the first sign.
 *
 * A container whose own command starts the daemon becomes root. Any other answer is a guess, and only leads to a warning.
 * It follows the command through scripts and the settings of supervisors, and runs nothing.
 *
 * **Turned down.** Looking for the daemon among the processes: linuxserver.io's images start none without root. Making every
 * such image root: its entrypoint may then try to become another user for ever.
 */
export { needsRootForCron, withCronUser } from "./needs_root.ts";
