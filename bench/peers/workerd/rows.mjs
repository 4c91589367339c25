import { DurableObject } from "cloudflare:workers";

/** Inserts a row of 100 bytes for each call. */
export class Rows extends DurableObject {
  constructor(context, env) {
    super(context, env);
    context.storage.sql.exec("CREATE TABLE IF NOT EXISTS rows (text)");
  }

  greet(name) {
    this.ctx.storage.sql.exec("INSERT INTO rows VALUES (?)", name.padEnd(100));
    return { greeting: `Hello, ${name}!` };
  }
}

let calls = 0;

/** Calls each object once, and then one at random. */
export default {
  async fetch(request, { ROWS, OBJECTS }) {
    const { name } = await request.json();
    const key = calls < OBJECTS ? calls++ : Math.floor(Math.random() * OBJECTS);
    return Response.json(await ROWS.getByName(String(key)).greet(name));
  },
};
