import { MS, retryWithin, toCellError } from "../../base/mod.ts";
import { HTTP_PORT, programReportIn } from "../proxy_protocol/mod.ts";
import { speaksHttp, Tunnel, type TunnelOptions } from "./tunnel.ts";

const RETRY_MS = 500 * MS;

/**
 * Waits until a service answers, and opens a tunnel at the port that its clients expect: that of its image, or 80 for
 * another site. Resolves to that port, or to undefined without one. Each port of its `expose` gets a tunnel too.
 * `ownPorts` are left to the client's own server, which a tunnel would keep from listening at all addresses.
 */
export async function listenAtUsualPorts(
  options: TunnelOptions,
  host: string,
  ownPorts: readonly number[],
): Promise<number | undefined> {
  const client = options.open();
  const ask = async (): Promise<[number | undefined, readonly number[]]> => {
    const { port, otherPorts = [] } = programReportIn(await client.hello());
    return [port ?? (speaksHttp(await client.schema()) ? HTTP_PORT : undefined), otherPorts];
  };
  const [main, others] = await retryWithin(Infinity, ask, () => true, { intervalMs: RETRY_MS });
  await client.close();
  const listen = async (tunnel: Tunnel, port: number, advice = ""): Promise<number | undefined> => {
    const refuse = (why: string): undefined => void options.warn(`it cannot be ${port}: ${why}${advice}`);
    if (ownPorts.includes(port)) return refuse("this image listens there itself");
    return await tunnel.listen(port, host).catch((error) => refuse(toCellError(error).message));
  };
  for (const port of others) if (port !== main) await listen(new Tunnel({ ...options, exposedPort: port }), port);
  return main && await listen(new Tunnel(options), main, ". The variable that ends in _PORT names another");
}
