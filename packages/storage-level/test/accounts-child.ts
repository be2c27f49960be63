/**
 * The process that `checkpoint-kills.slow.test.ts` kills. It continues the history of `accounts.ts` where the
 * store in the given directory has left it, and prints the timestamp of each acknowledged commit.
 */
import { writeSync } from "node:fs";
import { Khonsu } from "@khonsu/core";
import { LevelStorage } from "../src/index.ts";
import { historyOfAccounts } from "./accounts.ts";

const db = await Khonsu.open({ storage: await LevelStorage.open(process.argv[2]!) });
writeSync(1, "open\n");
for (const change of historyOfAccounts().drop(db.stats().lastCommit)) {
  await db.transact(change);
  writeSync(1, `${db.stats().lastCommit}\n`);
}
