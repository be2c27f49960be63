import type { ClusterSession } from "@khonsu/cluster";
import { Khonsu } from "@khonsu/core";
import { tableFromArrays } from "apache-arrow";
import { expect, test } from "vitest";
import { StoredFlights } from "./stored-flights.ts";

test("other work runs while many keys are listed from a store that needs no I/O", async () => {
  await using db = await Khonsu.open();
  const rows = tableFromArrays({ n: Int32Array.of(1) });
  await db.transact((tx) => {
    for (let i = 0; i < 1000; i++) tx.write(`k/${i}`, rows);
  });
  const session = { catchUp: async () => {}, begin: () => db.begin() } as unknown as ClusterSession;
  const flights = new StoredFlights({ session: () => session, transactionBytesMax: 0 });
  let listed = 0;
  const inFirstTurn = new Promise((resolve) => setImmediate(() => resolve(listed)));
  for await (const _ of flights.list(new Uint8Array())) listed++;
  expect([await inFirstTurn, listed]).toEqual([256, 1000]);
});
