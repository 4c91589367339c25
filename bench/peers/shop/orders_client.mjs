/** Stands in for the module `cell:orders`. */
import { post } from "./json_over_http.mjs";

const remote = (name) => (...args) => post(process.env.ORDERS_PORT, name, args);

export const buy = remote("buy");
export const logIn = remote("logIn");
export const ordersOf = remote("ordersOf");
export const products = remote("products");
export const register = remote("register");
export const unbilled = remote("unbilled");
export const attachReceipt = (id, pdf) => remote("attachReceipt")(id, Buffer.from(pdf).toString("base64"));

function unmeasured() {
  throw new Error("uploads, downloads and the live feed are no part of the benchmark");
}
export { unmeasured as offer, unmeasured as photo, unmeasured as receipt, unmeasured as sales };
