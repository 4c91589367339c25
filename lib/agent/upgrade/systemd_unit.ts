/** Matches units that only host other programs: a login, cron, or a user's service manager. */
const HOSTING_UNIT = /^(?:user@|ssh|dropbear|cron|atd|getty@|serial-getty@|rc-local)/;

/** The command that starts the systemd unit of a process, from its `/proc/PID/cgroup`. Undefined outside of a unit. */
export function unitStartCommand(cgroups: string): string | undefined {
  const path = /^\d+:(?:name=systemd)?:(.+\.service.*)$/m.exec(cgroups)?.[1] ?? "";
  const unit = path.split("/").findLast((name) => name.endsWith(".service"));
  if (unit === undefined || HOSTING_UNIT.test(unit)) return undefined;
  const systemctl = path.includes("/user@") ? "systemctl --user" : "sudo systemctl";
  // A unit that has reached its start limit starts only after the reset.
  return `${systemctl} reset-failed ${unit}; ${systemctl} start ${unit}`;
}
