/** The app that the nodes of the suite `orders` run. */
import { TABLES } from "../workload/schema.ts";
import { orderApp } from "./functions.ts";

export default orderApp(TABLES, "warehouse");
