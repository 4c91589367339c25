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

export default {
  async fetch(request, { ROWS, OBJECTS }) {
    const { name } = await request.json();
    return Response.json(await ROWS.getByName(String(Math.floor(Math.random() * OBJECTS))).greet(name));
  },
};
