/** The agent's methods for `cell db`: part of `AgentMethods`. No method returns a password. */

/** The database of a service. */
export interface ServiceDatabase {
  /** The server's name in the table of databases; null if the service is no such server. */
  server: string | null;
  /** The secret with the server's password; null if it has none that Cell can change. */
  secret: string | null;
  /** The volumes of the service's image; null if it has no image. */
  volumes: string[] | null;
  /** The service's application, as APP or APP/STAGE; outside of one, the service. */
  realm: string;
}

/** The services that depend on a database. */
export interface DatabaseUsers {
  /** The services that have the password in a secret of the same name. */
  holders: string[];
  /** The services that name the database in `uses`, or reach it in a shared network and have its password. */
  callers: string[];
  /** The other places of the password, which a change would miss, as phrases. */
  strays: string[];
}

/** The methods of the service `nucleus` that are about databases. Both throw NOT_FOUND for an unknown service. */
export interface DatabasesApi {
  database(service: string): Promise<ServiceDatabase>; // @remote @idempotent
  /** Throws UNAVAILABLE if no node sends the package of some service. */
  databaseUsers(service: string): Promise<DatabaseUsers>; // @remote @idempotent
}
