import { addressPrefix, answerWithin, fullName, SECOND } from "../../base/mod.ts";
import { ownScope } from "../../host/home/mod.ts";
import type { ProcessTree } from "../../host/sys/mod.ts";
import type { Container } from "../../image/container/mod.ts";
import { openService } from "../client/mod.ts";
import { MAIN_PORT, programReportIn, type ProgramSettings, replacedUser } from "../proxy_protocol/mod.ts";
import type { TunnelOptions } from "../tcp/mod.ts";
import { HOST, throwWithoutPort } from "./program_port.ts";
import type { UsedServiceFault } from "./health_checks.ts";

/** How long the start of an image waits for the ports of its used services. A later answer still opens the port. */
const ANSWER_MS_MAX = 3 * SECOND;
/** How long a used service may take to answer before it counts as absent. */
const PROBE_MS_MAX = 2 * SECOND;

/** The options of `openTunnels`. */
export interface TunnelsOptions {
  /** The container of a service with an image. */
  readonly container?: Container | undefined;
  /** Starts an HTTP server that passes requests to the service `used`, and resolves to the path of its Unix socket. */
  serveSite(used: string, callerService: string | undefined, log: (line: string) => void): Promise<string>;
}

/**
 * Joins the shared network, and sets NAME_HOST and NAME_PORT for each service in `uses`, in the container or else in
 * `process.env`. A script has no `callerService`.
 */
export async function openTunnels(
  callerService: string | undefined,
  { uses, peers }: Pick<ProgramSettings, "uses" | "peers">,
  tree: ProcessTree,
  { container, serveSite }: TunnelsOptions,
  log: (line: string) => void,
): Promise<void> {
  const joinsNetwork = container !== undefined && peers !== undefined;
  if (uses.length === 0 && !joinsNetwork) return;
  const { listenAtUsualPorts, ownProcesses, Tunnel } = await import("../tcp/mod.ts");
  const optionsOf = (used: string): TunnelOptions => ({
    open: () => openService(used, callerService === undefined ? {} : { callerService }),
    // No other service can reach the network of a container.
    admit: container === undefined ? ownProcesses(tree) : () => undefined,
    serveSite: () => serveSite(used, callerService, log),
    replacedUser: replacedUser(container?.secrets ?? process.env, fullName(used, ownScope())),
    warn: (message) => log(`warn: the port that leads to ${used}: ${message}`),
  });
  if (joinsNetwork) await (await import("./shared_network.ts")).joinNetwork(container, optionsOf);
  else if (container !== undefined) await (await import("./name_server.ts")).serveUsedNames(container);
  const portOf = async (used: string, host: string): Promise<number> => {
    const isPeer = Object.hasOwn(peers ?? {}, used);
    const options = { ...optionsOf(used), ...isPeer && { exposedPort: MAIN_PORT } };
    if (isPeer && joinsNetwork) return await reportedPort(options) ?? MAIN_PORT;
    const usualPort = container &&
      await answerWithin(listenAtUsualPorts(options, host, container.ownPorts), ANSWER_MS_MAX);
    return usualPort ?? await new Tunnel(options).listen(0, host).catch(throwWithoutPort);
  };
  await Promise.all(uses.map(async (used) => {
    const host = container?.hostOf(used) ?? HOST;
    const port = await portOf(used, host);
    const prefix = addressPrefix(used);
    Object.assign(container?.addresses ?? process.env, { [`${prefix}HOST`]: host, [`${prefix}PORT`]: String(port) });
  }));
}

/** The fixed port of an image; undefined if it has none, or does not answer now. */
async function reportedPort({ open }: TunnelOptions): Promise<number | undefined> {
  const client = open();
  const hello = await answerWithin(client.hello().catch(() => undefined), ANSWER_MS_MAX);
  void client.close();
  return programReportIn(hello).port;
}

interface AbsentService {
  readonly name: string;
  readonly fault: UsedServiceFault;
}

/** Returns a service in `uses` that does not answer now, or else one that fails its own health check. */
export async function absentUsedService(
  callerService: string,
  uses: readonly string[],
): Promise<AbsentService | undefined> {
  const answers = await Promise.all(uses.map(async (used): Promise<AbsentService | undefined> => {
    const client = openService(used, { callerService });
    const hello = await answerWithin(client.hello().catch(() => undefined), PROBE_MS_MAX);
    void client.close();
    if (hello === undefined) return { name: used, fault: "unreachable" };
    return programReportIn(hello).problem === undefined ? undefined : { name: used, fault: "unhealthy" };
  }));
  return answers.find((absent) => absent?.fault === "unreachable") ?? answers.find((absent) => absent !== undefined);
}
