/** The sources of three services with a request, calls, an event, and parameters of every kind. */

/** Text that a page must not read as HTML. */
export const MARKUP = `<img src=x onerror="document.title='run'">`;

/** Is called by `shop`, and handles its event. */
export const BANK = `import { method } from "cell";
export async function charge(cents: number): Promise<void> { await new Promise((done) => setTimeout(done, 20)); }
export const book = method({ on: "sold" }, (sale: { item: string }): void => {});`;

/** The service that the form calls. */
export const SHOP = `import { CellError, event } from "cell";
import { charge } from "cell:bank";
const sold = event<{ item: string }>("sold");
interface Order {
  /** The name in the catalog. */
  item: string;
  count: number;
  size: "small" | "large";
  isGift: boolean;
  due?: Date;
  note?: string;
  coupon: string | null;
  address?: { city: string; zip?: number };
  tags: string[];
}
/** Charges for an order. ${MARKUP} */
export async function buy(order: Order): Promise<Order> {
  if (order.count === 0) throw new CellError("OUT_OF_RANGE", order.item);
  await charge(order.count);
  await sold({ item: order.item });
  return order;
}
let open = 0;
export async function* ticks(): AsyncGenerator<number> {
  open++;
  try {
    for (let tick = 1;; tick++) yield await new Promise<number>((done) => setTimeout(done, 50, tick));
  } finally { open--; }
}
export function streams(): number { return open; }
export function list(first: bigint, second = "usual", ...rest: number[]): string { return [first, second, ...rest].join(); }
export async function sum(label: string, numbers: AsyncIterable<number>): Promise<string> {
  let total = 0;
  for await (const number of numbers) total += number;
  return label + total;
}`;

/** Calls `shop` for each request but the health check. */
export const WEB = `import { buy } from "cell:shop";
export default {
  async fetch(request: Request): Promise<Response> {
    if (new URL(request.url).pathname === "/") return new Response();
    return Response.json(await buy({ item: "hush", count: 1, size: "small", isGift: false, coupon: null, tags: [] }));
  },
};`;
