import type { ClientOf, ConnectOptions } from "cell";
import { aliasOf, connectService, ownService } from "../lib/service/mod.ts";
import { clientOf } from "./dynamic_client.ts";

/** Connects to a service by name. Throws NOT_FOUND, with near names, when nobody serves it. */
export async function connect<Service = unknown>(
  name: string,
  options: ConnectOptions = {},
): Promise<ClientOf<Service>> {
  const callerService = ownService();
  const remote = await connectService(aliasOf(name), {
    ...options,
    ...(callerService === undefined ? {} : { callerService }),
  });
  return clientOf<Service>(remote);
}
