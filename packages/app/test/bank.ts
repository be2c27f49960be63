/** An app for the tests. `perform` runs a body that the test supplies. */
import { rowType } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { z } from "zod";
import { AppError, app, type FunctionContext } from "../src/index.ts";

export const Account = rowType({ owner: new Utf8(), balance: new Int32() }, { key: "owner" });
const tables = { accounts: Account };
export type Context = FunctionContext<typeof tables, "public">;
export type Body = (context: Context) => unknown;

export async function add({ tables: { accounts } }: Pick<Context, "tables">, owner: string, amount: number) {
  const balance = ((await accounts.get(owner))?.balance ?? 0) + amount;
  accounts.upsert({ owner, balance });
  if (balance < 0) throw new AppError("OVERDRAWN", `${owner} lacks ${-balance}`, { balance });
  return balance;
}

export function bank(...bodies: Body[]) {
  const { query, mutation, define } = app({ tables });
  return define({
    add: mutation({ args: z.int(), run: (context, amount) => add(context, context.user.id, amount) }),
    balance: query({ run: async ({ tables, user }) => (await tables.accounts.get(user.id))?.balance ?? 0 }),
    all: query({ access: "internal", run: async ({ tables }) => (await tables.accounts.page()).rows }),
    perform: mutation({ args: z.int(), access: "public", run: (context, i) => bodies[i]!(context) }),
    inspect: query({ args: z.int(), access: "public", run: (context, i) => bodies[i]!(context) }),
  });
}
