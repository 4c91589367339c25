/** Service names are safe as names of files, hosts and modules. */
export const SERVICE_NAME = /^[a-z](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
/** The name that `node.toml` gives a node. */
export const NODE_NAME = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/;
/** The fingerprint of a service's schema. */
export const SPECIES_PATTERN = /^[0-9a-f]{16}$/;
/** The service that commands at a shell call as; its instances are process ids. */
export const COMMAND_SERVICE = "cell";
const INSTANCE_NUMBER = /^[1-9][0-9]{0,3}$/;
const PROCESS_ID = /^[1-9][0-9]{0,9}$/;

/** Whether an instance of `service` can have this name: the service's own, or that with "@" and a number. */
export function isInstanceOf(service: string, instance: string): boolean {
  if (service === COMMAND_SERVICE) return PROCESS_ID.test(instance);
  if (instance === service) return true;
  return instance.startsWith(`${service}@`) && INSTANCE_NUMBER.test(instance.slice(service.length + 1));
}
