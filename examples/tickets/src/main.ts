/** Runs the example until it is interrupted. */
import { join } from "node:path";
import { freePort } from "./free-port.ts";
import { start } from "./start.ts";

const { PORT = 3000, NODE_PORT = 50052, DATA = join(import.meta.dirname, "../data") } = process.env;
const [webPort, nodePort] = await Promise.all([freePort(Number(PORT)), freePort(Number(NODE_PORT))]);
const { origin, adminToken, stop } = await start(DATA, webPort, nodePort);
console.log(`The page:   ${origin}    (Ctrl-C ends it)`);
console.log(`The status: http://admin:${adminToken}@127.0.0.1:${nodePort}`);
process.once("SIGINT", stop);
