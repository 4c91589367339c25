/** The service that owns the database. These exports are its methods. */
export { logIn, register } from "./customers.ts";
export { attachReceipt, buy, ordersOf, receipt, sales, unbilled } from "./orders.ts";
export { offer, photo, products } from "./products.ts";
