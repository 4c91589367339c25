import { type AnyCommand, createCommand } from "../command/command.ts";
import { formatDuration } from "../options/duration.ts";
import { remoteSession } from "../remote/current_session.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type DashboardAccess, dashboardUrl, grantDashboard, LINK_MS } from "./dashboard_access.ts";
import { openTunnel, serverDashboard } from "./dashboard_tunnel.ts";
import { untilSignal } from "../process/signal_relay.ts";

/** `cell dashboard` */
export function command(): AnyCommand {
  return createCommand("dashboard", {
    description: "Open the dashboard of this node's gateway in a browser, and print its link.",
    examples: [
      ["cell dashboard", "the link works for an hour"],
      ["cell dashboard --remote root@vps", "through a tunnel, until Ctrl-C"],
    ],
    notes: "The link has a token that reads all logs and calls all services. $BROWSER\nnames the browser.",
  })
    .option("--json", "print { url, expiresAt }, and open no browser")
    .action(async ({ json }) => {
      const session = remoteSession();
      if (session === undefined) return await show(await grantDashboard(), json);
      const access = await serverDashboard(session.client);
      // Root reaches the node of `cell setup` through a session too, but on the same machine.
      if ((session.hostOption ?? session.hostVariable) === undefined) return await show(access, json);
      const port = await openTunnel(session.client);
      const ended = untilSignal();
      await show({ ...access, host: "127.0.0.1", port }, json);
      say("Ctrl-C closes the tunnel.");
      await ended;
    });
}

async function show(access: DashboardAccess, json: true | undefined): Promise<void> {
  const url = dashboardUrl(access);
  if (json) return await printJson({ url, expiresAt: new Date(access.expiresAtMs) });
  await printLines([url]);
  const browser = browserPath();
  if (browser !== null) Bun.spawn([browser, url], { stdio: ["ignore", "ignore", "ignore"], detached: true }).unref();
  const opening = browser === null ? "Open this link in a browser" : "Opening this link";
  say(`${opening}. It works for ${formatDuration(LINK_MS)}.`);
}

/** The program that opens a URL; null on a machine without a desktop. */
function browserPath(): string | null {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY } = process.env;
  if (BROWSER) return Bun.which(BROWSER.split(":")[0]!);
  if (process.platform === "darwin") return Bun.which("open");
  return DISPLAY || WAYLAND_DISPLAY ? Bun.which("xdg-open") : null;
}
