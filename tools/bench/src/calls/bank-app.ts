/** The app that the nodes of the suite `calls` run. It is written as the manual suggests. */
import { AppError, app } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { Int32 } from "apache-arrow";
import { z } from "zod";
import { ACCOUNTS, OPENING_BALANCE } from "./accounts.ts";

const Account = rowType({ id: new Int32(), balance: new Int32() }, { key: "id" });

const { query, mutation, define } = app({
  tables: { accounts: Account },
  migrations: [
    {
      name: "open the accounts",
      run({ tx }) {
        const rows = Array.from({ length: ACCOUNTS }, (_, id) => ({ id, balance: OPENING_BALANCE }));
        tx.upsert("accounts", Account.toBatch(rows));
      },
    },
  ],
});

let [balanceRuns, jobRuns] = [0, 0];

const interest = mutation({
  access: "internal",
  args: z.int(),
  async run({ tables: { accounts } }, id) {
    jobRuns++;
    await accounts.update(id, { balance: (await accounts.get(id))!.balance });
  },
});

export default define({
  interest,
  addJobs: mutation({
    access: "internal",
    args: z.object({ first: z.int(), count: z.int(), at: z.date() }),
    async run({ jobs }, { at, count, first }) {
      for (let id = first; id < first + count; id++) await jobs.add(interest, id % ACCOUNTS, { at });
    },
  }),
  jobRuns: query({ access: "internal", run: () => jobRuns }),
  transfer: mutation({
    access: "internal",
    args: z.object({ from: z.int(), to: z.int(), amount: z.int() }),
    async run({ tables: { accounts } }, { from, to, amount }) {
      const [source, target] = [await accounts.get(from), await accounts.get(to)];
      if (!source || !target || source.balance < amount) throw new AppError("REFUSED");
      await accounts.update(from, { balance: source.balance - amount });
      await accounts.update(to, { balance: target.balance + amount });
      return source.balance - amount;
    },
  }),
  balance: query({
    access: "internal",
    args: z.int(),
    async run({ tables }, id) {
      balanceRuns++;
      return (await tables.accounts.get(id))?.balance;
    },
  }),
  balanceRuns: query({ access: "internal", run: () => balanceRuns }),
  total: query({
    access: "internal",
    async run({ tables }) {
      let total = 0;
      for (const { balance } of await tables.accounts.rows()) total += balance;
      return total;
    },
  }),
});
