/** Runs the example until it is interrupted. */
import { join } from "node:path";
import { start } from "./start.ts";

const { origin, adminToken, stop } = await start(join(import.meta.dirname, "../data"), 3000, 50052);
console.log(`The page:   ${origin}    (Ctrl-C ends it)`);
console.log(`The status: http://admin:${adminToken}@127.0.0.1:50052`);
process.once("SIGINT", stop);
