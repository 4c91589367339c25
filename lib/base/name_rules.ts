/** Matches a valid service name. Such a name is also safe as the name of a file, a host or a module. */
export const SERVICE_NAME = /^[a-z](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
/** Matches a valid node name in `node.toml`. */
export const NODE_NAME = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/;
/** Matches a species: the fingerprint of a service's schema. */
export const SPECIES_PATTERN = /^[0-9a-f]{16}$/;
/** The service name under which the command line makes calls. Its instance names are process ids. */
export const COMMAND_SERVICE = "cell";
/** The pattern of an access list that admits everyone, and the name under which a stranger calls. No service can have it. */
export const ANYONE = "*@*";
const INSTANCE_NUMBER = /^[1-9][0-9]{0,3}$/;
const PROCESS_ID = /^[1-9][0-9]{0,9}$/;

/**
 * Whether `instance` is a valid instance name for `service`: the service's name, optionally followed by "@" and a
 * number.
 */
export function isInstanceOf(service: string, instance: string): boolean {
  if (service === COMMAND_SERVICE) return PROCESS_ID.test(instance);
  if (instance === service) return true;
  return instance.startsWith(`${service}@`) && INSTANCE_NUMBER.test(instance.slice(service.length + 1));
}
