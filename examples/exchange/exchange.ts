import { CellError, method } from "cell";

const PRICES = new Map([["BTC", 64_000], ["ETH", 3_100]]);

/** The price of a coin in euros. */
export const price = method({ pure: true }, (coin: string): number => {
  const euros = PRICES.get(coin);
  if (euros === undefined) throw new CellError("NOT_FOUND", `no price for ${coin}`);
  return euros;
});
