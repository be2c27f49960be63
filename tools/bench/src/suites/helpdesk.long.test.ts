/** The servers of the suite `helpdesk` do the same work, and the suite runs and passes its audits. */
import { expect, test } from "vitest";
import { ifAvailable } from "../compare.ts";
import { nodeDesk } from "../helpdesk/child-desk.ts";
import type { Desk } from "../helpdesk/desk.ts";
import { postgresDesk } from "../helpdesk/peers/postgres.ts";
import { CUSTOMERS, REQUESTS, withoutTimes } from "../helpdesk/sample.ts";
import { silent } from "../progress.ts";
import { measureHelpDesk } from "./helpdesk.ts";

test("the same requests have the same results on a node and on PostgreSQL", async ({ skip }) => {
  await using postgres = await ifAvailable("PostgreSQL", postgresDesk, silent);
  if (postgres === undefined) return skip();
  await using resources = new AsyncDisposableStack();
  const resultsOn = async (desk: Desk) => {
    await desk.load(CUSTOMERS);
    return withoutTimes(await desk.execute(REQUESTS));
  };
  expect(await resultsOn(postgres)).toEqual(await resultsOn(resources.use(await nodeDesk(resources))));
}, 120_000);

test("each case has Khonsu with and without subscriptions, and a ratio for each peer", async () => {
  const plan = { rounds: 1, seconds: 1, warmSeconds: 0, compileSeconds: 0.1, progress: silent };
  const { rows, details } = await measureHelpDesk({ ...plan, customers: CUSTOMERS });
  const cases = ["in memory, 1 caller", "one node, 1 caller", "one node, 8 callers", "one node, 64 callers"];
  for (const name of ["khonsu", "khonsu, 64 subscriptions"])
    expect(rows.filter(({ subject }) => subject === name).map((row) => row.case)).toEqual(cases);
  expect(details).toHaveLength(rows.length - 2 * cases.length);
  expect(details[0]).toMatchObject({
    peer: "node:sqlite in memory",
    "with subscriptions": expect.any(Number),
  });
}, 120_000);
