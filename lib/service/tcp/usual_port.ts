import { MS, retryWithin, toCellError } from "../../base/mod.ts";
import { programReportIn } from "../proxy_protocol/mod.ts";
import { speaksHttp, Tunnel, type TunnelOptions } from "./tunnel.ts";

const HTTP_PORT = 80;
const RETRY_MS = 500 * MS;

/**
 * Waits until a service answers, and opens a tunnel at the port that its clients expect: that of its image, or 80 for
 * another site. Resolves to that port, or to undefined without one. `ownPort` is left to the client's own server, which
 * a tunnel would keep from listening at all addresses.
 */
export async function listenAtUsualPort(
  options: TunnelOptions,
  host: string,
  ownPort: number | undefined,
): Promise<number | undefined> {
  const client = options.open();
  const ask = async (): Promise<number | undefined> =>
    programReportIn(await client.hello()).port ?? (speaksHttp(await client.schema()) ? HTTP_PORT : undefined);
  const port = await retryWithin(Infinity, ask, () => true, { intervalMs: RETRY_MS });
  await client.close();
  if (port === undefined) return undefined;
  const refuse = (why: string): undefined =>
    void options.warn(`it cannot be ${port}: ${why}. The variable that ends in _PORT names another`);
  if (port === ownPort) return refuse("this image listens there itself");
  return await new Tunnel(options).listen(port, host).catch((error) => refuse(toCellError(error).message));
}
