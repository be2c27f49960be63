/**
 * The process that the demo kills. It reschedules flights and writes the id of each move to standard output
 * as soon as the commit is acknowledged. It runs until it is killed or its parent ends.
 */
import { LOGS_PREFIX } from "../move-log.ts";
import { Random } from "../random.ts";
import { moveFlights } from "../reschedule.ts";
import { type Mover, Traffic } from "../traffic.ts";
import { inspect } from "../verify.ts";
import { openStore, type StoreLocation } from "./store.ts";

export interface CrashOrders {
  readonly location: StoreLocation;
  readonly workers: number;
  readonly seed: string;
}

process.once("disconnect", () => process.exit());

const { location, workers, seed }: CrashOrders = JSON.parse(process.argv[2] ?? "{}");
const { db } = await openStore(location);
const mover: Mover = async (plan) => {
  const move = await db.transact((tx) => moveFlights(tx, plan, LOGS_PREFIX));
  // Writes to a pipe are synchronous, so the id has left the process before anything else happens.
  process.stdout.write(`${move.id}\n`);
  return move;
};
await new Traffic(mover, await db.transact(inspect), workers, new Random(seed)).until(() => false);
