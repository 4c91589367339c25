/** Service names are safe as names of files, hosts and modules. */
export const SERVICE_NAME = /^[a-z](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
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
