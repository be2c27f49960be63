/** Order entry by calls of functions. The callers are spread over the nodes, with one connection to each. */
import { connectApp } from "@khonsu/app/client";
import { connectCluster } from "@khonsu/transport-connect";
import { totalsIn } from "../audit/totals.ts";
import type { Database } from "../stores/database.ts";
import { TABLE_NAMES } from "../workload/schema.ts";
import type { Inputs, Kind, OrderRequest } from "../workload/transactions.ts";
import { batchesOf } from "./embedded.ts";
import type ordersApp from "./orders-app.ts";

type Methods = { readonly [K in Kind]: (input: Inputs[K]) => Promise<unknown> };

/** Loads and audits move whole tables, which can take longer than the default allows. */
const timeout = 600_000;

export async function remoteDatabase(addresses: readonly string[]): Promise<Database> {
  const client = await connectCluster({ addresses });
  const apis = addresses.map((address) => connectApp<typeof ordersApp>({ addresses: [address] }));
  return {
    async load(scale) {
      for (const table of TABLE_NAMES) {
        await using upload = await client.upload(table, batchesOf(table, scale));
        await client.transact((tx) => tx.load(upload, { mode: "append" }), { timeout });
      }
    },
    call<K extends Kind>({ kind, input }: OrderRequest<K>, caller: number) {
      const methods: Methods = apis[caller % apis.length]!;
      return methods[kind](input);
    },
    totals: () => client.transact(totalsIn, { readOnly: true, timeout }),
    async close() {
      for (const api of apis) api.close();
      await client.close();
    },
  };
}
