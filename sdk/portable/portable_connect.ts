import type { ClientOf, ConnectOptions } from "cell";
import { notStartedError } from "../../lib/base/mod.ts";
import { openPortably } from "../../lib/service/mod.ts";
import { type Callee, clientOf } from "../dynamic_client.ts";
import { mockOf, usedServices } from "./mock.ts";

/** Connects to a service by name, or to its mock. Throws NOT_FOUND, with near names, when nobody serves it. */
export async function connect<Service = unknown>(
  name: string,
  options: ConnectOptions = {},
): Promise<ClientOf<Service>> {
  const remote = openPortably(name, options);
  try {
    if (mockOf(name) === undefined) {
      usedServices.assertNotMisspelt(name, `connecting to ${name}`);
      await remote.connect();
    }
  } catch (error) {
    await remote.close();
    throw error;
  }
  return clientOf<Service>(mockable(name, remote));
}

/** A service that gives each call to the mock of that moment, if there is one. */
export function mockable(service: string, remote: Callee): Callee {
  usedServices.add(service);
  const target = () => {
    const mocked = mockOf(service);
    if (mocked === undefined) usedServices.assertNotMisspelt(service, `calling ${service}`);
    return mocked ?? remote;
  };
  return {
    service,
    call: async (method, args, options) => await target().call(method, args, options),
    stream: (method, args, options) => target().stream(method, args, options),
    isStream: (method) => target().isStream(method),
    schema: () => target().schema(),
    transport: () => remote.transport(),
    route: () => remote.route(),
    close: () => remote.close(),
    callSync(method, args) {
      const mocked = mockOf(service);
      if (mocked !== undefined) return mocked.callSync(method, args);
      throw notStartedError(
        "FAILED_PRECONDITION",
        `calling ${service}.${method} synchronously: that needs shared memory, which only cell run has; await call() instead`,
      );
    },
  };
}
