/** The app that the nodes of the suite `partitions` run. Each call goes to the partition of its warehouse. */
import { PARTITIONED_TABLES } from "../workload/schema.ts";
import { orderApp } from "./functions.ts";

export default orderApp(PARTITIONED_TABLES, "warehouse({w})");
