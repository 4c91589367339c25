/**
 * The command that lets a gateway open a port below 1024. `controlGroups` is the text of /proc/self/cgroup. Only a unit of the
 * system's systemd can grant the capability, and only the unit of `cell setup` is known to be the agent's own.
 */
export function lowPortAdvice(port: number, controlGroups: string): string {
  const [, unit] = /:\/system\.slice\/(cell(?:-[\w-]+)?\.service)(?:\/|$)/m.exec(controlGroups) ?? [];
  if (unit === undefined) {
    const file = "/etc/sysctl.d/60-cell.conf";
    // The same command must fix both public ports, whichever warning the user copies it from.
    const setting = `net.ipv4.ip_unprivileged_port_start=${Math.min(port, 80)}`;
    return `Allow it for all users of this machine with \`echo ${setting} | sudo tee ${file} && sudo sysctl -p ${file}\`.`;
  }
  return "Allow it with `printf '[Service]\\nAmbientCapabilities=CAP_NET_BIND_SERVICE\\nEnvironment=CELL_LOW_PORTS=gateway\\n' | " +
    `sudo install -D -m 644 /dev/stdin /etc/systemd/system/${unit}.d/ports.conf && ` +
    `sudo systemctl daemon-reload && sudo systemctl restart ${unit}\`, which restarts the services of this node.`;
}
