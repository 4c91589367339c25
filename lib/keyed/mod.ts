/**
 * Keyed calls, and a SQLite database for each key. `docs/services/keys.md` is the manual.
 *
 *     turns/        runs the calls of a key one at a time, and refuses cycles
 *     files/        names, replaces and deletes the keys' files, for workers and the agent
 *     declaration/  checks and migrations, for services and their tests
 *     databases/    opens and closes the databases of a service
 *
 * The files lie in the service's data folder, so `[cell.data]` copies them, holds answers back and backs them up. One
 * process has all keys. Nothing but a key's own queue and file depends on that key, so keys could be spread over nodes.
 *
 * Import a part through its own `mod.ts`: a service with keys but no database must not load SQLite.
 */
export {};
