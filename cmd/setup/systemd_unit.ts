import { DRAIN_GRACE_MS, SECOND, stopBudget } from "../../lib/base/mod.ts";
import { VISITOR_ROUTE_COMMAND } from "../../lib/host/sys/namespaces/mod.ts";
import { AGENT_BINARY, AGENT_HOME, AGENT_USER } from "../remote/setup_layout.ts";

/** The text of the agent's systemd unit. */
export const UNIT_TEXT =
  `# cell setup writes this file. Put your own settings into a drop-in: systemctl edit cell-nucleus
[Unit]
Description=Cell node agent
After=network.target
# Without this, systemd gives up after five failed starts, as on a full disk.
StartLimitIntervalSec=0

[Service]
# The agent turns on a watchdog of two minutes. WatchdogSec would also kill older versions, which never report.
Environment=WATCHDOG_USEC=120000000
WatchdogSignal=SIGKILL
User=${AGENT_USER}
Environment=CELL_HOME=${AGENT_HOME} CELL_LOW_PORTS=gateway
StateDirectory=cell
StateDirectoryMode=0700
# Visitors of [cell.ports] reach a program from this address, so that they do not pass as local clients.
ExecStartPre=-+${VISITOR_ROUTE_COMMAND}
ExecStart=${AGENT_BINARY} nucleus
ExecReload=/bin/kill -HUP $MAINPID
SyslogIdentifier=cell-nucleus
# Only the agent is signalled: it drains its services itself, and when it crashes they go on for the next one to adopt.
KillMode=process
TimeoutStopSec=${stopBudget(DRAIN_GRACE_MS).nodeMs / SECOND}
# A stopping agent asks for more time if a service has a longer drain_timeout.
NotifyAccess=main
# After a crash, not after cell down.
Restart=on-failure
RestartSec=1
# When one service runs out of memory, the kernel ends that one, and the agent starts it again. The others go on.
OOMPolicy=continue
# The unit's control group is the agent's own: it keeps the limits of services there.
Delegate=yes
# Ports 80 and 443 for the gateway. CELL_LOW_PORTS keeps the capability from all other services.
AmbientCapabilities=CAP_NET_BIND_SERVICE
LimitNOFILE=65536
TasksMax=infinity

[Install]
WantedBy=multi-user.target
Alias=cell.service
`;

/** The lines that can wait for the next start: comments, notifications and the watchdog. */
const DEFERRABLE_LINES = /^(?:#|NotifyAccess=|Watchdog|Environment=WATCHDOG_).*\n/gm;

/** Whether an agent that `unit` has started needs a restart for `UNIT_TEXT`. */
export function needsRestart(unit: string): boolean {
  const startSettings = (text: string): string => text.replace(DEFERRABLE_LINES, "").trimEnd();
  return startSettings(unit) !== startSettings(UNIT_TEXT);
}
