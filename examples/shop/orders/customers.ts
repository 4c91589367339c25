import { CellError, method } from "cell";
import { db } from "./database.ts";

/** Cell enforces these constraints before a method runs. */
export interface Credentials {
  /** @pattern ^\w{2,20}$ */
  name: string;
  /** @minLength 8 @maxLength 200 */
  password: string;
}

/** Each Argon2 hash takes 64 MiB. */
const HASHES_AT_ONCE = 2;

/** Adds a customer, and returns the name. */
export const register = method(
  { maxConcurrency: HASHES_AT_ONCE },
  async ({ name, password }: Credentials) => {
    const { changes } = db.run(
      "INSERT OR IGNORE INTO customers VALUES (?, ?)",
      [
        name,
        await Bun.password.hash(password),
      ],
    );
    if (changes === 0) {
      throw new CellError(
        "ALREADY_EXISTS",
        "This name is taken.",
      );
    }
    return name;
  },
);

/** Checks a password, and returns the name as it was registered. */
export const logIn = method(
  { maxConcurrency: HASHES_AT_ONCE },
  async ({ name, password }: Credentials) => {
    const customer = db.query<{ name: string; passwordHash: string }, [string]>(
      "SELECT * FROM customers WHERE name = ?",
    )
      .get(name);
    if (
      customer && await Bun.password.verify(password, customer.passwordHash)
    ) return customer.name;
    throw new CellError(
      "UNAUTHENTICATED",
      "The name or the password is wrong.",
    );
  },
);
