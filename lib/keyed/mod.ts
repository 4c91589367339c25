/**
 * Keyed calls, and a SQLite database for each key. `docs/services/keys.md` is the manual.
 *
 *     turns/      runs the calls of a key one at a time, and refuses cycles
 *     files/      the names of the keys' files, for workers and the agent
 *     databases/  opens, migrates, closes and replaces the databases
 *
 * The files lie in the service's data folder, so `[cell.data]` copies them, holds answers back and backs them up. One
 * process has all keys. Nothing but a key's own queue and file depends on that key, so keys could be spread over nodes.
 *
 * Import a part through its own `mod.ts`: a service with keys but no database must not load SQLite.
 */
export {};
