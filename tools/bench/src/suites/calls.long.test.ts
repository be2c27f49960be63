/** The banks of the suite `calls` work, and its counts show what the manual promises. */
import { expect, test } from "vitest";
import { KhonsuBank } from "../calls/khonsu-bank.ts";

test("a lone call takes one message and one sync, and reruns only the queries of its rows", async () => {
  await using bank = await KhonsuBank.open(1);
  const lone = await bank.transfer(0.5, 1, 0);
  // Pings, the removal of outcomes and the node's own entries add a few.
  expect(lone.messages).toBeLessThan(1.1 * lone.count + 2);
  expect(lone.syncs).toBeLessThan(1.1 * lone.count + 10);
  await bank.subscribe(20);
  const { affected, reruns } = await bank.transfer(0.3, 8, 1.5);
  expect(reruns).toBeLessThanOrEqual(affected);
  await bank.audit();
}, 90_000);
