/**
 * Runs many small random histories on a model of the cluster, and checks the invariants of
 * docs/internals/spec/transactions.md by brute force. The model uses the real state machine of a shard, with
 * an ideal log. Its replicas lag, its messages are late, lost or duplicated, its coordinators crash or run
 * twice, and its clocks are wrong.
 */

import { howMany } from "@khonsu/properties/how-many";
import { expect, test } from "vitest";
import { checkHistory } from "./model/history.ts";

const HISTORIES = howMany(400, 30_000);
const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);

test(`${HISTORIES} histories from seed ${FIRST_SEED} satisfy their isolation levels`, () => {
  let committed = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + HISTORIES; seed++) {
    committed += checkHistory(seed).filter(({ timestamp }) => timestamp !== undefined).length;
  }
  expect(committed).toBeGreaterThan(HISTORIES * 3);
});
