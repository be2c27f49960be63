/**
 * The process that `crash.test.ts` kills. It works on the store in the given directory. It prints "open", and
 * then the worker and number of each acknowledged step. It prints a line before the worker's next step
 * begins, so the parent process knows every acknowledged step.
 */
import { writeSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { Khonsu } from "@khonsu/core";
import { Prng } from "@khonsu/testkit/simulator";
import { LevelStorage } from "../src/index.ts";
import { audit, openAccounts, takeStep, WORKERS } from "./ledger.ts";

const location = process.argv[2]!;
const db = await Khonsu.open({ storage: await LevelStorage.open(location) });
await openAccounts(db);
// Each run of the store behaves differently, depending on the seed.
const random = new Prng(`${process.env.KHONSU_SEED ?? "1"} ${await audit(db)}`);
writeSync(1, "open\n");
// Node writes its compile cache at the end of a process, and this one is killed.
flushCompileCache();

async function work(worker: number): Promise<never> {
  for (;;) {
    const step = await takeStep(db, worker, () => random.fraction());
    writeSync(1, `${worker} ${step}\n`);
  }
}

await Promise.all(Array.from({ length: WORKERS }, (_, worker) => work(worker)));
