/** A service with a database for each room. */
export const ROOMS = `import { connect, event, keyedDatabase, method } from "cell";

const db = keyedDatabase(["CREATE TABLE messages (text)"]);
const joined = event<{ room: string }>("joined");
const texts = (): string[] => db().query("SELECT text FROM messages").values().flat() as string[];

export const post = method({ shardBy: "room" }, (room: string, text: string): void => {
  db().run("INSERT INTO messages VALUES (?)", [text]);
});
export const read = method({ shardBy: "room" }, async (room: string): Promise<string[]> => texts());
export const history = method({ shardBy: "room" }, async function* (room: string): AsyncGenerator<string> {
  yield "first";
  yield* texts();
});
export const greet = method({ on: "joined", shardBy: "room" }, (event: { room: string }): void => {
  db().run("INSERT INTO messages VALUES ('hello')");
});
export const join = async (room: string): Promise<void> => void await joined({ room });
export const loop = method({ shardBy: "room" }, async (room: string): Promise<unknown> => {
  return await (await connect("relay")).call("back", [room]);
});
export const again = method({ shardBy: "room" }, (room: string): Promise<string[]> => read(room));
export const unkeyed = (): string[] => texts();
// These loops yield, because a worker that blocks for seconds on a busy machine loses its lease.
export const fill = async (count: number, text: string): Promise<void> => {
  for (let room = 0; room < count; room++) await new Promise(setImmediate).then(() => post("filled-" + room, text));
};
export const count = async (rooms: number): Promise<number> => {
  let sum = 0;
  for (let room = 0; room < rooms; room++) sum += (await new Promise(setImmediate).then(() => read("filled-" + room))).length;
  return sum;
};
`;

/** A service without keys that calls `rooms` back. */
export const RELAY = `import { connect } from "cell";
export async function back(room: string): Promise<unknown> {
  return await (await connect("rooms")).call("read", [room]);
}
`;
