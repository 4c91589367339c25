let own: string | undefined;
let ownInstanceId: string | undefined;

/** The service that this process serves; undefined in a script, a command, and until the file's schema is known. */
export function ownService(): string | undefined {
  return own;
}

/** Returns this process's instance name, such as "hello@2"; only the service's name if it was not deployed. */
export function ownInstance(): string | undefined {
  return ownInstanceId;
}

/** Sets this process's service and instance, which its outgoing calls carry. */
export function setOwnService(name: string | undefined, instance: string | undefined = name): void {
  own = name;
  ownInstanceId = instance;
}

/** The service, fencing token and data folder of a worker that writes replicated data (`[cell.data]`). */
export interface DataOwner {
  readonly service: string;
  readonly fence: number;
  readonly folder: string;
}

let owner: DataOwner | undefined;

/** Returns the `DataOwner` in the worker of a service with `[cell.data]`; undefined in all other processes. */
export function dataOwner(): DataOwner | undefined {
  return owner;
}

/**
 * Marks this process as the writer of a service's replicated data. Threads started from now on hold back their output
 * until their writes are replicated.
 */
export function setDataOwner(value: DataOwner): void {
  owner = value;
}
